#include "keeper.hpp"

#include <algorithm>

#include "crypto.hpp"
#include "text.hpp"

namespace cloudlicenses::core {
namespace {

// A longer gap between two looks at a clock is taken for sleep.
constexpr Duration longest_gap = 3s;
// For the network to come up after sleep.
constexpr Duration waking = 2min;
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

std::string beat_members(const Lease &lease) {
    return lease_members(lease.grant.lease_id, lease.request.token ? "token" : nullptr) +
           (lease.idle ? ",\"idle\":true" : "") + nonce_member(lease.nonce);
}

// The key follows from the last one, so checkouts that shared a lease share its replacement too.
void begin_renewal(Lease &lease, bool regains) {
    lease.key = "replaces:" + lease.grant.lease_id + ':' +
                std::to_string(lease.request.asked_ttl_seconds()) + ':' + hex(sha256(lease.key));
    lease.renewal = Lease::Renewal{regains, false};
}

} // namespace

Keeper::Keeper(const Settings &settings, Timers &timers, Caller &caller, Notes &notes,
               std::function<void(const LeasePtr &)> lost)
    : settings_(settings), timers_(timers), caller_(caller), notes_(notes), lost_(std::move(lost)),
      born_(timers.now()) {}

void Keeper::advance(Time now, Duration wall_clock) {
    const Duration passed = now - timers_.now();
    const Duration gap = std::max(passed, wall_clock - wall_clock_);
    timers_.set(now);
    wall_clock_ = wall_clock;
    if (gap <= longest_gap) {
        return;
    }
    last_sleep_ = {now, gap - 1s, gap - passed};
    for (const LeasePtr &lease : leases_) {
        if (lease->state == Lease::State::held && !lease->grant.borrowed) {
            hush(*lease);
            count_sleep(*lease);
            plan(lease, 0ms);
        }
    }
}

LeasePtr Keeper::checkout(Checkout request, Done done, Wait::Told told) {
    request = completed(std::move(request), settings_);
    auto lease = std::make_shared<Lease>();
    lease->key = request.idempotency_key.empty() ? new_uuid() : request.idempotency_key;
    lease->nonce = root_.nonce();
    lease->request = request;
    lease->kind = kind_of(request);
    Call call;
    call.members = checkout_members(request) + nonce_member(lease->nonce);
    call.key = lease->key;
    check_header("idempotency_key", call.key);

    const auto ended = [this, lease, done = std::move(done)](Outcome got) {
        waits_.erase(lease);
        if (got.failure) {
            done(got.failure);
            return;
        }
        if (root_ && !got.grant.ended_at.empty()) { // it has no token
            done(ended_before(got.grant));
            return;
        }
        if (const auto doubt = doubt_grant(*lease, got.grant)) {
            reject(got.grant, [done, doubt] { done(doubt); });
            return;
        }
        take(lease, got);
        if (closed_) {
            lease->crashed = true;
            give_back(lease, nullptr);
        }
        done(closed_ ? std::optional(is_closed()) : std::nullopt);
    };
    if (request.wait == 0ms) {
        call.deadline = timers_.now() + settings_.timeout;
        call.done = ended;
        caller_.start(std::move(call));
        return lease;
    }
    const auto too_late = [this, lease](const Outcome &got) {
        take(lease, got);
        lease->crashed = true;
        give_back(lease, nullptr);
    };
    const auto wait = std::make_shared<Wait>(settings_, timers_, caller_, std::move(call),
                                             Wait::Listener{std::move(told), ended, too_late});
    waits_[lease] = wait;
    wait->start(request.wait);
    return lease;
}

void Keeper::stop_waiting(const LeasePtr &lease, const Failure &cause) {
    if (const auto found = waits_.find(lease); found != waits_.end()) {
        found->second->stop(cause);
    }
}

void Keeper::take(const LeasePtr &lease, const Outcome &outcome) {
    // The application goes on with the product that it got, and pays no more than it agreed to.
    Checkout &again = lease->request;
    again.product_id = again.fallbacks.empty() ? again.product_id : outcome.grant.product_id;
    again.allow_overage = again.allow_overage.value_or(again.wait == 0ms);
    again.fallbacks.clear();
    again.wait = 0ms;
    lease->state = Lease::State::held;
    if (outcome.grant.ended_at.empty()) {
        adopt(lease, outcome);
    } else {
        lease->grant = outcome.grant;
        lose(lease, ended_before(outcome.grant));
    }
}

void Keeper::adopt(const LeasePtr &lease, const Outcome &outcome) {
    const Grant &grant = lease->grant = outcome.grant;
    leases_.insert(lease);
    by_id_.emplace(grant.lease_id, lease);
    notes_.add(grant.lease_id, lease->kind);
    // An expired lease has stayed until now, so that a restart could continue it.
    if (!lease->ids.empty() && lease->ids.back() != grant.lease_id) {
        notes_.remove(lease->ids.back());
    }
    lease->ids.push_back(grant.lease_id);
    if (lease->state != Lease::State::held) {
        return;
    }
    confirm(*lease, outcome.sent_at);
    // Only a heartbeat can settle the age of a replayed grant.
    if (grant.replayed || lease->idle || lease->asleep > 0ms) {
        plan(lease, 0ms);
    } else {
        plan_beat(lease, outcome.sent_at);
    }
}

void Keeper::plan(const LeasePtr &lease, Duration pause) {
    if (const Duration moment = lease->grant.interval / beat_moments; moment > 0ms) {
        pause -= (timers_.now() - born_ + pause) % moment;
    }
    const Time when = std::min(timers_.now() + pause, lapses_at(*lease));
    lease->timer = timers_.at(when, [this, lease] { beat(lease); });
}

// A little early and at random, so that machines that started together drift apart.
void Keeper::plan_beat(const LeasePtr &lease, Time extended_at) {
    const Duration pause = scaled(lease->grant.interval, 1 - timers_.chance() / 5);
    lease->trouble.clear();
    plan(lease, lease->idle_unsent ? 0ms : std::max(0ms, extended_at + pause - timers_.now()));
}

void Keeper::plan_retry(const LeasePtr &lease, const Failure &failure) {
    lease->trouble = failure.message;
    const bool doubtful = failure.kind == CLOUDLICENSES_KIND_TOKEN || failure.refuses_login();
    lease->refused |= failure.is_final_refusal() && !failure.gone();
    if (!lease->refusal && (lease->refused || doubtful)) {
        lease->refusal = failure;
    }
    if (failure.refuses_login() || failure.is(CLOUDLICENSES_LICENSE_NOT_ACTIVE)) {
        plan(lease, std::max(lease->grant.interval / (failure.refuses_login() ? 1 : 4), 100ms));
        return;
    }
    // Half of the remaining time leaves room for more tries, ever closer together.
    const Duration left = lapses_at(*lease) - timers_.now();
    const Duration usual =
        jitter(std::min(lease->grant.interval / 2, longest_beat_pause), timers_.chance());
    const Duration pause = std::max(std::min(std::max(usual, failure.retry_after), left / 2), 100ms);
    lease->timer = timers_.at(timers_.now() + std::min(pause, left), [this, lease] { beat(lease); });
}

void Keeper::confirm(Lease &lease, Time sent_at) const {
    lease.confirmed_at = sent_at;
    lease.asleep = 0ms;
    lease.refusal.reset();
    lease.refused = false;
    if (sent_at < last_sleep_.ended_at) {
        count_sleep(lease);
    }
}

void Keeper::count_sleep(Lease &lease) const {
    lease.confirmed_at -= last_sleep_.missed;
    lease.asleep += last_sleep_.length;
}

// See "Sleep" in docs/reference/lease-life.md.
Time Keeper::lapses_at(const Lease &lease) const {
    const Time deadline =
        lease.confirmed_at + lease.grant.ttl + (lease.refused ? 0ms : settings_.grace);
    return std::min(deadline + lease.asleep, std::max(deadline, last_sleep_.ended_at + waking));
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
    call.repeated = op != Op::give_back;
    lease->nonce = root_.nonce();
    if (op == Op::checkout) {
        call.members = checkout_members(lease->request) +
                       (lease->renewal->regains ? ",\"regain\":true" : "") + nonce_member(lease->nonce);
        call.key = lease->key;
        call.persists = true;
        call.unknown = lease->renewal->unknown;
    } else if (op == Op::heartbeat) {
        call.members = beat_members(*lease);
        lease->idle_unsent = false;
    } else {
        const bool crashed = lease->crashed || crashed_ || lapsed_.count(lease->grant.lease_id) != 0;
        call.members = lease_members(lease->grant.lease_id, crashed ? "crashed" : nullptr);
    }
    call.done = [this, lease, op, asked_at = timers_.now()](Outcome outcome) {
        lease->call = nullptr;
        if (op == Op::checkout) {
            outcome.sent_at = asked_at; // its attempts share a nonce
            renewed(lease, outcome);
        } else if (op == Op::heartbeat) {
            beaten(lease, outcome);
        } else {
            returned(lease, outcome.failure);
        }
    };
    lease->call = caller_.start(std::move(call));
}

void Keeper::set_idle(const LeasePtr &lease, bool idle) {
    if (std::exchange(lease->idle, idle) == idle || lease->state != Lease::State::held ||
        lease->renewal || lease->grant.borrowed) {
        return;
    }
    lease->idle_unsent = true;
    if (lease->call) { // a second heartbeat could overtake it, so that one follows its answer
        lease->call->members = beat_members(*lease);
    } else {
        timers_.cancel(lease->timer);
        plan(lease, 0ms);
    }
}

void Keeper::beat(const LeasePtr &lease) {
    if (timers_.now() >= lapses_at(*lease)) {
        // The last try may have had no time.
        const std::string &cause = lease->refusal ? lease->refusal->message : lease->trouble;
        lose(lease, {CLOUDLICENSES_KIND_LAPSED, "no heartbeat came through before the lease expired" +
                                                    (cause.empty() ? "" : ": " + cause)});
        return;
    }
    const Time deadline = std::min(timers_.now() + settings_.timeout, lapses_at(*lease));
    send(lease, lease->renewal ? Op::checkout : Op::heartbeat, deadline);
    // The lease lapses on time even if its request ends late.
    lease->timer = timers_.at(lapses_at(*lease), [this, lease] {
        if (!lease->call->trouble.empty()) {
            lease->trouble = lease->call->trouble;
        }
        beat(lease);
    });
}

void Keeper::beaten(const LeasePtr &lease, const Outcome &outcome) {
    timers_.cancel(lease->timer);
    const auto failure = outcome.failure ? outcome.failure : doubt_beat(*lease, outcome.grant);
    if (!failure) {
        confirm(*lease, outcome.sent_at);
        lease->grant.expires_at = outcome.grant.expires_at;
        lease->grant.end = outcome.grant.end;
        if (!outcome.grant.token.empty()) {
            lease->grant.token = outcome.grant.token;
        }
        plan_beat(lease, outcome.sent_at);
    } else if (!failure->gone()) {
        plan_retry(lease, *failure);
    } else if (failure->is(CLOUDLICENSES_LEASE_RELEASED)) {
        lose(lease, *failure);
    } else {
        begin_renewal(*lease, true);
        beat(lease);
    }
}

void Keeper::renewed(const LeasePtr &lease, Outcome outcome) {
    timers_.cancel(lease->timer);
    const bool held = lease->state == Lease::State::held;
    if (!outcome.failure && outcome.grant.ended_at.empty()) {
        if (!held) { // it is only to be returned, so nothing vouches for these
            outcome.grant.attributes.clear();
            outcome.grant.with.clear();
        } else if (const auto doubt = doubt_grant(*lease, outcome.grant)) {
            lose(lease, *doubt);
            reject(outcome.grant, [] {});
            return;
        }
        lease->renewal.reset();
        adopt(lease, outcome);
        if (!held) {
            leave(lease);
        }
        return;
    }
    const Failure failure = outcome.failure.value_or(ended_before(outcome.grant));
    lease->renewal->unknown = failure.unknown;
    const bool may_buy =
        lease->renewal->regains && settings_.grace > 0ms && lease->request.allow_overage == true;
    if (!held) {
        returned(lease, failure.unknown ? std::optional(failure) : std::nullopt);
    } else if (!outcome.failure && failure.is(CLOUDLICENSES_LEASE_EXPIRED)) {
        // The seat was granted unnoticed and has expired as well, so this key is used up. Nobody
        // has signed that seat's ID, so the next key does not name it.
        begin_renewal(*lease, true);
        plan_retry(lease, failure);
    } else if (may_buy && failure.is(CLOUDLICENSES_OVERAGE_DECLINED)) {
        begin_renewal(*lease, false);
        beat(lease);
    } else if (failure.is_final_refusal()) {
        lose(lease, failure);
    } else {
        plan_retry(lease, failure);
    }
}

} // namespace cloudlicenses::core
