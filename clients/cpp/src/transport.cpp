#include "transport.hpp"

#include <algorithm>
#include <charconv>

#include "text.hpp"

namespace cloudlicenses::core {
namespace {

// Seconds or a date (RFC 9110, 10.2.3).
Duration parse_retry_after(const std::string &value) {
    uint32_t seconds = 0;
    const char *end = value.data() + value.size();
    if (std::from_chars(value.data(), end, seconds).ptr == end) {
        return std::chrono::seconds(seconds);
    }
    return std::max(0ms, parse_http_date(value) - unix_time());
}

} // namespace

std::vector<std::string> request_headers(const Settings &settings, const Attempt &attempt) {
    std::vector<std::string> lines;
    const auto header = [&lines](const char *name, const std::string &value) {
        if (!value.empty()) {
            lines.push_back(name + value);
        }
    };
    header("Authorization: Bearer ", attempt.api_key);
    header("Accept: ", "application/json");
    header("User-Agent: ", settings.user_agent);
    header("X-Lib-Version: ", settings.lib_version);
    header("X-Hostname: ", settings.hostname);
    header("X-Machine-Id: ", settings.machine_header);
    header("X-App-Fingerprint: ", settings.fingerprint);
    header("X-App-Binary: ", settings.binary_hash);
    header("Idempotency-Key: ", attempt.key);
    header("Content-Type: ", attempt.body.empty() ? "" : "application/json");
    return lines;
}

void note_header(Response &response, std::string_view line) {
    const size_t colon = line.find(':');
    const std::string name = lowered(line.substr(0, colon));
    const std::string value = trimmed(line.substr(colon + 1));
    if (name == "x-leader") {
        response.leader = value;
    } else if (name == "x-request-id") {
        response.request_id = excerpt(value);
    } else if (name == "idempotency-replayed") {
        response.replayed = value == "true";
    } else if (name == "retry-after") {
        response.retry_after = parse_retry_after(value);
    }
}

void note_proxy_refusal(Response &response, const Proxy &proxy, int status) {
    response.trouble = proxy.refusal(status);
    response.sent = response.sent && status != 407;
    response.hopeless = Proxy::is_final(status);
    response.proxy_refusal = response.hopeless ? status : 0;
}

void note_trouble(Response &response, const Origin &to, const Proxy &proxy, const std::string &cause) {
    response.trouble = to.url + (proxy ? " through " + proxy.name() : "") + ": " + cause;
}

std::string authority_advice(const Settings &settings) {
    return settings.ca_file.empty()
               ? "; if its issuer is the cluster's own CA or a proxy's, set SSL_CERT_FILE to a PEM "
                 "file with that CA's certificate"
               : "; only the authorities in ca_file are trusted, and not those in SSL_CERT_FILE";
}

} // namespace cloudlicenses::core
