// What both transports remember of connections and addresses that have failed. See "Connections" in
// docs/reference/lease-life.md.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "wire.hpp"

namespace cloudlicenses::core {

// Says when idle connections are likely dead: after an attempt and all others have heard nothing, and
// after the machine has slept.
class IdleWatch {
public:
    // Is told each attempt, by rising IDs. True if the connections that are idle now must not be used.
    bool start(uint64_t id);
    void end(const Response &response);

private:
    uint64_t latest_ = 0;
    uint64_t settled_ = 0; // attempts up to this one were followed by a reply, or by new connections
    bool silent_ = false;
    Duration asleep_{0}; // in all, since the machine started
};

// IP addresses, as inet_ntop writes them.
class FailedAddresses {
public:
    void add(const std::string &address);
    void remove(const std::string &address) { failed_.erase(address); }
    void remove_older_than(Time time);
    bool has(const std::string &address) const { return failed_.count(address) != 0; }
    // The first that has not failed, or else the one that failed longest ago. There must be one.
    std::string best_of(const std::vector<std::string> &addresses) const;

private:
    struct Entry {
        uint64_t number; // rises with each failure
        Time at;
    };

    std::map<std::string, Entry> failed_;
    uint64_t count_ = 0;
};

} // namespace cloudlicenses::core
