#include "settings.hpp"

#include <algorithm>
#include <system_error>

#include "crypto.hpp"
#include "failure.hpp"
#include "file.hpp"
#include "records.hpp"
#include "system.hpp"
#include "text.hpp"

namespace cloudlicenses::core {
namespace {

void fill(std::string &value, const std::string &otherwise) {
    if (value.empty()) {
        value = otherwise;
    }
}

// A value for a message, unless it may hold a secret, as when the URL and the key were swapped.
std::string shown(const std::string &value) {
    const bool secret =
        value.find("clsk_") != std::string::npos || value.find("-----BEGIN") != std::string::npos ||
        (value.find("://") != std::string::npos && value.find_first_of("@?") != std::string::npos);
    return secret ? "(not shown, as it may hold a secret)" : json_string(excerpt(value));
}

Origin origin_of(const std::string &name, const std::string &url) {
    if (auto origin = Origin::parse(url)) {
        return *origin;
    }
    check_header(name, url);
    throw bad_config(name + " is " + shown(url) +
                     (Origin::parse("https://" + url)
                          ? ": want https:// before the name, or http:// without TLS"
                          : ": want https://<tenant>.<domain>, with a port at most after it"));
}

Failure unreadable(const std::string &name, const std::string &path, const std::error_code &error) {
    return bad_config(name + " " + shown(path) + ": " + error.message());
}

std::string read_named(const std::string &name, const std::string &path) try {
    if (auto content = read_file(path)) {
        return *content;
    }
    throw unreadable(name, path, std::make_error_code(std::errc::no_such_file_or_directory));
} catch (const std::system_error &error) {
    throw unreadable(name, path, error.code());
}

// The variable is meant for all programs, so a file that is of no use does not stop this one.
std::string authorities_of_environment() try {
    return sound_certificates(file_text(read_file(environment("SSL_CERT_FILE")).value_or("")));
} catch (const std::system_error &) {
    return {};
}

void check_api_key(const std::string &key) {
    check_header("the API key", key);
    if (std::any_of(key.begin(), key.end(), [](unsigned char c) { return c > 0x7f; })) {
        throw bad_config("the API key has a character that is not ASCII, as no key has: copy it again");
    }
}

ConfigFile read_config_file(const std::string &path) {
    ConfigFile file = parse_config_file(file_text(read_named("the settings file", path)));
    if (file.url.empty() || file.api_key.empty()) {
        throw bad_config(
            "the settings file " + shown(path) + " is not JSON with a url and an api_key: " +
            R"(want {"license_server": {"url": "https://<tenant>.<domain>", "api_key": "clsk_…"}})");
    }
    return file;
}

// Reads a variable. Docker's env files and cmd's `set` leave quotes in its value.
std::string setting(const char *variable) {
    std::string value = environment(variable);
    if (value.size() > 1 && (value.front() == '"' || value.front() == '\'') &&
        value.back() == value.front()) {
        throw bad_config(std::string(variable) + " has quotes around it: remove them");
    }
    return value;
}

} // namespace

void check_utf8(const std::string &name, const std::string &value) {
    if (!is_utf8(value)) {
        throw bad_config(name + " is not UTF-8");
    }
}

void check_header(const std::string &name, const std::string &value) {
    check_utf8(name, value);
    if (has_controls(value) || value != trimmed(value)) {
        throw bad_config(name + " has white space around it or control characters in it");
    }
}

void check_duration(const std::string &name, Duration value) {
    if (value < 0ms || value > longest_duration) {
        throw bad_config(name + " is negative or longer than 100 years");
    }
}

std::string product_of(const std::string &named, const Settings &settings) {
    if (named.empty() && settings.product_id.empty()) {
        throw bad_config("neither the request nor the client has a product_id");
    }
    check_utf8("product_id", named);
    return named.empty() ? settings.product_id : named;
}

Checkout completed(Checkout request, const Settings &settings) {
    check_duration("wait", request.wait);
    request.product_id = product_of(request.product_id, settings);
    fill(request.vendor_id, settings.vendor_id);
    fill(request.version, settings.version);
    if (!settings.root.empty() && request.vendor_id != settings.vendor_id) {
        throw bad_config("the request is for the vendor " + shown(request.vendor_id) +
                         ", and root_key for " + shown(settings.vendor_id));
    }
    // As a header arrives; a batch would keep the space.
    request.idempotency_key = trimmed(request.idempotency_key);
    return request;
}

std::string checked_key(const std::string &key_id, std::string_view base64url) {
    check_utf8("key_id", key_id);
    const auto bytes = from_base64url(base64url);
    if (!bytes || bytes->size() != 32) {
        throw bad_config("the key " + json_string(key_id) + " is not 32 bytes in base64url");
    }
    return *bytes;
}

Settings::Settings(const Wishes &wishes) : Wishes(wishes), machine(machine_id()) {
    check_utf8("vendor_id", vendor_id);
    root = root_key.empty() ? "" : checked_root(root_key, vendor_id);
    find_server_and_key();
    check_utf8("product_id", product_id);
    check_utf8("version", version);
    check_header("hostname", hostname);
    check_header("lib_version", lib_version);
    check_header("user_agent", user_agent);
    check_header("fingerprint", fingerprint);
    check_duration("grace", grace);
    check_duration("timeout", timeout);
    check_duration("attempt_timeout", attempt_timeout);
    check_utf8("issuer", issuer);
    for (const auto &[id, key] : pins) {
        pinned[id] = checked_key(id, key);
    }

    fill(hostname, machine_name());
    user_agent = trimmed(user_agent + " cloudlicenses-cpp/" + library_version);
    timeout = timeout == 0ms ? 30s : timeout;
    attempt_timeout = attempt_timeout == 0ms ? 7s : attempt_timeout; // the server's limit is 5 s
    machine_header =
        "sha256:" +
        hex(sha256("cloudlicenses machine\n" + (machine.empty() ? lowered(machine_name()) : machine)));
    proxy = Proxy::between(homes.front(), /*asks_system=*/endpoints.empty());
    if (proxy && !endpoints.empty()) {
        throw bad_config("endpoints need a direct connection: add " + homes.front().host +
                         " to no_proxy");
    }
    choose_folders();
    check_certificates();
    identify_application();
    fill(lib_version, library_version); // after the fingerprint, which must not have it
}

std::string checked_root(const std::string &root_key, const std::string &vendor_id) {
    std::string root = from_base64url(root_key).value_or("");
    if (root.size() != 32) {
        throw bad_config(
            "root_key is not a root key: want the 43 characters that the vendors' portal shows");
    }
    if (vendor_id.empty()) {
        throw bad_config("root_key needs vendor_id, since a cluster signs for all its vendors");
    }
    return root;
}

// What the program says comes first, also if it names a file; then the variables, then their file.
void Settings::find_server_and_key() {
    std::string source = server_url.empty() ? "LICENSE_SERVER_URL" : "server_url";
    std::string path = std::exchange(config_file, "");
    if (path.empty()) {
        server_url = server_url.empty() ? setting("LICENSE_SERVER_URL") : server_url;
        api_key = api_key.empty() ? setting("LICENSE_API_KEY") : api_key;
        path = server_url.empty() || api_key.empty() ? setting("LICENSE_CONFIG_FILE") : "";
        fill(path, default_config_file());
    }
    if (!path.empty() && (server_url.empty() || api_key.empty())) {
        const ConfigFile file = read_config_file(path);
        if (server_url.empty()) {
            server_url = file.url;
            source = "the url in " + shown(path);
        }
        if (api_key.empty()) {
            api_key = file.api_key;
            config_file = normal_path(path);
            url_in_file_ = file.url;
        }
    }
    const std::string or_file = "; or set LICENSE_CONFIG_FILE to a file that has both URL and key";
    if (server_url.empty()) {
        throw bad_config("neither server_url nor LICENSE_SERVER_URL is set: want the tenant's URL, "
                         "such as https://mercedes.cloudlicenses.com" +
                         or_file);
    }
    locate_server(source);
    if (api_key.empty()) {
        throw bad_config(
            "neither api_key nor LICENSE_API_KEY is set: want a key of the tenant, clsk_…" + or_file);
    }
    check_api_key(api_key);
}

std::optional<std::string> Settings::key_in_file() const try {
    if (config_file.empty()) {
        return std::nullopt;
    }
    const ConfigFile file = read_config_file(config_file);
    check_api_key(file.api_key);
    return file.url == url_in_file_ ? std::optional(file.api_key) : std::nullopt;
} catch (const Failure &) { // a file that is being written is read again at the next refusal
    return std::nullopt;
}

void Settings::locate_server(const std::string &source) {
    homes.push_back(origin_of(source, server_url));
    for (const std::string &endpoint : endpoints) {
        homes.push_back(origin_of("an endpoint", endpoint));
        if (homes.back().scheme != homes.front().scheme) {
            throw bad_config("the endpoint " + shown(endpoint) + " is " + homes.back().scheme +
                             ", but the server's URL is " + homes.front().scheme);
        }
    }
}

void Settings::choose_folders() {
    if (lease_dir.empty()) {
        lease_dir = default_lease_dir();
        seat_dir = default_seat_dir();
    }
    lease_dir = is_null_device(lease_dir) ? "" : absolute(lease_dir);
    fill(seat_dir, lease_dir);
}

void Settings::check_certificates() {
    if (ca_file.empty()) {
        more_authorities = homes.front().scheme == "https" ? authorities_of_environment() : "";
    } else if (!has_certificate(read_named("ca_file", ca_file))) {
        throw bad_config("ca_file " + shown(ca_file) + " has no certificate in PEM");
    }
    if (client_cert.empty() && client_key.empty()) {
        client_cert = setting("LICENSE_CLIENT_CERT");
        client_key = setting("LICENSE_CLIENT_KEY");
    }
    if (client_cert.empty() != client_key.empty()) {
        throw bad_config("client_cert and client_key (LICENSE_CLIENT_CERT and LICENSE_CLIENT_KEY) "
                         "go together, but only one is set");
    }
    if (!client_cert.empty() &&
        !is_key_pair(read_named("client_cert", client_cert), read_named("client_key", client_key))) {
        throw bad_config("client_cert and client_key are not a certificate and its key in PEM, "
                         "without a passphrase");
    }
    for (std::string *path : {&ca_file, &client_cert, &client_key}) {
        *path = absolute(*path);
    }
}

void Settings::identify_application() {
    std::optional<std::string> content;
    std::string path;
    if (application.empty()) {
        // An executable that may be run but not read is known by its path alone.
        path = executable_path();
        content = sha256(open_executable());
    } else {
        try {
            path = real_path(application);
        } catch (const std::system_error &error) {
            throw unreadable("application", application, error.code());
        }
        const File file = File::to_read(path);
        content = file.is_regular() ? sha256(file) : std::nullopt;
        if (!content) {
            throw bad_config("application " + shown(application) + " is not a readable file");
        }
    }
    application = content ? path : "";
    binary_hash = content ? "sha256:" + hex(*content) : "";

    // Without a vendor's library, the version is one that never changes, because customers have
    // allowed the fingerprints made with it.
    const std::string of_library = lib_version.empty() ? "0.1.0" : lib_version;
    // Each part follows its length, so that no two ways of splitting the same bytes collide.
    std::string parts;
    for (const std::string &part : {content.value_or(""), path, machine, of_library}) {
        parts += std::to_string(part.size()) + ':' + part;
    }
    fill(fingerprint, "sha256:" + hex(sha256(parts)));
}

} // namespace cloudlicenses::core
