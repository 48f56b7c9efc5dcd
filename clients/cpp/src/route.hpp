#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "timers.hpp"

namespace cloudlicenses::core {

// The URL of a server: a scheme, a host and a port, and nothing else.
struct Origin {
    static std::optional<Origin> parse(std::string_view url);

    // localhost or a name under it, which RFC 6761 (6.3) reserves whatever the resolver says.
    bool has_loopback_name() const;
    bool is_loopback() const;
    // 0.0.0.0 or ::, where a server can listen but no client can connect.
    bool is_unspecified() const;
    std::string address() const { return host + ':' + port; }

    std::string scheme;
    std::string host; // in lower case; an IPv6 address is in brackets
    std::string port;
    std::string url; // as it was given, without a trailing slash
};

// Where one attempt goes.
struct Target {
    Origin origin;
    bool hinted = false; // a leader's address from a response, not from the options
};

// Chooses the node for the next attempt: for writes the leader while one is known and reachable,
// otherwise the server's URL, or the endpoints in turn if that fails.
class Router {
public:
    Router(std::vector<Origin> homes, bool follow) : homes_(std::move(homes)), follow_(follow) {}

    Target pick(bool write) const;
    bool has_endpoints() const { return homes_.size() > 1; }
    // The target did not answer as a license server does.
    void failed(const Target &target, Time now);
    // The target answered, but not as the leader.
    void unsettled(const Target &target);
    void learn(std::string_view hint, Time now);

private:
    std::vector<Origin> homes_; // the server's URL, then the endpoints
    bool follow_;
    size_t home_ = 0;
    std::optional<Origin> leader_;
    std::map<std::string, Time> avoided_; // failed leaders, and until when hints to them are ignored
};

} // namespace cloudlicenses::core
