// The transport of WinHTTP.
#include "transport.hpp"

#include "windows/names.hpp"
#include "windows/transfer.hpp"

#include <algorithm>
#include <charconv>

#include "text.hpp"

namespace cloudlicenses::core {
namespace {

constexpr int most_idle_connections = 128;

SharedHandle require_handle(HANDLE handle, BOOL(WINAPI *close)(HANDLE)) {
    if (handle == nullptr) {
        throw Failure(CLOUDLICENSES_KIND_SYSTEM,
                      "license client: WinHTTP has failed: " + windows_error(GetLastError()).message());
    }
    return {handle, close};
}

SharedHandle open_session(DWORD access, const wchar_t *proxy) {
    SharedHandle session = require_handle(
        WinHttpOpen(nullptr, access, proxy, nullptr, WINHTTP_FLAG_ASYNC), WinHttpCloseHandle);
    // Windows 10 refuses the first.
    for (DWORD versions :
         {DWORD{WINHTTP_FLAG_SECURE_PROTOCOL_TLS1_2 | WINHTTP_FLAG_SECURE_PROTOCOL_TLS1_3},
          DWORD{WINHTTP_FLAG_SECURE_PROTOCOL_TLS1_2}}) {
        if (WinHttpSetOption(session.get(), WINHTTP_OPTION_SECURE_PROTOCOLS, &versions,
                             sizeof versions) != 0) {
            return session;
        }
    }
    return require_handle(nullptr, WinHttpCloseHandle);
}

std::wstring percent_decoded(std::string_view text) {
    std::string bytes;
    for (size_t at = 0; at < text.size(); ++at) {
        unsigned char byte = 0;
        const char *digits = text.data() + at + 1;
        const bool encoded = text[at] == '%' && at + 2 < text.size() &&
                             std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2;
        bytes += encoded ? static_cast<char>(byte) : text[at];
        at += encoded ? 2 : 0;
    }
    return wide(bytes);
}

class WinHttpTransport : public Transport {
public:
    explicit WinHttpTransport(const Settings &settings) : settings_(settings) {
        direct_.news = require_handle(CreateEventW(nullptr, FALSE, FALSE, nullptr), CloseHandle);
        direct_.trust = std::make_shared<Trust>(settings);
        home_ = direct_;
        home_.may_have_proxy = settings.proxy || settings.proxy.left_to_system;
        home_.expects_proxy = settings.proxy || settings.proxy.by_script;
        if (settings.proxy) {
            take_proxy(settings.proxy);
        }
    }

    ~WinHttpTransport() override {
        for (const auto &transfer : transfers_) {
            transfer->close();
        }
    }

    std::vector<Response> exchange(std::vector<Attempt> attempts, Duration limit) override {
        std::vector<Response> responses;
        for (Attempt &attempt : attempts) {
            if (proxy_trouble_.empty()) {
                prepare(attempt);
                begin(std::move(attempt));
            } else {
                Response &refused = responses.emplace_back();
                refused.id = attempt.id;
                refused.trouble = proxy_trouble_;
                refused.hopeless = true;
            }
        }
        for (const auto &transfer : transfers_) {
            limit = std::min(limit, transfer->deadline() - boot_time());
        }
        if (responses.empty() && limit > 0ms) {
            WaitForSingleObject(direct_.news.get(), static_cast<DWORD>(limit.count()));
        }
        for (const auto &transfer : std::vector(transfers_)) {
            if (auto response = transfer->advance(settings_)) {
                transfers_.erase(std::find(transfers_.begin(), transfers_.end(), transfer));
                if (!starts_again(*transfer)) {
                    learn(*transfer, *response);
                    responses.push_back(std::move(*response));
                }
            }
        }
        return responses;
    }

    void wake() override { SetEvent(direct_.news.get()); }

private:
    void take_proxy(const Proxy &proxy) {
        std::string_view rest = proxy.url;
        rest.remove_prefix(starts_with(lowered(rest), "http://") ? 7 : 0);
        proxy_ = Origin::parse("http://" + proxy.address());
        if (rest.find("://") != std::string_view::npos || !proxy_) {
            proxy_trouble_ = proxy.unusable();
        } else if (const size_t end = rest.rfind('@'); end != std::string_view::npos) {
            const size_t colon = std::min(rest.find(':'), end);
            home_.proxy_user = percent_decoded(rest.substr(0, colon));
            home_.proxy_password =
                colon < end ? percent_decoded(rest.substr(colon + 1, end - colon - 1)) : L"";
        }
    }

    // The files may be renewed while the program runs. Until both are, the old pair serves.
    bool has_new_certificate() try {
        if (settings_.client_cert.empty()) {
            return false;
        }
        const std::string certificate = read_file(settings_.client_cert).value_or("");
        if (certificate == certificate_pem_) {
            return false;
        }
        Certificate pair = with_private_key(certificate, read_file(settings_.client_key).value_or(""));
        if (pair) {
            certificate_pem_ = certificate;
            home_.client_certificate = direct_.client_certificate = pair;
        }
        return pair != nullptr;
    } catch (const std::exception &) {
        return false;
    }

    // A new session does not end idle connections, because WinHTTP shares them among sessions. So
    // requests close the ones that they meet, until one has connected anew.
    void prepare(const Attempt &attempt) {
        const bool dead = idle_.start(attempt.id);
        const bool recertified = has_new_certificate();
        if (direct_.session && !dead && !recertified) {
            return;
        }
        idle_to_close_ = direct_.session ? most_idle_connections : 0;
        reconnected_.clear();
        direct_.session = open_session(WINHTTP_ACCESS_TYPE_NO_PROXY, nullptr);
        home_.session = nullptr;
    }

    bool is_home(const Origin &to) const { return to.address() == settings_.homes.front().address(); }
    bool has_named_proxy(const Origin &to) const { return proxy_ && is_home(to); }

    Way way_to(const Origin &to) {
        if (has_named_proxy(to)) {
            const std::string address = names_.address_for(*proxy_);
            if (!home_.session || address != home_.address) {
                const std::string host = address.empty() ? proxy_->host : host_of(address);
                home_.session = open_session(WINHTTP_ACCESS_TYPE_NAMED_PROXY,
                                             wide(host + ':' + proxy_->port).c_str());
                home_.address = address;
                home_.to_proxy = true;
            }
            return home_;
        }
        // There is an address only if WinHTTP has connected to another of them, and so without a proxy.
        direct_.address = names_.address_for(to);
        if (!is_home(to) || !settings_.proxy.left_to_system || !direct_.address.empty()) {
            return direct_;
        }
        if (!home_.session) {
            home_.session = open_session(WINHTTP_ACCESS_TYPE_AUTOMATIC_PROXY, nullptr);
        }
        return home_;
    }

    static std::string place_of(const Origin &to, const Way &way) {
        return to.address() + ' ' + way.address;
    }

    void begin(Attempt attempt) {
        Way way = way_to(attempt.to);
        way.must_connect = idle_to_close_ > 0 && reconnected_.count(place_of(attempt.to, way)) == 0;
        transfers_.push_back(std::make_shared<Transfer>(std::move(attempt), std::move(way)));
        transfers_.back()->start(settings_);
    }

    bool starts_again(Transfer &transfer) {
        const Duration left = transfer.deadline() - boot_time();
        if (!transfer.met_idle_connection() || left <= 0ms) {
            return false;
        }
        Attempt attempt = transfer.attempt();
        attempt.limit = left;
        --idle_to_close_;
        begin(std::move(attempt));
        return true;
    }

    void learn(Transfer &transfer, Response &response) {
        const Origin &to = transfer.attempt().to;
        const Way &way = transfer.way();
        idle_.end(response);
        if (response.proxy_refusal == HTTP_STATUS_PROXY_AUTH_REQ && way.to_proxy &&
            !way.address.empty()) {
            // Kerberos knows a proxy only by its name, so the call goes on by that.
            names_.forget_failures(*proxy_);
            response.hopeless = false;
            response.proxy_refusal = 0;
        } else if (response.status == 0 && response.proxy_refusal == 0) {
            names_.failed(has_named_proxy(to) ? *proxy_ : to, transfer.tried_addresses());
        } else if (way.must_connect) {
            reconnected_.insert(place_of(to, way));
        }
    }

    const Settings &settings_;
    Way home_, direct_; // to the server's URL, and to other nodes
    std::optional<Origin> proxy_;
    std::string proxy_trouble_;
    std::string certificate_pem_;
    Names names_;
    IdleWatch idle_;
    int idle_to_close_ = 0;             // at most
    std::set<std::string> reconnected_; // places whose idle connections are all new
    std::vector<std::shared_ptr<Transfer>> transfers_;
};

} // namespace

void start_http() {}

std::unique_ptr<Transport> make_transport(const Settings &settings) {
    return std::make_unique<WinHttpTransport>(settings);
}

// A node asks for a client certificate by the name in the TLS handshake, which WinHTTP chooses.
bool can_follow_hints(const Settings &settings) {
    return !settings.proxy && !settings.proxy.by_script && settings.client_cert.empty();
}

Duration parse_http_date(const std::string &text) {
    SYSTEMTIME parts{};
    FILETIME time{};
    const bool valid = WinHttpTimeToSystemTime(wide(text).c_str(), &parts) != 0 &&
                       SystemTimeToFileTime(&parts, &time) != 0;
    return valid ? time_of(time) : 0ms;
}

} // namespace cloudlicenses::core
