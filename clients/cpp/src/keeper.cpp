#include "keeper.hpp"

#include <algorithm>

#include "crypto.hpp"
#include "text.hpp"

namespace cloudlicenses::core {
namespace {

// A longer gap between two looks at a clock is taken for sleep.
constexpr Duration longest_gap = Keeper::longest_rest + 1s;
// For a heartbeat that has had no chance yet, and for the network to come up after sleep.
constexpr Duration last_chance = 5s;
// After a heartbeat that failed for a cause that time may not mend, such as a key's restrictions.
constexpr Duration longest_beat_pause = 15s;
// Heartbeats are sent at so many moments of an interval, so that those of many leases go together.
constexpr int beat_moments = 64;

Failure ended_before(const Grant &grant) {
    Failure failure(CLOUDLICENSES_KIND_REFUSED, "license server: ");
    failure.status = 410;
    failure.code =
        grant.reason == "expired" ? CLOUDLICENSES_LEASE_EXPIRED : CLOUDLICENSES_LEASE_RELEASED;
    failure.detail = "the lease of this idempotency key was " + grant.reason + " at " + grant.ended_at +
                     "; check out with a new key";
    failure.message += failure.detail + " (" + failure.code + ")";
    return failure;
}

} // namespace

Keeper::Keeper(const Settings &settings, Timers &timers, Caller &caller, Notes &notes,
               std::function<void(const LeasePtr &)> lost)
    : settings_(settings), timers_(timers), caller_(caller), notes_(notes), lost_(std::move(lost)),
      born_(timers.now()) {}

// A virtual machine that was paused may notice it only when its wall clock is set. As that can also
// be a mere correction, it causes a heartbeat but never counts against a lease.
void Keeper::advance(Time now, Duration wall_clock) {
    const bool slept = std::max(now - timers_.now(), wall_clock - wall_clock_) > longest_gap;
    timers_.set(now);
    wall_clock_ = wall_clock;
    if (!slept) {
        return;
    }
    for (const LeasePtr &lease : leases_) {
        if (lease->state == Lease::State::held) {
            hush(*lease);
            spare(*lease);
            plan(lease, 0ms);
        }
    }
}

LeasePtr Keeper::checkout(Checkout request, Done done) {
    if (request.product_id.empty()) {
        request.product_id = settings_.product_id;
    }
    if (request.product_id.empty()) {
        throw bad_config("neither the request nor the client has a product_id");
    }
    auto lease = std::make_shared<Lease>();
    lease->members = checkout_members(request);
    lease->with_token = request.token;

    Call call;
    call.members = lease->members;
    call.key = trimmed(request.idempotency_key); // as a header arrives; a batch would keep the space
    check_header("idempotency_key", call.key);
    call.key = call.key.empty() ? new_uuid() : call.key;
    lease->key = call.key;
    call.deadline = timers_.now() + settings_.timeout;
    call.done = [this, lease, asked_at = timers_.now(), done = std::move(done)](const Outcome &got) {
        if (got.failure) {
            done(got.failure);
            return;
        }
        lease->state = Lease::State::held;
        if (got.grant.ended_at.empty()) {
            adopt(lease, got, asked_at);
        } else {
            lease->grant = got.grant;
            lose(lease, ended_before(got.grant));
        }
        if (closed_) {
            give_back(lease, nullptr);
        }
        done(closed_ ? std::optional(bad_config("the client is closed")) : std::nullopt);
    };
    caller_.start(std::move(call));
    return lease;
}

void Keeper::adopt(const LeasePtr &lease, const Outcome &outcome, Time asked_at) {
    const Grant &grant = lease->grant = outcome.grant;
    leases_.insert(lease);
    by_id_.emplace(grant.lease_id, lease);
    lease->ids.push_back(grant.lease_id);
    notes_.add(grant.lease_id);
    if (lease->state != Lease::State::held) {
        return;
    }
    // The server started the TTL at some time after the request was sent. Of a replayed grant, that
    // request was an earlier one, whose age only a heartbeat can settle.
    lease->lapses_at = (grant.replayed ? asked_at : outcome.sent_at) + grant.ttl + settings_.grace;
    if (lease->lapses_at - timers_.now() < grant.interval) {
        spare(*lease);
    }
    if (grant.replayed) {
        plan(lease, 0ms);
    } else {
        plan_beat(lease, outcome.sent_at);
    }
}

void Keeper::plan(const LeasePtr &lease, Duration pause) {
    if (const Duration moment = lease->grant.interval / beat_moments; moment > 0ms) {
        pause -= (timers_.now() - born_ + pause) % moment;
    }
    const Time when = std::min(timers_.now() + pause, lease->lapses_at);
    lease->timer = timers_.at(when, [this, lease] { beat(lease); });
}

// A little early and at random, so that machines that started together drift apart.
void Keeper::plan_beat(const LeasePtr &lease, Time extended_at) {
    const Duration pause = scaled(lease->grant.interval, 1 - timers_.chance() / 5);
    lease->trouble.clear();
    plan(lease, std::max(0ms, extended_at + pause - timers_.now()));
}

void Keeper::plan_retry(const LeasePtr &lease, const Failure &failure) {
    lease->trouble = failure.message;
    // Half of the remaining time leaves room for more tries, ever closer together.
    const Duration left = lease->lapses_at - timers_.now();
    const Duration usual =
        jitter(std::min(lease->grant.interval / 2, longest_beat_pause), timers_.chance());
    const Duration pause = std::max({std::min(usual, left / 2), failure.retry_after, 100ms});
    lease->timer = timers_.at(timers_.now() + std::min(pause, left), [this, lease] { beat(lease); });
}

void Keeper::spare(Lease &lease) const {
    const Duration chance = std::min(last_chance, settings_.attempt_timeout);
    lease.lapses_at = std::max(lease.lapses_at, timers_.now() + chance);
}

// Stops whatever is planned or going on for a lease.
void Keeper::hush(Lease &lease) {
    timers_.cancel(lease.timer);
    if (const CallPtr call = std::exchange(lease.call, nullptr)) {
        if (lease.renewal) {
            lease.renewal->unknown = call->unknown || call->flying;
        }
        caller_.drop(call);
    }
}

void Keeper::send(const LeasePtr &lease, Op op, Time deadline) {
    Call call;
    call.op = op;
    call.deadline = deadline;
    if (op == Op::checkout) {
        call.members = lease->members;
        call.key = lease->key;
        call.unknown = lease->renewal->unknown;
    } else {
        const bool token = op == Op::heartbeat && lease->with_token;
        call.members = lease_members(lease->grant.lease_id, token ? "token" : nullptr);
    }
    call.done = [this, lease, op](const Outcome &outcome) {
        lease->call = nullptr;
        if (op == Op::checkout) {
            renewed(lease, outcome);
        } else if (op == Op::heartbeat) {
            beaten(lease, outcome);
        } else {
            returned(lease, outcome.failure);
        }
    };
    lease->call = caller_.start(std::move(call));
}

void Keeper::beat(const LeasePtr &lease) {
    if (timers_.now() >= lease->lapses_at) {
        lose(lease,
             {CLOUDLICENSES_KIND_LAPSED, "no heartbeat came through before the lease expired" +
                                             (lease->trouble.empty() ? "" : ": " + lease->trouble)});
        return;
    }
    const Time deadline = std::min(timers_.now() + settings_.timeout, lease->lapses_at);
    send(lease, lease->renewal ? Op::checkout : Op::heartbeat, deadline);
    // The lease lapses on time even if its request ends late.
    lease->timer = timers_.at(lease->lapses_at, [this, lease] {
        if (!lease->call->trouble.empty()) {
            lease->trouble = lease->call->trouble;
        }
        beat(lease);
    });
}

void Keeper::beaten(const LeasePtr &lease, const Outcome &outcome) {
    timers_.cancel(lease->timer);
    if (!outcome.failure) {
        lease->lapses_at = outcome.sent_at + lease->grant.ttl + settings_.grace;
        if (!outcome.grant.token.empty()) {
            lease->grant.token = outcome.grant.token;
        }
        plan_beat(lease, outcome.sent_at);
    } else if (!outcome.failure->gone()) {
        plan_retry(lease, *outcome.failure);
    } else if (settings_.grace == 0ms || outcome.failure->is(CLOUDLICENSES_LEASE_RELEASED)) {
        lose(lease, *outcome.failure);
    } else {
        notes_.remove(lease->grant.lease_id);
        begin_renewal(*lease, lease->grant.lease_id);
        spare(*lease);
        beat(lease);
    }
}

// The key follows from the last one, so checkouts that shared a lease share its replacement too.
void Keeper::begin_renewal(Lease &lease, const std::string &ended_id) const {
    lease.key = hex(sha256(lease.key + '\n' + ended_id));
    lease.renewal = {timers_.now(), false};
}

void Keeper::renewed(const LeasePtr &lease, const Outcome &outcome) {
    timers_.cancel(lease->timer);
    const bool held = lease->state == Lease::State::held;
    if (!outcome.failure && outcome.grant.ended_at.empty()) {
        const Time asked_at = lease->renewal->asked_at;
        lease->renewal.reset();
        adopt(lease, outcome, asked_at);
        if (!held) {
            leave(lease);
        }
        return;
    }
    const Failure failure = outcome.failure.value_or(ended_before(outcome.grant));
    lease->renewal->unknown = failure.unknown;
    if (!held) {
        returned(lease, failure.unknown ? std::optional(failure) : std::nullopt);
    } else if (!outcome.failure && failure.is(CLOUDLICENSES_LEASE_EXPIRED)) {
        // The seat was granted unnoticed and has expired as well, so this key is used up.
        begin_renewal(*lease, outcome.grant.lease_id);
        plan_retry(lease, failure);
    } else if (failure.refused() && !failure.retryable) {
        lose(lease, failure);
    } else {
        plan_retry(lease, failure);
    }
}

void Keeper::give_back(const LeasePtr &lease, Done done) {
    if (done) {
        lease->returners.push_back(std::move(done));
    }
    if (lease->state == Lease::State::ended) {
        returned(lease, std::nullopt);
        return;
    }
    const bool held = std::exchange(lease->state, Lease::State::leaving) == Lease::State::held;
    if (held && lease->call && lease->renewal) {
        // Its answer says whether there is a new seat to return.
        timers_.cancel(lease->timer);
        caller_.withdraw(CallPtr(lease->call));
    } else if (held || !lease->call) {
        hush(*lease);
        leave(lease);
    }
}

void Keeper::give_back(const std::string &lease_id, Done done) {
    std::vector<LeasePtr> own;
    for (auto [entry, end] = by_id_.equal_range(lease_id); entry != end; ++entry) {
        own.push_back(entry->second);
    }
    if (own.empty()) {
        own.push_back(std::make_shared<Lease>());
        own[0]->state = Lease::State::leaving;
        own[0]->grant.lease_id = lease_id;
    }
    for (const LeasePtr &lease : own) { // the last one sends the return
        give_back(lease, lease == own.back() ? std::exchange(done, nullptr) : nullptr);
    }
}

bool Keeper::is_held(const std::string &lease_id) const {
    const auto [first, end] = by_id_.equal_range(lease_id);
    return std::any_of(first, end,
                       [](const auto &entry) { return entry.second->state == Lease::State::held; });
}

void Keeper::leave(const LeasePtr &lease) {
    // Nothing is to be returned if the old seat is gone and there is no new one, or if another
    // checkout with the same key still uses it.
    if (lease->renewal ? !lease->renewal->unknown : is_held(lease->grant.lease_id)) {
        returned(lease, std::nullopt);
    } else {
        send(lease, lease->renewal ? Op::checkout : Op::give_back, timers_.now() + settings_.timeout);
    }
}

void Keeper::returned(const LeasePtr &lease, const std::optional<Failure> &failure) {
    if (!failure || failure->gone()) {
        lease->state = Lease::State::ended;
    }
    // After a final refusal, the next program would be refused as well.
    if (!failure || (failure->refused() && !failure->retryable)) {
        forget(lease);
    }
    for (const Done &done : std::exchange(lease->returners, {})) {
        done(failure);
    }
}

void Keeper::lose(const LeasePtr &lease, const Failure &cause) {
    hush(*lease);
    // If only the answers to its heartbeats were lost, a lapsed lease is still worth returning.
    const bool may_live = cause.kind == CLOUDLICENSES_KIND_LAPSED && !lease->renewal;
    lease->state = may_live ? Lease::State::leaving : Lease::State::ended;
    lease->loss = cause;
    forget(lease);
    lost_(lease);
}

void Keeper::forget(const LeasePtr &lease) {
    for (const std::string &id : std::exchange(lease->ids, {})) {
        for (auto [entry, end] = by_id_.equal_range(id); entry != end;) {
            entry = entry->second == lease ? by_id_.erase(entry) : std::next(entry);
        }
        if (by_id_.count(id) == 0) {
            notes_.remove(id);
        }
    }
    leases_.erase(lease);
}

void Keeper::close() {
    closed_ = true;
    for (const LeasePtr &lease : std::set(leases_)) {
        give_back(lease, nullptr);
    }
    caller_.withdraw_all(Op::checkout);
    caller_.withdraw_all(Op::keys);
}

void Keeper::fail(const Failure &cause) {
    for (const LeasePtr &lease : std::set(leases_)) {
        if (lease->state == Lease::State::held) {
            lose(lease, cause);
        }
    }
}

} // namespace cloudlicenses::core
