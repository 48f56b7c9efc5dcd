#pragma once

#include <map>
#include <memory>
#include <vector>

#include "caller.hpp"

namespace cloudlicenses::core {

// Sets libcurl up. It is never torn down again, as the host may be using it too.
void start_curl();

// Sends any number of requests at once. All but `wake` is for one thread.
class Transport {
public:
    explicit Transport(const Settings &settings);
    Transport(const Transport &) = delete;
    Transport &operator=(const Transport &) = delete;
    ~Transport();

    // Starts requests, and returns those that have ended. Waits for one, but no longer than `limit`.
    std::vector<Response> exchange(std::vector<Attempt> attempts, Duration limit);
    // Ends the wait of `exchange`, or the next one.
    void wake();

    struct Transfer;

private:
    void begin(Attempt attempt);
    void configure(Transfer &transfer) const;
    void notice_sleep();
    std::vector<Response> collect();

    const Settings &settings_;
    void *multi_;
    Duration asleep_{0};                                    // in all, since the machine started
    Duration woke_at_{0};                                   // by the clock that stops meanwhile
    std::map<void *, std::unique_ptr<Transfer>> transfers_; // by libcurl's handles
};

} // namespace cloudlicenses::core
