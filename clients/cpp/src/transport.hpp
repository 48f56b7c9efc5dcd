#pragma once

#include <memory>
#include <vector>

#include "caller.hpp"

namespace cloudlicenses::core {

// Sends any number of requests at once. All but `wake` is for one thread.
class Transport {
public:
    Transport() = default;
    Transport(const Transport &) = delete;
    Transport &operator=(const Transport &) = delete;
    virtual ~Transport() = default;

    // Starts requests, and returns those that have ended. Waits for one, but no longer than `limit`.
    virtual std::vector<Response> exchange(std::vector<Attempt> attempts, Duration limit) = 0;
    // Ends the wait of `exchange`, or the next one.
    virtual void wake() = 0;
};

// Each system's transport.cpp has these four: libcurl's, or WinHTTP's.

// Sets the HTTP library up. It is never torn down again, as the host may be using it too.
void start_http();
std::unique_ptr<Transport> make_transport(const Settings &settings);
// Whether a hinted leader can be reached as well as the server's URL.
bool can_follow_hints(const Settings &settings);
// Since 1970; 0 or less if it is none.
Duration parse_http_date(const std::string &text);

// The rest is what they share.

// The longest real reply, to 1,000 checkouts with tokens, has about 1 MiB.
constexpr size_t most_reply_bytes = 16U << 20U;
constexpr const char *reply_too_long = "the reply is longer than 16 MiB";

// Lines of "Name: value", without Host.
std::vector<std::string> request_headers(const Settings &settings, const Attempt &attempt);
void note_header(Response &response, std::string_view line);
void note_proxy_refusal(Response &response, const Proxy &proxy, int status);
void note_trouble(Response &response, const Origin &to, const Proxy &proxy, const std::string &cause);
// What to do about a certificate of an unknown authority.
std::string authority_advice(const Settings &settings);

} // namespace cloudlicenses::core
