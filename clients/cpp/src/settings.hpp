#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "proxy.hpp"

namespace cloudlicenses::core {

constexpr const char *library_version = CLOUDLICENSES_VERSION;
// Longer durations are mistakes, and sums of shorter ones cannot overflow.
constexpr Duration longest_duration = 24h * 366 * 100;

// Public keys by their IDs, as raw bytes.
using Keys = std::map<std::string, std::string>;

// What the application has asked for; see cloudlicenses.h.
struct Wishes {
    std::string server_url, api_key, config_file, product_id, vendor_id, root_key, version;
    std::vector<std::string> endpoints;
    std::string ca_file, client_cert, client_key;
    std::string hostname, lib_version, user_agent, application, fingerprint, lease_dir;
    std::string issuer;
    std::map<std::string, std::string> pins; // public keys in base64url
    Duration grace{0}, timeout{0}, attempt_timeout{0};
    bool separate = false;
    bool return_at_exit = true;
};

// Wishes that were checked, with the defaults filled in. An empty lease_dir means no lease file,
// and config_file is empty unless the key is from there.
struct Settings : Wishes {
    // Throws a Failure that names the cause, and never the key.
    explicit Settings(const Wishes &wishes);

    // The key that config_file has now; nothing if it is of no use, or for another server.
    std::optional<std::string> key_in_file() const;

    std::vector<Origin> homes; // the server's URL, then the endpoints
    Proxy proxy;
    std::string more_authorities; // PEM; trusted besides the system's
    std::string binary_hash;
    std::string machine;        // its ID, if it has one
    std::string machine_header; // X-Machine-Id
    std::string seat_dir;       // for borrowed seats; empty: there is none
    Keys pinned;
    std::string root; // the raw bytes of root_key; empty: replies are not verified

private:
    void find_server_and_key();
    void locate_server(const std::string &source);
    void choose_folders();
    void check_certificates();
    void identify_application();

    std::string url_in_file_; // at first
};

using Attributes = std::map<std::string, std::string, std::less<>>;

// When a license and its grace end, since 1970; 0 unless that is near.
struct LicenseEnd {
    Duration at{0}, grace_at{0};
};

// A further product of a job: as it is asked for, as it is granted, or as a token has it.
struct Part {
    std::string lease_id, product_id, license_id, vendor_id, version;
    int count = 0;
    int overage_count = 0;
    Attributes attributes;
};

// What a checkout asks for; see cloudlicenses.h.
struct Checkout {
    int64_t asked_ttl_seconds() const { return ttl_seconds != 0 ? ttl_seconds : 300; }

    std::string user, product_id, vendor_id, version, metadata, idempotency_key, project;
    std::vector<std::string> fallbacks;
    std::vector<Part> with;
    int count = 0;
    int64_t ttl_seconds = 0;
    std::optional<bool> allow_overage; // by default, only if it does not wait
    bool token = false;
    bool no_borrowed = false;
    Duration wait{0};
};

// The product that was named, or else the client's. Throws if there is neither.
std::string product_of(const std::string &named, const Settings &settings);
// The request with the client's defaults where it names none of its own. Throws if it is unfit.
Checkout completed(Checkout request, const Settings &settings);
// The raw bytes of a root key.
std::string checked_root(const std::string &root_key, const std::string &vendor_id);
// The raw bytes of a public key that is to be pinned.
std::string checked_key(const std::string &key_id, std::string_view base64url);

// Throws unless a value can be sent in a header as it is.
void check_header(const std::string &name, const std::string &value);
// Throws unless a text is UTF-8.
void check_utf8(const std::string &name, const std::string &value);
void check_duration(const std::string &name, Duration value);

} // namespace cloudlicenses::core
