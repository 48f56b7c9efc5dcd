#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "route.hpp"
#include "settings.hpp"
#include "wire.hpp"

namespace cloudlicenses::core {

// One operation of the API, which is sent as often as needed.
struct Call {
    Op op = Op::checkout;
    std::string members;   // of its body
    std::string key;       // a checkout's Idempotency-Key
    std::string ticket_id; // of the queue that it leaves
    Duration hold{0};      // how long the server may keep a waiting checkout unanswered
    Time deadline{0};
    bool unknown = false;  // an attempt may have had an effect that we were not told of
    bool persists = false; // through every 429 and 5xx, whatever its body says
    bool repeated = false; // by its owner, who also decides what a long Retry-After may cost
    std::function<void(const Outcome &)> done;

    // The rest is the Caller's.
    int attempts = 0;
    bool alone = false;    // a batch is of no use to it
    bool flying = false;   // an attempt is on its way
    bool unwanted = false; // it goes on only to learn an unknown outcome
    bool ended = false;
    Duration pause = 50ms; // doubles; a new leader is usually elected within a second
    std::string trouble;   // of the last attempt
    Time not_before{0};    // by the last attempt's Retry-After
    Timers::Id expiry, retry;
};
using CallPtr = std::shared_ptr<Call>;

// One HTTP request. Without a body it is a GET, or a DELETE.
struct Attempt {
    uint64_t id = 0;
    Origin to;
    std::string path, body, key, api_key;
    bool deletes = false;
    Duration limit{0};
};

// Turns calls into requests until each has a definite answer or its deadline has come. It does no
// network I/O and takes no locks.
//
// A call that finds no request on its way goes at once and by itself. Those that come meanwhile
// wait, and are the next request: a batch. A checkout that waits in the queue is outside of all that.
class Caller {
public:
    Caller(const Settings &settings, Timers &timers);

    // The call's `done` is called once, and not before this function returns.
    CallPtr start(Call call);
    // Ends a call without calling its `done`.
    void drop(const CallPtr &call);
    // Ends a call unless that would leave its outcome unknown.
    void withdraw(const CallPtr &call);
    void withdraw_all(Op op);
    // Ends all calls as unfinished.
    void abort();
    bool idle() const { return open_.empty(); }

    // The requests to send now. Each must be answered.
    std::vector<Attempt> depart();
    void arrive(const Response &response);

private:
    struct Trip {
        Target to;
        std::vector<CallPtr> calls;
        Time sent_at{0};
        std::string api_key;
    };
    // What a failed attempt means for a call.
    struct Verdict {
        Failure failure; // a refusal, or only a message
        bool unknown = false;
        bool final = false;
        bool at_once = false;
    };

    void enqueue(const CallPtr &call);
    bool has_room() const;
    std::vector<CallPtr> gather();
    Attempt launch(std::vector<CallPtr> calls);
    bool settle(const Trip &trip, const Response &response, double chance);
    Verdict judge(const Target &to, const Response &response);
    bool has_newer_key(const Trip &trip);
    void go_on(const CallPtr &call, Verdict verdict, double chance);
    void give_up(const CallPtr &call, const std::string &cause, int proxy_refusal = 0);
    void finish(const CallPtr &call, const Outcome &outcome);

    const Settings &settings_;
    Timers &timers_;
    Router router_;
    bool gathering_;
    std::string api_key_;
    std::set<CallPtr> open_;
    std::deque<CallPtr> together_, apart_, waiting_; // ready for an attempt
    std::map<uint64_t, Trip> trips_;
    size_t waiting_trips_ = 0;
    uint64_t last_trip_ = 0;
    uint64_t awaited_trip_ = 0; // the one behind which calls gather; 0: none
    Timers::Id patience_;
};

} // namespace cloudlicenses::core
