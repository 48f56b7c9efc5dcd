#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "route.hpp"

namespace cloudlicenses::core {

constexpr const char *library_version = CLOUDLICENSES_VERSION;
// Longer durations are mistakes, and sums of shorter ones cannot overflow.
constexpr Duration longest_duration = 24h * 366 * 100;

// Public keys by their IDs, as raw bytes.
using Keys = std::map<std::string, std::string>;

// What the application has asked for; see cloudlicenses.h.
struct Wishes {
    std::string server_url, api_key, product_id;
    std::vector<std::string> endpoints;
    std::string ca_file, client_cert, client_key;
    std::string hostname, lib_version, user_agent, application, fingerprint, lease_dir;
    std::string issuer;
    std::map<std::string, std::string> pins; // public keys in base64url
    Duration grace{0}, timeout{0}, attempt_timeout{0};
    bool separate = false;
};

// Wishes that were checked, with the defaults filled in. An empty lease_dir means no lease file.
struct Settings : Wishes {
    // Throws a Failure that names the cause, and never the key.
    explicit Settings(const Wishes &wishes);

    std::vector<Origin> homes; // the server's URL, then the endpoints
    std::string proxy;         // empty: connections are direct
    std::string no_proxy;
    std::string binary_hash;
    std::string machine; // its ID, if it has one
    Keys pinned;

private:
    void locate_server();
    void choose_proxy();
    void check_certificates();
    void identify_application();
};

// What a checkout asks for; see cloudlicenses.h.
struct Checkout {
    std::string user, product_id, vendor_id, version, metadata, idempotency_key, project;
    std::vector<std::string> fallbacks;
    int count = 0;
    int64_t ttl_seconds = 0;
    std::optional<bool> allow_overage; // by default, only if it does not wait
    bool token = false;
    Duration wait{0};
};

// The product that was named, or else the client's. Throws if there is neither.
std::string product_of(const std::string &named, const Settings &settings);
// The raw bytes of a public key that is to be pinned.
std::string checked_key(const std::string &key_id, std::string_view base64url);

// Throws unless a value can be sent in a header as it is.
void check_header(const std::string &name, const std::string &value);
// Throws unless a text is UTF-8.
void check_utf8(const std::string &name, const std::string &value);
void check_duration(const std::string &name, Duration value);

} // namespace cloudlicenses::core
