#include "crypto.hpp"

#include <openssl/buffer.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>

#include <memory>

#include "failure.hpp"

namespace cloudlicenses::core {
namespace {

template <class T, auto Free> struct Freeing {
    void operator()(T *object) const { Free(object); }
};
template <class T, auto Free> using Owned = std::unique_ptr<T, Freeing<T, Free>>;

// Keeps our errors out of the thread's queue, where the host's own use of OpenSSL would find them.
struct QuietErrors {
    QuietErrors() { ERR_set_mark(); }
    ~QuietErrors() { ERR_pop_to_mark(); }
};

const unsigned char *bytes_of(std::string_view text) {
    return reinterpret_cast<const unsigned char *>(text.data());
}

void require_crypto(bool succeeded) {
    if (!succeeded) {
        throw Failure(CLOUDLICENSES_KIND_SYSTEM, "license client: libcrypto has failed");
    }
}

EVP_MD_CTX *digest_of(const std::shared_ptr<void> &state) {
    return static_cast<EVP_MD_CTX *>(state.get());
}

// Without it, OpenSSL would ask on the host's terminal.
int no_passphrase(char * /*buffer*/, int /*size*/, int /*writing*/, void * /*context*/) { return -1; }

Owned<BIO, BIO_free> pem_reader(std::string_view pem) {
    Owned<BIO, BIO_free> reader(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
    require_crypto(reader != nullptr);
    return reader;
}

Owned<X509, X509_free> first_certificate(std::string_view pem) {
    return Owned<X509, X509_free>(
        PEM_read_bio_X509_AUX(pem_reader(pem).get(), nullptr, no_passphrase, nullptr));
}

} // namespace

void start_crypto() { require_crypto(OPENSSL_init_crypto(OPENSSL_INIT_ADD_ALL_DIGESTS, nullptr) == 1); }

void keep_crypto_at_exit() { OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr); }

void before_crypto_ends(void (*stop)()) { require_crypto(OPENSSL_atexit(stop) == 1); }

Sha256::Sha256() : state_(EVP_MD_CTX_new(), EVP_MD_CTX_free) {
    require_crypto(state_ && EVP_DigestInit_ex(digest_of(state_), EVP_sha256(), nullptr) == 1);
}

void Sha256::add(std::string_view bytes) {
    require_crypto(EVP_DigestUpdate(digest_of(state_), bytes.data(), bytes.size()) == 1);
}

std::string Sha256::sum() {
    std::string sum(32, '\0');
    auto *out = reinterpret_cast<unsigned char *>(sum.data());
    require_crypto(EVP_DigestFinal_ex(digest_of(state_), out, nullptr) == 1);
    return sum;
}

bool ed25519_holds(std::string_view key, std::string_view message, std::string_view signature) {
    const QuietErrors quiet;
    const Owned<EVP_PKEY, EVP_PKEY_free> parsed(
        EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, bytes_of(key), key.size()));
    const Owned<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
    return parsed && context &&
           EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, parsed.get()) == 1 &&
           EVP_DigestVerify(context.get(), bytes_of(signature), signature.size(), bytes_of(message),
                            message.size()) == 1;
}

bool has_certificate(std::string_view pem) {
    const QuietErrors quiet;
    return first_certificate(pem) != nullptr;
}

std::string sound_certificates(std::string_view pem) {
    const QuietErrors quiet;
    const auto reader = pem_reader(pem);
    const Owned<BIO, BIO_free> writer(BIO_new(BIO_s_mem()));
    require_crypto(writer != nullptr);
    while (const Owned<X509, X509_free> certificate{
        PEM_read_bio_X509(reader.get(), nullptr, no_passphrase, nullptr)}) {
        require_crypto(PEM_write_bio_X509(writer.get(), certificate.get()) == 1);
    }
    BUF_MEM *written = nullptr;
    BIO_get_mem_ptr(writer.get(), &written);
    return {written->data, written->data + written->length};
}

bool is_key_pair(std::string_view certificate_pem, std::string_view key_pem) {
    const QuietErrors quiet;
    const auto certificate = first_certificate(certificate_pem);
    const Owned<EVP_PKEY, EVP_PKEY_free> key(
        PEM_read_bio_PrivateKey(pem_reader(key_pem).get(), nullptr, no_passphrase, nullptr));
    return certificate && key && X509_check_private_key(certificate.get(), key.get()) == 1;
}

std::string random_bytes(size_t count) {
    std::string bytes(count, '\0');
    auto *out = reinterpret_cast<unsigned char *>(bytes.data());
    require_crypto(RAND_bytes(out, static_cast<int>(count)) == 1);
    return bytes;
}

} // namespace cloudlicenses::core
