#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "borrower.hpp"
#include "caller.hpp"
#include "notes.hpp"
#include "root.hpp"
#include "wait.hpp"

namespace cloudlicenses::core {

// Is told the end of an operation: its failure, or nothing.
using Done = std::function<void(const std::optional<Failure> &)>;

struct Lease {
    enum class State {
        held,
        leaving, // heartbeats have stopped, but the server may still count the seats
        ended,
    };

    State state = State::ended;
    Grant grant;
    std::optional<Failure> loss;
    std::optional<Failure> refusal; // the first since it was confirmed
    std::string borrowed_skipped;
    bool crashed = false; // is how it is returned, so that its use goes on

    // The rest is the Keeper's.
    Checkout request; // as it is made again after an expiry
    std::string kind; // as it was asked for, whichever product was granted
    std::string key;  // of its latest checkout
    bool idle = false;
    bool idle_unsent = false;          // no heartbeat has been started since it changed
    std::vector<std::string> ids;      // all that it has had
    Time confirmed_at{0};              // when its last successful call was sent
    Duration asleep{0};                // since then
    bool refused = false;              // by the server since then, which ends the grace period
    std::optional<std::string> tenant; // the issuer's host in its first verified token
    std::string trouble;               // with the last heartbeat
    std::string nonce;                 // of its latest call
    // Since 1970, by the latest verified token. It tells the server's time without this machine's
    // clock.
    Duration booted_at{0};
    Timers::Id timer;
    CallPtr call; // there is one at a time
    std::vector<Done> returners;

    // The checkout that replaces an expired lease, from that news to a definite answer.
    struct Renewal {
        bool regains; // otherwise it may buy overage
        bool unknown;
    };
    std::optional<Renewal> renewal;
};
using LeasePtr = std::shared_ptr<Lease>;

// Takes, keeps and returns a client's leases. It does no network I/O and takes no locks.
class Keeper {
public:
    Keeper(const Settings &settings, Timers &timers, Caller &caller, Notes &notes,
           std::function<void(const LeasePtr &)> lost);

    // Moves the time on, and notices if the machine has been asleep. While it is busy, this must
    // be called at least every `longest_rest`.
    void advance(Time now, Duration wall_clock);
    static constexpr Duration longest_rest = 500ms;
    bool is_busy() const { return !leases_.empty() || !waits_.empty() || !caller_.idle(); }

    // The lease is of use once `done` was told of a success.
    LeasePtr checkout(Checkout request, Done done, Wait::Told told = nullptr);
    // Proves a borrowed seat again, some time after the first proof, or throws.
    using Look = std::function<Proof(Duration since)>;
    // A lease of a borrowed seat; null if this client's other leases leave too few of its seats.
    LeasePtr use_borrowed(const Checkout &request, const Proof &proof, Look look);
    // Ends the oldest lease of this borrowed seat, which stays borrowed. False if the seat has never
    // served this client.
    bool leave_borrowed(const std::string &lease_id);
    // Ends a checkout's wait with a failure, unless it is over.
    void stop_waiting(const LeasePtr &lease, const Failure &cause);
    void set_idle(const LeasePtr &lease, bool idle);
    void give_back(const LeasePtr &lease, Done done);
    void give_back(const std::string &lease_id, Done done);
    // From now on, all leases are returned as crashed.
    void set_crashed() { crashed_ = true; }
    // Returns all leases, and those that are still being granted.
    void close();
    // Loses all leases.
    void fail(const Failure &cause);

private:
    std::optional<Failure> doubt_grant(Lease &lease, Grant &grant);
    std::optional<Failure> doubt_beat(Lease &lease, const Grant &reply);
    void reject(const Grant &grant, std::function<void()> then);
    std::vector<LeasePtr> held_of(const std::string &seat_id) const;
    void plan_look(const LeasePtr &lease, Look look, Time proved_at, Time until);
    void take(const LeasePtr &lease, const Outcome &outcome);
    void adopt(const LeasePtr &lease, const Outcome &outcome);
    void plan(const LeasePtr &lease, Duration pause);
    void plan_beat(const LeasePtr &lease, Time extended_at);
    void plan_retry(const LeasePtr &lease, const Failure &failure);
    void confirm(Lease &lease, Time sent_at) const;
    void count_sleep(Lease &lease) const;
    Time lapses_at(const Lease &lease) const;
    void hush(Lease &lease);
    void send(const LeasePtr &lease, Op op, Time deadline);
    void beat(const LeasePtr &lease);
    void beaten(const LeasePtr &lease, const Outcome &outcome);
    void renewed(const LeasePtr &lease, Outcome outcome);
    bool is_held(const std::string &lease_id) const;
    void leave(const LeasePtr &lease);
    void returned(const LeasePtr &lease, const std::optional<Failure> &failure);
    void lose(const LeasePtr &lease, const Failure &cause);
    void forget(const LeasePtr &lease);

    const Settings &settings_;
    Timers &timers_;
    Caller &caller_;
    Notes &notes_;
    Root root_{settings_};
    std::function<void(const LeasePtr &)> lost_;
    Time born_;
    Duration wall_clock_{0};
    struct Sleep {
        Time ended_at{0};
        Duration length{0};
        Duration missed{0}; // by the timers' clock, as in a virtual machine that was paused
    } last_sleep_;
    bool closed_ = false;
    bool crashed_ = false;
    std::set<LeasePtr> leases_;
    std::map<LeasePtr, std::shared_ptr<Wait>> waits_;
    std::multimap<std::string, LeasePtr> by_id_; // a repeated idempotency key gives one ID twice
    std::set<std::string> lapsed_; // IDs whose use goes on, so that they are returned as crashed
    // By the ID of their borrowed seat. An ID stays when its leases are gone.
    std::map<std::string, std::vector<std::weak_ptr<Lease>>> borrowed_;
};

} // namespace cloudlicenses::core
