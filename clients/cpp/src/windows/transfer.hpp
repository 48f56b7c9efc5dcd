#pragma once

#include "windows/certificates.hpp"

#include <mutex>

#include "transport.hpp"

namespace cloudlicenses::core {

// A handle of WinHTTP or of the kernel.
using SharedHandle = std::shared_ptr<void>;

// How a request reaches its node.
struct Way {
    SharedHandle session;
    SharedHandle news; // an event, which is set when `advance` has something to do
    std::shared_ptr<const Trust> trust;
    Certificate client_certificate;
    bool may_have_proxy = false;
    bool expects_proxy = false; // a proxy or a PAC file is named
    std::wstring proxy_user, proxy_password;
    std::string address;       // of the node's name, or the named proxy's; empty: WinHTTP chooses
    bool to_proxy = false;     // which of the two it is
    bool must_connect = false; // an idle connection is closed, and nothing is sent
};

// An IP address as the host of a URL.
std::string host_of(const std::string &address);

// One request of WinHTTP. WinHTTP's threads only check the server's certificate and report what has
// happened; all else is done by the transport's thread.
class Transfer : public std::enable_shared_from_this<Transfer> {
public:
    Transfer(Attempt attempt, Way way);

    void start(const Settings &settings);
    // Takes the next steps. Once there is a response, the request is closed.
    std::optional<Response> advance(const Settings &settings);
    Time deadline() const { return deadline_; }
    const Attempt &attempt() const { return attempt_; }
    const Way &way() const { return way_; }
    // These two are for after the response.
    bool met_idle_connection();
    std::vector<std::string> tried_addresses();
    // WinHTTP keeps this object alive until it has noticed.
    void close();

private:
    struct Event {
        DWORD status = 0; // of the callback; 0: nothing has happened
        DWORD value = 0;  // an error, or the number of bytes read
    };

    static void CALLBACK on_status(HINTERNET request, DWORD_PTR context, DWORD status, void *details,
                                   DWORD size) noexcept;
    void report(Event event);
    void note_address(const wchar_t *address) noexcept;
    bool may_send();
    bool may_open_tunnel();

    // These return an error of Windows, or 0.
    DWORD open(const Settings &settings);
    DWORD open_request(const std::string &host);
    DWORD aim(std::string &host);
    DWORD secure(bool at_other_name);
    DWORD send();
    DWORD take_headers();
    DWORD read();
    DWORD step(const Event &event);

    bool log_in();
    DWORD number_in_header(DWORD which) const;
    void conclude(DWORD error, const Settings &settings);
    void explain(DWORD error, const Settings &settings);

    Attempt attempt_;
    const Way way_;
    const Time deadline_;
    const bool has_tls_;
    bool checks_certificate_ = false; // WinHTTP has been told to overlook something
    bool lacks_name_ = false;         // in the TLS handshake, as it connects to an address
    SharedHandle connection_;
    Response response_;
    std::vector<char> buffer_;
    DWORD status_ = 0;
    DWORD announced_size_ = 0;
    int sends_ = 0;
    bool logged_in_ = false;
    bool complete_ = false;

    // For what WinHTTP's threads use too. They may call back from within any of its functions.
    std::recursive_mutex mutex_;
    HINTERNET request_ = nullptr; // null once it is closed
    std::shared_ptr<Transfer> self_;
    Event event_;
    bool sent_ = false;
    bool met_idle_ = false;
    bool connects_ = false;
    std::vector<std::string> tried_;
    DWORD tls_flaws_ = 0;
    std::optional<Distrust> distrust_;
};

} // namespace cloudlicenses::core
