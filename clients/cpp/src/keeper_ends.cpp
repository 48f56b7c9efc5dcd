// How the Keeper's leases end: by a return, a loss, or with their client.
#include <algorithm>

#include "keeper.hpp"

namespace cloudlicenses::core {

void Keeper::give_back(const LeasePtr &lease, Done done) {
    if (done) {
        lease->returners.push_back(std::move(done));
    }
    if (lease->state == Lease::State::ended || lease->grant.borrowed) {
        hush(*lease);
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
    const bool has_lapsed = cause.kind == CLOUDLICENSES_KIND_LAPSED;
    // If only the answers to its heartbeats were lost, a lapsed lease is still worth returning.
    lease->state = has_lapsed && !lease->renewal ? Lease::State::leaving : Lease::State::ended;
    lease->loss = cause;
    if (has_lapsed) {
        lapsed_.insert(lease->grant.lease_id);
    }
    const bool not_regained =
        lease->renewal && cause.refused() && !cause.is(CLOUDLICENSES_LEASE_RELEASED);
    if ((has_lapsed || not_regained) && !is_held(lease->grant.lease_id)) {
        notes_.lost().add(lease->kind, lease->grant.lease_id);
    }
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
    for (const auto &entry : std::map(waits_)) {
        entry.second->stop(is_closed());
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
