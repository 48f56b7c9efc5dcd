#pragma once

#include <map>
#include <memory>
#include <mutex>

#include "paths.hpp"

namespace cloudlicenses::core {

// Chooses among the addresses of a name once one has failed. WinHTTP would go back to an address that
// accepts connections and then says nothing.
class Names {
public:
    // Empty if the choice is WinHTTP's: while none of the addresses has failed lately, and after all
    // have. Never waits for a lookup.
    std::string address_for(const Origin &origin);
    // An attempt has got no answer from these addresses.
    void failed(const Origin &origin, const std::vector<std::string> &addresses);
    // Leaves the choice to WinHTTP again.
    void forget_failures(const Origin &origin);

private:
    struct Name {
        std::mutex mutex; // a lookup has a thread of its own
        std::vector<std::string> addresses;
        std::optional<Time> looked_up_at;
        bool looking = false;
    };

    // The name's mutex must be held.
    static void look_up(const std::string &host, const std::shared_ptr<Name> &name);

    std::map<std::string, std::shared_ptr<Name>> names_;
    FailedAddresses failed_;
};

} // namespace cloudlicenses::core
