#include "windows/transfer.hpp"

#include <algorithm>

#include "text.hpp"

namespace cloudlicenses::core {
namespace {

constexpr int most_sends = 4; // a login to a proxy takes up to three
// WINHTTP_OPTION_RESOLUTION_HOSTNAME, which MinGW's headers lack.
constexpr DWORD option_resolution_hostname = 165;

DWORD error_unless(BOOL succeeded) { return succeeded != 0 ? ERROR_SUCCESS : GetLastError(); }

DWORD set_number(HINTERNET handle, DWORD option, DWORD value) {
    return error_unless(WinHttpSetOption(handle, option, &value, sizeof value));
}

bool under_wine() {
    static const bool found =
        GetProcAddress(GetModuleHandleW(L"ntdll.dll"), "wine_get_version") != nullptr;
    return found;
}

std::optional<Distrust> distrust_of(DWORD flaws) {
    if ((flaws & WINHTTP_CALLBACK_STATUS_FLAG_INVALID_CA) != 0) {
        return Distrust{"its certificate is of an unknown authority", true};
    }
    if ((flaws & WINHTTP_CALLBACK_STATUS_FLAG_CERT_CN_INVALID) != 0) {
        return Distrust{"its certificate is for another name"};
    }
    if ((flaws & WINHTTP_CALLBACK_STATUS_FLAG_CERT_DATE_INVALID) != 0) {
        return Distrust{"its certificate has expired, or this machine's clock is wrong"};
    }
    if ((flaws &
         (WINHTTP_CALLBACK_STATUS_FLAG_INVALID_CERT | WINHTTP_CALLBACK_STATUS_FLAG_CERT_REVOKED |
          WINHTTP_CALLBACK_STATUS_FLAG_CERT_WRONG_USAGE)) != 0) {
        return Distrust{"its certificate is not valid"};
    }
    return std::nullopt;
}

std::string cause_of(DWORD error) {
    switch (error) {
    case ERROR_WINHTTP_TIMEOUT: return "timed out";
    case ERROR_WINHTTP_NAME_NOT_RESOLVED: return "the name cannot be resolved";
    case ERROR_WINHTTP_CANNOT_CONNECT: return "no connection could be made";
    case ERROR_WINHTTP_CONNECTION_ERROR: return "the connection has ended early";
    case ERROR_WINHTTP_INVALID_SERVER_RESPONSE: return "the reply is missing, or not HTTP";
    case ERROR_WINHTTP_SECURE_FAILURE:
    case ERROR_WINHTTP_SECURE_CHANNEL_ERROR: return "the TLS handshake has failed";
    case ERROR_FILE_TOO_LARGE: return reply_too_long;
    default: return windows_error(error).message();
    }
}

} // namespace

std::string host_of(const std::string &address) {
    return address.find(':') == std::string::npos ? address : '[' + address + ']';
}

Transfer::Transfer(Attempt attempt, Way way)
    : attempt_(std::move(attempt)), way_(std::move(way)), deadline_(boot_time() + attempt_.limit),
      has_tls_(attempt_.to.scheme == "https") {
    response_.id = attempt_.id;
}

void Transfer::start(const Settings &settings) {
    DWORD error = open(settings);
    if (error != ERROR_SUCCESS || (error = send()) != ERROR_SUCCESS) {
        report({WINHTTP_CALLBACK_STATUS_REQUEST_ERROR, error});
    }
}

DWORD Transfer::open_request(const std::string &host) {
    const auto port = static_cast<INTERNET_PORT>(std::stoi(attempt_.to.port));
    const HINTERNET connection = WinHttpConnect(way_.session.get(), wide(host).c_str(), port, 0);
    if (connection == nullptr) {
        return GetLastError();
    }
    connection_.reset(connection, WinHttpCloseHandle);
    const wchar_t *method = attempt_.deletes ? L"DELETE" : attempt_.body.empty() ? L"GET" : L"POST";
    request_ = WinHttpOpenRequest(connection, method, wide(attempt_.path).c_str(), nullptr, nullptr,
                                  nullptr, has_tls_ ? WINHTTP_FLAG_SECURE : 0);
    return error_unless(request_ != nullptr ? TRUE : FALSE);
}

// Sends the request to the way's address. Older releases of Windows 10 can only take that for the host,
// and a node asks for a client certificate only by its name.
DWORD Transfer::aim(std::string &host) {
    std::wstring address = wide(way_.address);
    const auto size = static_cast<DWORD>((address.size() + 1) * sizeof(wchar_t));
    if (WinHttpSetOption(request_, option_resolution_hostname, address.data(), size) != 0 ||
        way_.client_certificate) {
        return ERROR_SUCCESS;
    }
    close();
    lacks_name_ = true;
    host = host_of(way_.address);
    return open_request(host);
}

// Whichever node a request goes to, Host is the tenant's, and so is the name in its certificate.
DWORD Transfer::open(const Settings &settings) {
    const Origin &home = settings.homes.front();
    // Not every resolver knows the names under localhost.
    std::string host = attempt_.to.has_loopback_name() ? "127.0.0.1" : attempt_.to.host;
    DWORD error = open_request(host);
    if (error == ERROR_SUCCESS && !way_.address.empty() && !way_.to_proxy) {
        error = aim(host);
    }
    if (error != ERROR_SUCCESS) {
        return error;
    }
    constexpr DWORD wanted = WINHTTP_CALLBACK_FLAG_ALL_COMPLETIONS | WINHTTP_CALLBACK_FLAG_HANDLES |
                             WINHTTP_CALLBACK_FLAG_CONNECT_TO_SERVER |
                             WINHTTP_CALLBACK_FLAG_SEND_REQUEST | WINHTTP_CALLBACK_FLAG_SECURE_FAILURE;
    if (auto context = reinterpret_cast<DWORD_PTR>(this);
        WinHttpSetOption(request_, WINHTTP_OPTION_CONTEXT_VALUE, &context, sizeof context) == 0 ||
        WinHttpSetStatusCallback(request_, on_status, wanted, 0) == WINHTTP_INVALID_STATUS_CALLBACK) {
        return GetLastError();
    }
    self_ = shared_from_this();

    const auto limit = static_cast<int>(std::min<Duration>(attempt_.limit, 24h).count());
    // An address that drops packets must not use up the whole attempt.
    WinHttpSetTimeouts(request_, limit, way_.may_have_proxy ? limit : std::min(limit, 3000), limit,
                       limit);
    set_number(request_, WINHTTP_OPTION_RECEIVE_RESPONSE_TIMEOUT, static_cast<DWORD>(limit));
    if (!way_.proxy_user.empty()) {
        WinHttpSetCredentials(request_, WINHTTP_AUTH_TARGET_PROXY, WINHTTP_AUTH_SCHEME_BASIC,
                              way_.proxy_user.c_str(), way_.proxy_password.c_str(), nullptr);
    }
    std::string headers = "Host: " + home.url.substr(home.scheme.size() + 3);
    for (const std::string &line : request_headers(settings, attempt_)) {
        headers += "\r\n" + line;
    }
    // WinHTTP sends headers in the ANSI code page, which so gives back the bytes of UTF-8. Wine sends
    // UTF-8.
    const std::wstring lines = wide(headers, under_wine() ? CP_UTF8 : CP_ACP);
    if (WinHttpAddRequestHeaders(request_, lines.c_str(), static_cast<DWORD>(-1),
                                 WINHTTP_ADDREQ_FLAG_ADD | WINHTTP_ADDREQ_FLAG_REPLACE) == 0) {
        return GetLastError();
    }
    error = set_number(request_, WINHTTP_OPTION_DISABLE_FEATURE,
                       WINHTTP_DISABLE_REDIRECTS | WINHTTP_DISABLE_COOKIES);
    return error == ERROR_SUCCESS && has_tls_ ? secure(host != home.host) : error;
}

DWORD Transfer::secure(bool at_other_name) {
    // Without a word about it, WinHTTP fails if the server so much as asks for a certificate.
    auto *const own = const_cast<CERT_CONTEXT *>(way_.client_certificate.get());
    if (WinHttpSetOption(request_, WINHTTP_OPTION_CLIENT_CERT_CONTEXT, own,
                         own != nullptr ? sizeof *own : 0) == 0) {
        return GetLastError();
    }
    // WinHTTP keeps each check that it can make. Wine does not tell why it has refused a certificate.
    DWORD overlooked = 0;
    if (way_.trust->has_own_authorities() || under_wine()) {
        overlooked |= SECURITY_FLAG_IGNORE_UNKNOWN_CA;
    }
    if (at_other_name || under_wine()) {
        overlooked |= SECURITY_FLAG_IGNORE_CERT_CN_INVALID;
    }
    checks_certificate_ = overlooked != 0;
    return checks_certificate_ ? set_number(request_, WINHTTP_OPTION_SECURITY_FLAGS, overlooked)
                               : ERROR_SUCCESS;
}

DWORD Transfer::send() {
    const std::lock_guard guard(mutex_);
    const auto size = static_cast<DWORD>(attempt_.body.size());
    ++sends_;
    return error_unless(WinHttpSendRequest(request_, nullptr, 0,
                                           size != 0 ? attempt_.body.data() : nullptr, size, size,
                                           reinterpret_cast<DWORD_PTR>(this)));
}

void Transfer::close() {
    std::unique_lock held(mutex_);
    const HINTERNET request = std::exchange(request_, nullptr);
    held.unlock();
    if (request != nullptr) {
        WinHttpCloseHandle(request);
    }
}

void CALLBACK Transfer::on_status(HINTERNET /*request*/, DWORD_PTR context, DWORD status, void *details,
                                  DWORD size) noexcept {
    // WinHTTP says nothing more after HANDLE_CLOSING, which may come from within this call.
    const auto transfer = reinterpret_cast<Transfer *>(context)->shared_from_this();
    switch (status) {
    case WINHTTP_CALLBACK_STATUS_CONNECTING_TO_SERVER:
        transfer->note_address(static_cast<const wchar_t *>(details));
        break;
    case WINHTTP_CALLBACK_STATUS_SENDING_REQUEST:
        if (!transfer->may_send()) {
            transfer->close();
            transfer->report({WINHTTP_CALLBACK_STATUS_REQUEST_ERROR, ERROR_WINHTTP_SECURE_FAILURE});
            // Windows sends nothing of a request that is closed here. Wine would, once this returns.
            if (under_wine()) {
                Sleep(INFINITE);
            }
        }
        break;
    case WINHTTP_CALLBACK_STATUS_SECURE_FAILURE: {
        const std::lock_guard guard(transfer->mutex_);
        transfer->tls_flaws_ = *static_cast<const DWORD *>(details);
        break;
    }
    case WINHTTP_CALLBACK_STATUS_REQUEST_ERROR:
        transfer->report({status, static_cast<const WINHTTP_ASYNC_RESULT *>(details)->dwError});
        break;
    case WINHTTP_CALLBACK_STATUS_SENDREQUEST_COMPLETE:
    case WINHTTP_CALLBACK_STATUS_HEADERS_AVAILABLE:
    case WINHTTP_CALLBACK_STATUS_READ_COMPLETE: transfer->report({status, size}); break;
    case WINHTTP_CALLBACK_STATUS_HANDLE_CLOSING: transfer->self_.reset(); break;
    default: break;
    }
}

void Transfer::report(Event event) {
    const std::lock_guard guard(mutex_);
    event_ = event;
    SetEvent(way_.news.get());
}

void Transfer::note_address(const wchar_t *address) noexcept try {
    const std::lock_guard guard(mutex_);
    connects_ = true;
    const std::string text = address != nullptr ? narrow(address) : "";
    tried_.push_back(starts_with(text, "[") ? text.substr(1, text.find(']') - 1) : text);
} catch (const std::exception &) { // the address may be tried again
}

bool Transfer::met_idle_connection() {
    const std::lock_guard guard(mutex_);
    return met_idle_;
}

std::vector<std::string> Transfer::tried_addresses() {
    const std::lock_guard guard(mutex_);
    return way_.address.empty() ? tried_ : std::vector{way_.address};
}

// What leaves before there is a certificate should be the CONNECT to a proxy; the request itself gets
// another call. Where WinHTTP overlooks something, that is believed only if a proxy is expected.
bool Transfer::may_open_tunnel() {
    if (way_.may_have_proxy && checks_certificate_ && !way_.expects_proxy) {
        distrust_ =
            Distrust{"its certificate cannot be checked; if there is a proxy, name it in HTTPS_PROXY"};
    }
    return way_.may_have_proxy && !distrust_;
}

// Runs after the TLS handshake, and before the headers with the API key leave.
bool Transfer::may_send() try {
    std::unique_lock held(mutex_);
    met_idle_ = way_.must_connect && !connects_;
    if (met_idle_) {
        return false;
    }
    if (request_ != nullptr && has_tls_) {
        const CERT_CONTEXT *shown = nullptr;
        DWORD size = sizeof(void *);
        if (WinHttpQueryOption(request_, WINHTTP_OPTION_SERVER_CERT_CONTEXT, &shown, &size) == 0) {
            return GetLastError() == ERROR_WINHTTP_INCORRECT_HANDLE_STATE && may_open_tunnel();
        }
        const Certificate certificate = own_certificate(shown);
        held.unlock(); // Windows may fetch a missing issuer
        auto distrust = checks_certificate_ ? way_.trust->check(*certificate) : std::nullopt;
        held.lock();
        distrust_ = std::move(distrust);
    }
    const bool may = request_ != nullptr && !distrust_;
    sent_ = sent_ || may;
    return may;
} catch (const std::exception &) {
    return false;
}

std::optional<Response> Transfer::advance(const Settings &settings) {
    std::unique_lock held(mutex_);
    DWORD error = ERROR_SUCCESS;
    while (error == ERROR_SUCCESS && !complete_ && event_.status != 0) {
        error = step(std::exchange(event_, {}));
    }
    if (error == ERROR_SUCCESS && !complete_) {
        if (boot_time() < deadline_) {
            return std::nullopt;
        }
        error = ERROR_WINHTTP_TIMEOUT;
    }
    conclude(error, settings);
    // Nothing may be sent once the response says that nothing was.
    const HINTERNET request = std::exchange(request_, nullptr);
    held.unlock();
    if (request != nullptr) {
        WinHttpCloseHandle(request);
    }
    return std::move(response_);
}

DWORD Transfer::step(const Event &event) {
    switch (event.status) {
    case WINHTTP_CALLBACK_STATUS_SENDREQUEST_COMPLETE:
        return error_unless(WinHttpReceiveResponse(request_, nullptr));
    case WINHTTP_CALLBACK_STATUS_HEADERS_AVAILABLE: return take_headers();
    case WINHTTP_CALLBACK_STATUS_READ_COMPLETE:
        if (event.value == 0) {
            complete_ = response_.body.size() >= announced_size_;
            return complete_ ? ERROR_SUCCESS : ERROR_WINHTTP_CONNECTION_ERROR;
        }
        response_.body.append(buffer_.data(), event.value);
        return response_.body.size() > most_reply_bytes ? ERROR_FILE_TOO_LARGE : read();
    default:
        return event.value == ERROR_WINHTTP_RESEND_REQUEST && sends_ < most_sends ? send()
                                                                                  : event.value;
    }
}

DWORD Transfer::number_in_header(DWORD which) const {
    DWORD number = 0;
    DWORD size = sizeof number;
    if (request_ != nullptr) {
        WinHttpQueryHeaders(request_, which | WINHTTP_QUERY_FLAG_NUMBER, nullptr, &number, &size,
                            nullptr);
    }
    return number;
}

DWORD Transfer::take_headers() {
    status_ = number_in_header(WINHTTP_QUERY_STATUS_CODE);
    if (status_ == HTTP_STATUS_PROXY_AUTH_REQ && way_.may_have_proxy && log_in()) {
        status_ = 0;
        sent_ = false;
        return send();
    }
    if (!sent_) { // a proxy has refused the tunnel; nothing else may answer without a certificate
        return ERROR_WINHTTP_SECURE_FAILURE;
    }
    announced_size_ = number_in_header(WINHTTP_QUERY_CONTENT_LENGTH);
    const std::string lines = narrow(filled([this](wchar_t *to, DWORD units) -> DWORD {
        DWORD size = units * sizeof(wchar_t);
        if (WinHttpQueryHeaders(request_, WINHTTP_QUERY_RAW_HEADERS_CRLF, nullptr, to, &size,
                                nullptr) != 0) {
            return size / sizeof(wchar_t);
        }
        return GetLastError() == ERROR_INSUFFICIENT_BUFFER ? units : 0;
    }));
    for (size_t start = 0, end = 0; (end = lines.find('\n', start)) != std::string::npos;
         start = end + 1) {
        note_header(response_, std::string_view(lines).substr(start, end - start));
    }
    return read();
}

// Answers a demand for Negotiate or NTLM once: with the login of the proxy's URL, or else the user's.
bool Transfer::log_in() {
    DWORD offered = 0;
    DWORD first = 0;
    DWORD target = 0;
    const bool has_login = !way_.proxy_user.empty();
    if (std::exchange(logged_in_, true) ||
        WinHttpQueryAuthSchemes(request_, &offered, &first, &target) == 0 ||
        (has_login && (offered & WINHTTP_AUTH_SCHEME_BASIC) != 0)) { // that password has been refused
        return false;
    }
    const DWORD scheme =
        offered & ((offered & WINHTTP_AUTH_SCHEME_NEGOTIATE) != 0 ? WINHTTP_AUTH_SCHEME_NEGOTIATE
                                                                  : WINHTTP_AUTH_SCHEME_NTLM);
    return scheme != 0 &&
           WinHttpSetCredentials(request_, WINHTTP_AUTH_TARGET_PROXY, scheme,
                                 has_login ? way_.proxy_user.c_str() : nullptr,
                                 has_login ? way_.proxy_password.c_str() : nullptr, nullptr) != 0;
}

DWORD Transfer::read() {
    buffer_.resize(64U << 10U);
    return error_unless(
        WinHttpReadData(request_, buffer_.data(), static_cast<DWORD>(buffer_.size()), nullptr));
}

void Transfer::conclude(DWORD error, const Settings &settings) {
    response_.sent = sent_;
    if (error == ERROR_WINHTTP_LOGIN_FAILURE) { // only a proxy is ever given a login
        status_ = HTTP_STATUS_PROXY_AUTH_REQ;
    }
    if (way_.may_have_proxy && (status_ == HTTP_STATUS_PROXY_AUTH_REQ || (!sent_ && status_ >= 300))) {
        note_proxy_refusal(response_, settings.proxy, static_cast<int>(status_));
    } else if (error == ERROR_SUCCESS && status_ != 0) {
        response_.status = static_cast<int>(status_);
    } else {
        explain(error, settings);
    }
}

// Says why there was no response, and whether waiting can help.
void Transfer::explain(DWORD error, const Settings &settings) {
    const Proxy &proxy = settings.proxy;
    const bool unresolved = error == ERROR_WINHTTP_NAME_NOT_RESOLVED;
    if (proxy && (unresolved || error == ERROR_WINHTTP_CANNOT_CONNECT)) {
        response_.trouble = proxy.name() + " cannot be reached: " + cause_of(error);
    } else if (const auto distrust = distrust_ ? distrust_ : distrust_of(tls_flaws_)) {
        note_trouble(response_, attempt_.to, proxy,
                     distrust->cause + (distrust->unknown_authority ? authority_advice(settings) : ""));
        response_.hopeless = !lacks_name_; // a gateway may choose its certificate by the name
    } else {
        note_trouble(response_, attempt_.to, proxy, cause_of(error));
        response_.hopeless = unresolved;
    }
}

} // namespace cloudlicenses::core
