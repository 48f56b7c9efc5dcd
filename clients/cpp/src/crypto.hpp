// By OpenSSL, or on Windows by the system and libsodium.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "file.hpp"

namespace cloudlicenses::core {

class Sha256 {
public:
    Sha256();
    void add(std::string_view bytes);
    std::string sum();

private:
    std::shared_ptr<void> state_;
};

// Sets libcrypto up, and so registers its exit handler, before the library registers its own.
void start_crypto();
// Leaves that handler out, so that heartbeats can go on in the program's own. This has no effect once
// anybody has set libcrypto up.
void keep_crypto_at_exit();
// Has a function called before libcrypto is torn down.
void before_crypto_ends(void (*stop)());
// Both are the 32 raw bytes.
std::string sha256(std::string_view bytes);
std::optional<std::string> sha256(const File &file);
bool ed25519_holds(std::string_view key, std::string_view message, std::string_view signature);
bool has_certificate(std::string_view pem);
// Its certificates up to the first that is damaged, and nothing else.
std::string sound_certificates(std::string_view pem);
// Whether the first certificate belongs to the key, which must have no passphrase.
bool is_key_pair(std::string_view certificate_pem, std::string_view key_pem);
std::string random_bytes(size_t count);
// A version 7 UUID (RFC 9562, 5.7).
std::string new_uuid();

} // namespace cloudlicenses::core
