#include "transport.hpp"

#include <curl/curl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <charconv>

#include "text.hpp"

namespace cloudlicenses::core {

struct Transport::Transfer {
    using List = std::unique_ptr<curl_slist, void (*)(curl_slist *)>;

    Attempt attempt;
    Response response;
    bool too_long = false;
    std::array<char, CURL_ERROR_SIZE> error{};
    List headers{nullptr, curl_slist_free_all};
    List connect_to{nullptr, curl_slist_free_all};
    std::unique_ptr<CURL, void (*)(CURL *)> easy{curl_easy_init(), curl_easy_cleanup};
};

namespace {

using Transfer = Transport::Transfer;

// The longest real reply, to 1,000 checkouts with tokens, has about 1 MiB.
constexpr size_t most_reply_bytes = 16U << 20U;

void require_curl(bool succeeded) {
    if (!succeeded) {
        throw Failure(CLOUDLICENSES_KIND_SYSTEM, "license client: libcurl has failed");
    }
}

template <class Value> void set_option(const Transfer &transfer, CURLoption option, Value value) {
    require_curl(curl_easy_setopt(transfer.easy.get(), option, value) == CURLE_OK);
}

void append_to(Transfer::List &list, const std::string &line) {
    curl_slist *first = curl_slist_append(list.get(), line.c_str());
    require_curl(first != nullptr);
    if (!list) {
        list.reset(first);
    }
}

// Seconds or a date (RFC 9110, 10.2.3).
Duration parse_retry_after(const std::string &value) {
    uint32_t seconds = 0;
    const char *end = value.data() + value.size();
    if (std::from_chars(value.data(), end, seconds).ptr == end) {
        return std::chrono::seconds(seconds);
    }
    return std::max(0ms, std::chrono::seconds(curl_getdate(value.c_str(), nullptr)) - unix_time());
}

// No exception may pass through libcurl. Taking less than was given ends the transfer.
size_t take_body(char *data, size_t /*one*/, size_t size, void *context) noexcept try {
    auto &transfer = *static_cast<Transfer *>(context);
    transfer.too_long = transfer.response.body.size() + size > most_reply_bytes;
    if (transfer.too_long) {
        return 0;
    }
    transfer.response.body.append(data, size);
    return size;
} catch (const std::exception &) {
    return 0;
}

size_t take_header(char *data, size_t /*one*/, size_t size, void *context) noexcept try {
    Response &response = static_cast<Transfer *>(context)->response;
    const std::string_view line(data, size);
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
    return size;
} catch (const std::exception &) {
    return 0;
}

int before_sending(void *context, char * /*address*/, char * /*own_address*/, int /*port*/,
                   int /*own_port*/) noexcept {
    static_cast<Transfer *>(context)->response.sent = true;
    return CURL_PREREQFUNC_OK;
}

curl_socket_t open_socket(void * /*context*/, curlsocktype /*use*/, curl_sockaddr *to) noexcept {
    return socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
}

void conclude(Transfer &transfer, CURLcode result) {
    Response &response = transfer.response;
    long status = 0;
    curl_easy_getinfo(transfer.easy.get(), CURLINFO_RESPONSE_CODE, &status);
    if (result == CURLE_OK && status != 0) {
        response.status = static_cast<int>(status);
        return;
    }
    const std::string cause = transfer.too_long        ? "the reply is longer than 16 MiB"
                              : transfer.error[0] != 0 ? excerpt(transfer.error.data())
                                                       : curl_easy_strerror(result);
    response.trouble = transfer.attempt.to.url + ": " + cause;
    const bool speaks_no_tls =
        result == CURLE_SSL_CONNECT_ERROR && cause.find("wrong version") != std::string::npos;
    response.hopeless = speaks_no_tls || result == CURLE_COULDNT_RESOLVE_HOST ||
                        result == CURLE_PEER_FAILED_VERIFICATION || result == CURLE_SSL_CACERT_BADFILE;
}

} // namespace

void start_curl() { require_curl(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK); }

Transport::Transport(const Settings &settings) : settings_(settings), multi_(curl_multi_init()) {
    require_curl(multi_ != nullptr);
    curl_multi_setopt(multi_, CURLMOPT_MAXCONNECTS, 16L);
}

Transport::~Transport() {
    for (const auto &entry : transfers_) {
        curl_multi_remove_handle(multi_, entry.first);
    }
    transfers_.clear();
    curl_multi_cleanup(multi_);
}

void Transport::wake() { curl_multi_wakeup(multi_); }

std::vector<Response> Transport::exchange(std::vector<Attempt> attempts, Duration limit) {
    notice_sleep();
    for (Attempt &attempt : attempts) {
        begin(std::move(attempt));
    }
    if (auto responses = collect(); !responses.empty()) {
        return responses;
    }
    // A poll that a signal interrupts only returns early.
    curl_multi_poll(multi_, nullptr, 0, static_cast<int>(limit.count()), nullptr);
    return collect();
}

void Transport::notice_sleep() {
    const Duration awake = read_clock(CLOCK_MONOTONIC);
    const Duration asleep = boot_time() - awake;
    if (asleep > std::exchange(asleep_, asleep) + 1s) {
        woke_at_ = awake;
    }
}

std::vector<Response> Transport::collect() {
    int count = 0;
    require_curl(curl_multi_perform(multi_, &count) == CURLM_OK);
    std::vector<Response> responses;
    while (const CURLMsg *news = curl_multi_info_read(multi_, &count)) {
        const CURLcode result = news->data.result;
        CURL *easy = news->easy_handle;
        curl_multi_remove_handle(multi_, easy);
        const auto entry = transfers_.extract(easy);
        conclude(*entry.mapped(), result);
        responses.push_back(std::move(entry.mapped()->response));
    }
    return responses;
}

// Whichever node a request goes to, its URL is the tenant's, and so are Host and the name in TLS.
void Transport::begin(Attempt attempt) {
    auto owned = std::make_unique<Transfer>();
    Transfer &t = *owned;
    require_curl(t.easy != nullptr);
    t.attempt = std::move(attempt);
    t.response.id = t.attempt.id;

    const Origin &home = settings_.homes.front();
    const Origin &to = t.attempt.to;
    set_option(t, CURLOPT_URL, (home.url + t.attempt.path).c_str());
    if (to.has_loopback_name() || to.address() != home.address()) {
        // libcurl takes "localhost" for 127.0.0.1 and ::1 without asking the resolver.
        append_to(t.connect_to,
                  "::" + (to.has_loopback_name() ? "localhost" : to.host) + ':' + to.port);
        set_option(t, CURLOPT_CONNECT_TO, t.connect_to.get());
    }
    const auto header = [&t](const char *name, const std::string &value) {
        if (!value.empty()) {
            append_to(t.headers, name + value);
        }
    };
    header("Authorization: Bearer ", settings_.api_key);
    header("Accept: ", "application/json");
    header("User-Agent: ", settings_.user_agent);
    header("X-Lib-Version: ", settings_.lib_version);
    header("X-Hostname: ", settings_.hostname);
    header("X-App-Fingerprint: ", settings_.fingerprint);
    header("X-App-Binary: ", settings_.binary_hash);
    header("Idempotency-Key: ", t.attempt.key);
    if (!t.attempt.body.empty()) {
        header("Content-Type: ", "application/json");
        append_to(t.headers, "Expect:"); // saves a large batch one round trip
        set_option(t, CURLOPT_POSTFIELDS, t.attempt.body.c_str());
    }
    if (t.attempt.deletes) {
        set_option(t, CURLOPT_CUSTOMREQUEST, "DELETE");
    }
    set_option(t, CURLOPT_HTTPHEADER, t.headers.get());
    configure(t);
    transfers_[t.easy.get()] = std::move(owned);
    require_curl(curl_multi_add_handle(multi_, t.easy.get()) == CURLM_OK);
}

void Transport::configure(Transfer &t) const {
    set_option(t, CURLOPT_NOSIGNAL, 1L);
    set_option(t, CURLOPT_ERRORBUFFER, t.error.data());
    set_option(t, CURLOPT_WRITEFUNCTION, take_body);
    set_option(t, CURLOPT_WRITEDATA, &t);
    set_option(t, CURLOPT_HEADERFUNCTION, take_header);
    set_option(t, CURLOPT_HEADERDATA, &t);
    set_option(t, CURLOPT_PREREQFUNCTION, before_sending);
    set_option(t, CURLOPT_PREREQDATA, &t);
    set_option(t, CURLOPT_OPENSOCKETFUNCTION, open_socket);
    // With HTTP/2, a retry could be sent on the very connection that hangs.
    set_option(t, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    set_option(t, CURLOPT_TIMEOUT_MS,
               static_cast<long>(std::min<Duration>(t.attempt.limit, 24h).count()));
    // An address that drops packets must not use up the whole attempt.
    set_option(t, CURLOPT_CONNECTTIMEOUT_MS, 3000L);
    // Below the server's 120 s, so that no connection is reused which the server is just closing.
    set_option(t, CURLOPT_MAXAGE_CONN, 90L);
    // Connections from before the machine slept are likely dead, but look young to libcurl.
    const auto awake = std::clamp<Duration>(read_clock(CLOCK_MONOTONIC) - woke_at_, 1s, 24h);
    set_option(t, CURLOPT_MAXLIFETIME_CONN, static_cast<long>(awake / 1s));
#if LIBCURL_VERSION_NUM >= 0x075700
    // A timeout then does not wait for a resolver that hangs. An older library ignores this.
    curl_easy_setopt(t.easy.get(), CURLOPT_QUICK_EXIT, 1L);
#endif
    set_option(t, CURLOPT_PROXY, settings_.proxy.c_str());
    set_option(t, CURLOPT_NOPROXY, settings_.no_proxy.c_str());
    set_option(t, CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
    if (!settings_.ca_file.empty()) {
        set_option(t, CURLOPT_CAINFO, settings_.ca_file.c_str());
        curl_easy_setopt(t.easy.get(), CURLOPT_CAPATH, nullptr); // not every TLS library has one
    }
    if (!settings_.client_cert.empty()) {
        set_option(t, CURLOPT_SSLCERT, settings_.client_cert.c_str());
        set_option(t, CURLOPT_SSLKEY, settings_.client_key.c_str());
        set_option(t, CURLOPT_KEYPASSWD, ""); // never ask on the terminal
        // A resumed session would keep a certificate that has been renewed.
        set_option(t, CURLOPT_SSL_SESSIONID_CACHE, 0L);
    }
}

} // namespace cloudlicenses::core
