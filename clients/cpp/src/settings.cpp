#include "settings.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <climits>
#include <cstdlib>
#include <system_error>

#include "crypto.hpp"
#include "failure.hpp"
#include "file.hpp"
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
    const bool has_scheme = url.find("://") != std::string::npos;
    throw bad_config(name + " is " + shown(url) +
                     (has_scheme ? ": want https://<tenant>.<domain>, with a port at most after it"
                                 : ": want https:// before the name, or http:// without TLS"));
}

// The host may change its working directory while the client lives.
std::string absolute(const std::string &path) {
    std::array<char, PATH_MAX> here{};
    if (path.empty() || path[0] == '/' || getcwd(here.data(), here.size()) == nullptr) {
        return path;
    }
    return here.data() + ('/' + path);
}

Failure unreadable(const std::string &name, const std::string &path, int error) {
    return bad_config(name + " " + shown(path) + ": " + std::generic_category().message(error));
}

std::string read_pem(const std::string &name, const std::string &path) {
    const File file(path, O_RDONLY);
    auto content = file ? file.content() : std::nullopt;
    if (!content) {
        throw unreadable(name, path, errno);
    }
    return *content;
}

std::string machine_name() {
    std::array<char, HOST_NAME_MAX + 2> name{};
    // Without a name, the server decides by the other facts that it has.
    if (gethostname(name.data(), name.size() - 1) != 0 || has_controls(name.data())) {
        return {};
    }
    return trimmed(name.data());
}

std::string machine_id() {
    for (const char *path : {"/etc/machine-id", "/var/lib/dbus/machine-id"}) {
        if (const auto id = File(path, O_RDONLY).content()) {
            return trimmed(*id);
        }
    }
    return {};
}

std::string default_lease_dir() {
    std::string cache = environment("XDG_CACHE_HOME");
    if (const std::string home = environment("HOME"); cache.empty() && !home.empty()) {
        cache = home + "/.cache";
    }
    return starts_with(cache, "/") ? cache + "/cloudlicenses/leases" : "";
}

// The executable's path, also after an update has replaced the file.
std::string executable_path() {
    std::array<char, PATH_MAX> buffer{};
    const ssize_t size = readlink("/proc/self/exe", buffer.data(), buffer.size());
    std::string_view path(buffer.data(), size > 0 ? static_cast<size_t>(size) : 0);
    if (constexpr std::string_view mark = " (deleted)"; ends_with(path, mark)) {
        path.remove_suffix(mark.size());
    }
    return std::string(path);
}

bool is_exempt(const std::string &host, const std::string &no_proxy) {
    for (size_t start = 0; start < no_proxy.size();) {
        const size_t end = std::min(no_proxy.find(',', start), no_proxy.size());
        const std::string name = lowered(trimmed(no_proxy.substr(start, end - start)));
        if (name == "*" ||
            (!name.empty() && ends_with('.' + host, name[0] == '.' ? name : '.' + name))) {
            return true;
        }
        start = end + 1;
    }
    return false;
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

std::string checked_key(const std::string &key_id, std::string_view base64url) {
    check_utf8("key_id", key_id);
    const auto bytes = from_base64url(base64url);
    if (!bytes || bytes->size() != 32) {
        throw bad_config("the key " + json_string(key_id) + " is not 32 bytes in base64url");
    }
    return *bytes;
}

Settings::Settings(const Wishes &wishes) : Wishes(wishes), machine(machine_id()) {
    locate_server();
    fill(api_key, environment("LICENSE_API_KEY"));
    if (api_key.empty()) {
        throw bad_config(
            "neither api_key nor LICENSE_API_KEY is set: want a key of the tenant, clsk_…");
    }
    check_header("the API key", api_key);
    if (std::any_of(api_key.begin(), api_key.end(), [](unsigned char c) { return c > 0x7f; })) {
        throw bad_config("the API key has a character that is not ASCII, as no key has: copy it again");
    }
    check_utf8("product_id", product_id);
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
    fill(lib_version, library_version);
    user_agent = trimmed(user_agent + " cloudlicenses-cpp/" + library_version);
    timeout = timeout == 0ms ? 30s : timeout;
    attempt_timeout = attempt_timeout == 0ms ? 7s : attempt_timeout; // the server's limit is 5 s
    fill(lease_dir, default_lease_dir());
    lease_dir = lease_dir == "/dev/null" ? "" : absolute(lease_dir);

    choose_proxy();
    check_certificates();
    identify_application();
}

void Settings::locate_server() {
    const char *name = server_url.empty() ? "LICENSE_SERVER_URL" : "server_url";
    fill(server_url, environment("LICENSE_SERVER_URL"));
    if (server_url.empty()) {
        throw bad_config("neither server_url nor LICENSE_SERVER_URL is set: want the tenant's URL, "
                         "such as https://mercedes.cloudlicenses.com");
    }
    homes.push_back(origin_of(name, server_url));
    for (const std::string &endpoint : endpoints) {
        homes.push_back(origin_of("an endpoint", endpoint));
        if (homes.back().scheme != homes.front().scheme) {
            throw bad_config("the endpoint " + shown(endpoint) + " is " + homes.back().scheme +
                             ", but the server's URL is " + homes.front().scheme);
        }
    }
}

// The variables are libcurl's. They are read once, here, as the host may change them at any time.
void Settings::choose_proxy() {
    const Origin &home = homes.front();
    no_proxy = environment("no_proxy");
    fill(no_proxy, environment("NO_PROXY"));
    if (home.is_loopback() || is_exempt(home.host, no_proxy)) {
        return;
    }
    proxy = environment((home.scheme + "_proxy").c_str());
    if (home.scheme == "https") { // HTTP_PROXY can be set by the caller of a CGI program
        fill(proxy, environment("HTTPS_PROXY"));
    }
    fill(proxy, environment("all_proxy"));
    fill(proxy, environment("ALL_PROXY"));
    if (!proxy.empty() && !endpoints.empty()) {
        throw bad_config("endpoints need a direct connection: add " + home.host + " to no_proxy");
    }
}

void Settings::check_certificates() {
    if (!ca_file.empty() && !has_certificate(read_pem("ca_file", ca_file))) {
        throw bad_config("ca_file " + shown(ca_file) + " has no certificate in PEM");
    }
    if (client_cert.empty() && client_key.empty()) {
        client_cert = environment("LICENSE_CLIENT_CERT");
        client_key = environment("LICENSE_CLIENT_KEY");
    }
    if (client_cert.empty() != client_key.empty()) {
        throw bad_config("client_cert and client_key (LICENSE_CLIENT_CERT and LICENSE_CLIENT_KEY) "
                         "go together, but only one is set");
    }
    if (!client_cert.empty() &&
        !is_key_pair(read_pem("client_cert", client_cert), read_pem("client_key", client_key))) {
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
        content = sha256(File("/proc/self/exe", O_RDONLY));
    } else {
        std::array<char, PATH_MAX> resolved{};
        const File file(application, O_RDONLY);
        struct stat facts {};
        if (!file || fstat(file.fd(), &facts) != 0 ||
            realpath(application.c_str(), resolved.data()) == nullptr) {
            throw unreadable("application", application, errno);
        }
        content = S_ISREG(facts.st_mode) ? sha256(file) : std::nullopt;
        if (!content) {
            throw bad_config("application " + shown(application) + " is not a readable file");
        }
        path = resolved.data();
    }
    application = content ? path : "";
    binary_hash = content ? "sha256:" + hex(*content) : "";

    // Each part follows its length, so that no two ways of splitting the same bytes collide.
    std::string parts;
    for (const std::string &part : {content.value_or(""), path, machine, lib_version}) {
        parts += std::to_string(part.size()) + ':' + part;
    }
    fill(fingerprint, "sha256:" + hex(sha256(parts)));
}

} // namespace cloudlicenses::core
