#include "crypto.hpp"

#include "windows/win32.hpp"

#include <bcrypt.h>
#include <sodium/crypto_sign_ed25519.h>

#include "failure.hpp"

namespace cloudlicenses::core {
namespace {

void require_bcrypt(NTSTATUS status) {
    if (status < 0) {
        throw Failure(CLOUDLICENSES_KIND_SYSTEM, "license client: Windows' BCrypt has failed");
    }
}

// BCrypt takes no pointers to const.
unsigned char *bytes_of(std::string_view text) {
    return reinterpret_cast<unsigned char *>(const_cast<char *>(text.data()));
}

} // namespace

void start_crypto() {}
void keep_crypto_at_exit() {}
void before_crypto_ends(void (* /*stop*/)()) {}

Sha256::Sha256() {
    static const BCRYPT_ALG_HANDLE algorithm = [] {
        BCRYPT_ALG_HANDLE opened = nullptr;
        require_bcrypt(BCryptOpenAlgorithmProvider(&opened, BCRYPT_SHA256_ALGORITHM, nullptr, 0));
        return opened;
    }();
    BCRYPT_HASH_HANDLE hash = nullptr;
    require_bcrypt(BCryptCreateHash(algorithm, &hash, nullptr, 0, nullptr, 0, 0));
    state_.reset(hash, BCryptDestroyHash);
}

void Sha256::add(std::string_view bytes) {
    if (!bytes.empty()) {
        require_bcrypt(
            BCryptHashData(state_.get(), bytes_of(bytes), static_cast<ULONG>(bytes.size()), 0));
    }
}

std::string Sha256::sum() {
    std::string sum(32, '\0');
    require_bcrypt(BCryptFinishHash(state_.get(), bytes_of(sum), 32, 0));
    return sum;
}

// This function has no state and only one implementation, so it needs no sodium_init.
bool ed25519_holds(std::string_view key, std::string_view message, std::string_view signature) {
    return key.size() == crypto_sign_ed25519_PUBLICKEYBYTES &&
           signature.size() == crypto_sign_ed25519_BYTES &&
           crypto_sign_ed25519_verify_detached(bytes_of(signature), bytes_of(message), message.size(),
                                               bytes_of(key)) == 0;
}

std::string random_bytes(size_t count) {
    std::string bytes(count, '\0');
    require_bcrypt(BCryptGenRandom(nullptr, bytes_of(bytes), static_cast<ULONG>(count),
                                   BCRYPT_USE_SYSTEM_PREFERRED_RNG));
    return bytes;
}

} // namespace cloudlicenses::core
