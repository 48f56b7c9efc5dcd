#pragma once

#include <string>
#include <vector>

#include "route.hpp"

namespace cloudlicenses::core {

constexpr const char *library_version = CLOUDLICENSES_VERSION;
// Longer durations are mistakes, and sums of shorter ones cannot overflow.
constexpr Duration longest_duration = 24h * 366 * 100;

// What the application has asked for; see cloudlicenses.h.
struct Wishes {
    std::string server_url, api_key, product_id;
    std::vector<std::string> endpoints;
    std::string ca_file, client_cert, client_key;
    std::string hostname, lib_version, user_agent, application, fingerprint, lease_dir;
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

private:
    void locate_server();
    void choose_proxy();
    void check_certificates();
    void identify_application();
};

// What a checkout asks for; see cloudlicenses.h.
struct Checkout {
    std::string user, product_id, vendor_id, version, metadata, idempotency_key;
    int count = 0;
    int64_t ttl_seconds = 0;
    bool allow_overage = true;
    bool token = false;
};

// Throws unless a value can be sent in a header as it is.
void check_header(const std::string &name, const std::string &value);
// Throws unless a text is UTF-8.
void check_utf8(const std::string &name, const std::string &value);
void check_duration(const std::string &name, Duration value);

} // namespace cloudlicenses::core
