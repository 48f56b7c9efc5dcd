// The transport of libcurl.
#include "transport.hpp"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <netinet/tcp.h>
#include <sys/mman.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <map>
#include <system_error>

#include "file.hpp"
#include "paths.hpp"
#include "system.hpp"
#include "text.hpp"

// A libcurl that lacks these must get as far as the check of its version.
#pragma weak curl_multi_poll
#pragma weak curl_multi_wakeup

namespace cloudlicenses::core {
namespace {

// Connections, and the addresses of names.
using Pool = std::shared_ptr<CURLSH>;

// libcurl goes through a name's addresses until one connects. Those that have failed are skipped, and
// then get a round each, as libcurl cannot be told their order.
struct Rounds {
    bool admits(const std::string &address) {
        const bool admitted = only.empty() ? !failed->has(address) : address == only;
        if (std::find(tried.begin(), tried.end(), address) == tried.end()) {
            (admitted ? tried : skipped).push_back(address);
        }
        return admitted;
    }

    void next() {
        only = failed->best_of(skipped);
        tried.push_back(only);
        skipped.clear();
    }

    const FailedAddresses *failed = nullptr;
    std::vector<std::string> tried, skipped;
    std::string only; // after the first round
};

struct Transfer {
    using List = std::unique_ptr<curl_slist, void (*)(curl_slist *)>;

    Attempt attempt;
    Response response;
    Time deadline{0}; // by awake_time
    Rounds rounds;
    CURLM *multi = nullptr;
    Pool pool; // outlasts `easy`
    bool too_long = false;
    bool notes_sending = false; // before_sending is called
    std::array<char, CURL_ERROR_SIZE> error{};
    List headers{nullptr, curl_slist_free_all};
    List connect_to{nullptr, curl_slist_free_all};
    std::unique_ptr<CURL, void (*)(CURL *)> easy{curl_easy_init(), curl_easy_cleanup};
};

void require_curl(bool succeeded) {
    if (!succeeded) {
        throw Failure(CLOUDLICENSES_KIND_SYSTEM, "license client: libcurl has failed");
    }
}

// The oldest is that of RHEL 9. What came later is optional.
void check_version() {
    const curl_version_info_data *found = curl_version_info(CURLVERSION_NOW);
    if (found->version_num < 0x074c00) {
        throw bad_config(std::string("this system has libcurl ") + found->version +
                         ", and 7.76 or newer is needed");
    }
}

template <class Value> bool try_option(const Transfer &transfer, CURLoption option, Value value) {
    return curl_easy_setopt(transfer.easy.get(), option, value) == CURLE_OK;
}

template <class Value> void set_option(const Transfer &transfer, CURLoption option, Value value) {
    const CURLcode result = curl_easy_setopt(transfer.easy.get(), option, value);
    if (result != CURLE_OK) {
        throw Failure(CLOUDLICENSES_KIND_SYSTEM, std::string("license client: ") + curl_version() +
                                                     " refuses option " + std::to_string(option) +
                                                     ": " + curl_easy_strerror(result));
    }
}

void append_to(Transfer::List &list, const std::string &line) {
    curl_slist *first = curl_slist_append(list.get(), line.c_str());
    require_curl(first != nullptr);
    if (!list) {
        list.reset(first);
    }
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
    note_header(static_cast<Transfer *>(context)->response, {data, size});
    return size;
} catch (const std::exception &) {
    return 0;
}

#if LIBCURL_VERSION_NUM >= 0x075000
int before_sending(void *context, char * /*address*/, char * /*own_address*/, int /*port*/,
                   int /*own_port*/) noexcept {
    static_cast<Transfer *>(context)->response.sent = true;
    return CURL_PREREQFUNC_OK;
}
#endif

std::string address_of(const curl_sockaddr &to) {
    const void *bytes = &reinterpret_cast<const sockaddr_in *>(&to.addr)->sin_addr;
    if (to.family == AF_INET6) {
        bytes = &reinterpret_cast<const sockaddr_in6 *>(&to.addr)->sin6_addr;
    }
    std::array<char, INET6_ADDRSTRLEN> text{};
    inet_ntop(to.family, bytes, text.data(), text.size());
    return text.data();
}

curl_socket_t open_socket(void *context, curlsocktype /*use*/, curl_sockaddr *to) noexcept try {
    auto &transfer = *static_cast<Transfer *>(context);
    if (!transfer.rounds.admits(address_of(*to))) {
        curl_multi_wakeup(transfer.multi); // libcurl 7.88 goes on only when it is called again
        return CURL_SOCKET_BAD;
    }
    const curl_socket_t opened = socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
    // An address that drops packets must not use up the whole attempt: this gives up after about 3 s.
    // libcurl's own limit would include the TLS handshake, which an inspecting proxy can make slow.
    const int repeats = 1;
    if (opened != CURL_SOCKET_BAD) {
        setsockopt(opened, IPPROTO_TCP, TCP_SYNCNT, &repeats, sizeof repeats);
    }
    return opened;
} catch (const std::exception &) {
    return CURL_SOCKET_BAD;
}

Pool make_pool() {
    Pool pool(curl_share_init(), curl_share_cleanup);
    require_curl(pool != nullptr);
    for (const curl_lock_data shared : {CURL_LOCK_DATA_CONNECT, CURL_LOCK_DATA_DNS}) {
        require_curl(curl_share_setopt(pool.get(), CURLSHOPT_SHARE, shared) == CURLSHE_OK);
    }
    return pool;
}

void set_limit(const Transfer &transfer, Duration limit) {
    set_option(transfer, CURLOPT_TIMEOUT_MS, static_cast<long>(std::min<Duration>(limit, 24h).count()));
}

// libcurl takes authorities in memory instead of its own file, so that has to be among them.
std::string with_system_authorities(const std::string &more) try {
    const char *path = curl_version_info(CURLVERSION_NOW)->cainfo;
    return more.empty() || path == nullptr ? more : more + read_file(path).value_or("");
} catch (const std::system_error &) {
    return more;
}

// Says why there was no response, and whether waiting can help.
void explain(Transfer &transfer, CURLcode result, const Settings &settings) {
    Response &response = transfer.response;
    const Proxy &proxy = settings.proxy;
    const std::string cause = transfer.too_long        ? reply_too_long
                              : transfer.error[0] != 0 ? excerpt(transfer.error.data())
                                                       : curl_easy_strerror(result);
    if (proxy && starts_with(cause, "Unsupported proxy")) { // libcurl goes on to quote the password
        response.trouble = proxy.unusable();
        response.hopeless = true;
        return;
    }
    if (proxy && (result == CURLE_COULDNT_CONNECT || result == CURLE_COULDNT_RESOLVE_PROXY)) {
        response.trouble = proxy.name() + " cannot be reached: " + cause;
        return;
    }
    note_trouble(response, transfer.attempt.to, proxy, cause);
    if (result == CURLE_PEER_FAILED_VERIFICATION && cause.find("subject name") == std::string::npos &&
        cause.find("expired") == std::string::npos) {
        response.trouble += authority_advice(settings);
    }
    const bool speaks_no_tls =
        result == CURLE_SSL_CONNECT_ERROR && cause.find("wrong version") != std::string::npos;
    response.hopeless = speaks_no_tls || result == CURLE_COULDNT_RESOLVE_HOST ||
                        result == CURLE_PEER_FAILED_VERIFICATION || result == CURLE_SSL_CACERT_BADFILE;
}

void conclude(Transfer &transfer, CURLcode result, const Settings &settings) {
    Response &response = transfer.response;
    long status = 0;
    long tunnel = 0;
    curl_easy_getinfo(transfer.easy.get(), CURLINFO_RESPONSE_CODE, &status);
    curl_easy_getinfo(transfer.easy.get(), CURLINFO_HTTP_CONNECTCODE, &tunnel);
    if (!transfer.notes_sending) { // before 7.80, this time is set once the request has been written
        curl_off_t written_after = 0;
        curl_easy_getinfo(transfer.easy.get(), CURLINFO_PRETRANSFER_TIME_T, &written_after);
        response.sent = written_after > 0;
    }
    const bool wants_login = settings.proxy && status == 407;
    if (const int refusal = wants_login ? 407 : static_cast<int>(tunnel); refusal >= 300) {
        note_proxy_refusal(response, settings.proxy, refusal);
    } else if (result == CURLE_OK && status != 0) {
        response.status = static_cast<int>(status);
    } else {
        explain(transfer, result, settings);
    }
}

class CurlTransport : public Transport {
public:
    explicit CurlTransport(const Settings &settings);
    ~CurlTransport() override;

    std::vector<Response> exchange(std::vector<Attempt> attempts, Duration limit) override;
    void wake() override { curl_multi_wakeup(multi_); }

private:
    void begin(Attempt attempt);
    void configure(Transfer &transfer);
    void trust_authorities(const Transfer &transfer);
    std::vector<Response> collect();
    bool tries_skipped(Transfer &transfer, CURLcode result);
    void learn(const Transfer &transfer);

    const Settings &settings_;
    std::string authorities_; // PEM; empty: the system's, or those of ca_file
    File authorities_file_;   // the same, for a libcurl that takes only files
    CURLM *multi_ = nullptr;
    Pool pool_; // of new transfers
    IdleWatch idle_;
    FailedAddresses failed_;
    std::map<CURL *, std::unique_ptr<Transfer>> transfers_;
};

CurlTransport::CurlTransport(const Settings &settings) : settings_(settings) {
    check_version();
    authorities_ = with_system_authorities(settings.more_authorities);
    Transfer trial; // what this libcurl cannot do fails the making of the client, and no call
    configure(trial);
    pool_ = make_pool();
    multi_ = curl_multi_init();
    require_curl(multi_ != nullptr);
    curl_multi_setopt(multi_, CURLMOPT_MAXCONNECTS, 16L);
}

CurlTransport::~CurlTransport() {
    for (const auto &entry : transfers_) {
        curl_multi_remove_handle(multi_, entry.first);
    }
    transfers_.clear();
    curl_multi_cleanup(multi_);
}

std::vector<Response> CurlTransport::exchange(std::vector<Attempt> attempts, Duration limit) {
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

std::vector<Response> CurlTransport::collect() {
    int count = 0;
    require_curl(curl_multi_perform(multi_, &count) == CURLM_OK);
    std::vector<Response> responses;
    while (const CURLMsg *news = curl_multi_info_read(multi_, &count)) {
        const CURLcode result = news->data.result;
        CURL *easy = news->easy_handle;
        curl_multi_remove_handle(multi_, easy);
        Transfer &transfer = *transfers_.at(easy);
        conclude(transfer, result, settings_);
        if (!tries_skipped(transfer, result)) {
            learn(transfer);
            responses.push_back(std::move(transfer.response));
            transfers_.erase(easy);
        }
    }
    return responses;
}

// Starts the next round, if no address has connected and one is left.
bool CurlTransport::tries_skipped(Transfer &t, CURLcode result) {
    const Duration left = t.deadline - awake_time();
    const bool unconnected =
        !t.response.sent && (result == CURLE_COULDNT_CONNECT || result == CURLE_OPERATION_TIMEDOUT);
    if (!unconnected || t.rounds.skipped.empty() || left < 10ms) {
        return false;
    }
    t.rounds.next();
    t.response = {};
    t.response.id = t.attempt.id;
    set_limit(t, left);
    require_curl(curl_multi_add_handle(multi_, t.easy.get()) == CURLM_OK);
    return true;
}

// libcurl itself closes a connection whose reply was not whole.
void CurlTransport::learn(const Transfer &t) {
    idle_.end(t.response);
    for (const std::string &address : t.rounds.tried) {
        failed_.add(address);
    }
    const char *connected = nullptr;
    curl_easy_getinfo(t.easy.get(), CURLINFO_PRIMARY_IP, &connected);
    if (connected != nullptr && t.response.status != 0) {
        failed_.remove(connected);
    } else if (connected != nullptr && t.response.sent) {
        failed_.add(connected);
    }
}

// Whichever node a request goes to, its URL is the tenant's, and so are Host and the name in TLS.
void CurlTransport::begin(Attempt attempt) {
    auto owned = std::make_unique<Transfer>();
    Transfer &t = *owned;
    require_curl(t.easy != nullptr);
    t.attempt = std::move(attempt);
    t.response.id = t.attempt.id;
    t.deadline = awake_time() + t.attempt.limit;
    t.rounds.failed = &failed_;
    t.multi = multi_;
    if (idle_.start(t.attempt.id)) { // the old pool goes with its last transfer
        pool_ = make_pool();
    }
    t.pool = pool_;
    set_option(t, CURLOPT_SHARE, t.pool.get());

    const Origin &home = settings_.homes.front();
    const Origin &to = t.attempt.to;
    set_option(t, CURLOPT_URL, (home.url + t.attempt.path).c_str());
    if (to.has_loopback_name() || to.address() != home.address()) {
        // libcurl takes "localhost" for 127.0.0.1 and ::1 without asking the resolver.
        append_to(t.connect_to,
                  "::" + (to.has_loopback_name() ? "localhost" : to.host) + ':' + to.port);
        set_option(t, CURLOPT_CONNECT_TO, t.connect_to.get());
    }
    for (const std::string &line : request_headers(settings_, t.attempt)) {
        append_to(t.headers, line);
    }
    if (!t.attempt.body.empty()) {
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

void CurlTransport::configure(Transfer &t) {
    set_option(t, CURLOPT_NOSIGNAL, 1L);
    set_option(t, CURLOPT_ERRORBUFFER, t.error.data());
    set_option(t, CURLOPT_WRITEFUNCTION, take_body);
    set_option(t, CURLOPT_WRITEDATA, &t);
    set_option(t, CURLOPT_HEADERFUNCTION, take_header);
    set_option(t, CURLOPT_HEADERDATA, &t);
    set_option(t, CURLOPT_OPENSOCKETFUNCTION, open_socket);
    set_option(t, CURLOPT_OPENSOCKETDATA, &t);
    // With HTTP/2, a retry could be sent on the very connection that hangs.
    set_option(t, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    set_limit(t, t.attempt.limit);
    // Outlasts the usual pause between heartbeats, 80 to 100 s. Below the 120 s of the oldest
    // servers, so that no connection is reused which one is just closing.
    set_option(t, CURLOPT_MAXAGE_CONN, 110L);
#if LIBCURL_VERSION_NUM >= 0x075000
    t.notes_sending =
        try_option(t, CURLOPT_PREREQDATA, &t) && try_option(t, CURLOPT_PREREQFUNCTION, before_sending);
#endif
#if LIBCURL_VERSION_NUM >= 0x075700
    try_option(t, CURLOPT_QUICK_EXIT, 1L); // a timeout does not wait for a resolver that hangs
#endif
    set_option(t, CURLOPT_PROXY, settings_.proxy.url.c_str());
    set_option(t, CURLOPT_NOPROXY, settings_.proxy.exceptions.c_str());
    set_option(t, CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
    if (!settings_.ca_file.empty()) {
        set_option(t, CURLOPT_CAINFO, settings_.ca_file.c_str());
        try_option(t, CURLOPT_CAPATH, nullptr); // not every TLS library has one
    }
    if (!authorities_.empty()) {
        trust_authorities(t);
    }
    if (!settings_.client_cert.empty()) {
        set_option(t, CURLOPT_SSLCERT, settings_.client_cert.c_str());
        set_option(t, CURLOPT_SSLKEY, settings_.client_key.c_str());
        set_option(t, CURLOPT_KEYPASSWD, ""); // never ask on the terminal
        // A resumed session would keep a certificate that has been renewed.
        set_option(t, CURLOPT_SSL_SESSIONID_CACHE, 0L);
    }
}

void CurlTransport::trust_authorities(const Transfer &t) {
#if LIBCURL_VERSION_NUM >= 0x074d00
    curl_blob pem{authorities_.data(), authorities_.size(), CURL_BLOB_NOCOPY};
    if (try_option(t, CURLOPT_CAINFO_BLOB, &pem) && try_option(t, CURLOPT_PROXY_CAINFO_BLOB, &pem)) {
        return;
    }
#endif
    if (!authorities_file_) {
        authorities_file_ = File(memfd_create("authorities", MFD_CLOEXEC));
        require_curl(authorities_file_ && authorities_file_.write(authorities_));
    }
    const std::string path = "/proc/self/fd/" + std::to_string(authorities_file_.handle());
    set_option(t, CURLOPT_CAINFO, path.c_str());
    try_option(t, CURLOPT_PROXY_CAINFO, path.c_str()); // not every build has proxies with TLS
}

} // namespace

void start_http() { require_curl(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK); }

std::unique_ptr<Transport> make_transport(const Settings &settings) {
    return std::make_unique<CurlTransport>(settings);
}

bool can_follow_hints(const Settings &settings) { return !settings.proxy; }

Duration parse_http_date(const std::string &text) {
    return std::chrono::seconds(curl_getdate(text.c_str(), nullptr));
}

} // namespace cloudlicenses::core
