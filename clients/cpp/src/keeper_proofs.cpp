// What the Keeper's leases rest on: tokens under the root key, or the file of a borrowed seat.
#include <algorithm>

#include "keeper.hpp"

namespace cloudlicenses::core {
namespace {

// How long a checkout that has failed waits for the return of its grant.
constexpr Duration rejection_limit = 2s;
constexpr Duration look_pause = 1s;
// A seat's file that cannot be read, as under a scanner's lock, is like a server that is away.
constexpr Duration longest_blindness = 1min;

// How long a proof counts if no look succeeds.
Duration term_of(const Proof &proof) {
    return std::min(longest_blindness, proof.claims.expires_at - proof.latest);
}

// Takes all attributes from a reply, or from its token's claims.
template <class Source> void take_attributes(Grant &grant, const Source &source) {
    grant.attributes = source.attributes;
    for (size_t i = 0; i < grant.with.size(); ++i) {
        grant.with[i].attributes = i < source.with.size() ? source.with[i].attributes : Attributes();
    }
}

// Throws unless all tokens of a lease are of one tenant. Others number their leases alike.
void bind_tenant(Lease &lease, const TokenClaims &claims) {
    const auto issuer = Origin::parse(claims.issuer);
    const std::string tenant = issuer ? issuer->host : claims.issuer;
    if (lease.tenant.value_or(tenant) != tenant) {
        throw bad_token("it is of another tenant than the lease");
    }
    lease.tenant = tenant;
}

} // namespace

// Why a grant does not count; nothing if it does. Under a root key, it gets its token's attributes.
std::optional<Failure> Keeper::doubt_grant(Lease &lease, Grant &grant) try {
    if (root_) {
        const TokenClaims claims = root_.verify_grant(grant, lease.request, lease.key, lease.nonce);
        bind_tenant(lease, claims);
        lease.booted_at = claims.issued_at - timers_.now();
        take_attributes(grant, claims);
    }
    return std::nullopt;
} catch (const Failure &failure) {
    return failure;
}

// A heartbeat that counts updates the lease's attributes.
std::optional<Failure> Keeper::doubt_beat(Lease &lease, const Grant &reply) try {
    if (!root_) {
        take_attributes(lease.grant, reply);
        return std::nullopt;
    }
    const TokenClaims claims = root_.verify_beat(reply, lease.grant, lease.nonce);
    bind_tenant(lease, claims);
    if (!claims.agent_until) {
        lease.booted_at = claims.issued_at - timers_.now();
    } else if (lease.booted_at + timers_.now() >= *claims.agent_until) {
        return bad_token("the certificate of the agent that has signed it has ended");
    }
    take_attributes(lease.grant, claims);
    return std::nullopt;
} catch (const Failure &failure) {
    return failure;
}

// A grant that does not count may still hold seats.
void Keeper::reject(const Grant &grant, std::function<void()> then) {
    if (is_held(grant.lease_id)) { // by a checkout that did count
        then();
        return;
    }
    Call call;
    call.op = Op::give_back;
    call.members = lease_members(grant.lease_id, "crashed");
    call.deadline = timers_.now() + rejection_limit;
    call.done = [then = std::move(then)](const Outcome & /*outcome*/) { then(); };
    caller_.start(std::move(call));
}

LeasePtr Keeper::use_borrowed(const Checkout &request, const Proof &proof, Look look) {
    checkout_members(request); // a mistake is one with or without a borrowed seat
    const TokenClaims &seat = proof.claims;
    int left = seat.count;
    for (const LeasePtr &other : held_of(seat.lease_id)) {
        left -= other->grant.count;
    }
    const int count = std::max(request.count, 1);
    if (request.count < 0 || count > left) {
        return nullptr;
    }
    auto lease = std::make_shared<Lease>();
    lease->state = Lease::State::held;
    Grant &grant = lease->grant;
    grant.lease_id = seat.lease_id;
    grant.license_id = seat.license_id;
    grant.product_id = seat.product_id;
    grant.user = seat.user;
    grant.type = "commit";
    grant.token = proof.token;
    grant.count = count;
    grant.attributes = seat.attributes;
    grant.issued_at = seat.issued_at;
    grant.expires_at = seat.expires_at;
    grant.end = proof.end;
    grant.borrowed = true;
    auto &served = borrowed_[seat.lease_id];
    const auto freed = [](const std::weak_ptr<Lease> &other) { return other.expired(); };
    served.erase(std::remove_if(served.begin(), served.end(), freed), served.end());
    served.push_back(lease);
    leases_.insert(lease);
    plan_look(lease, std::move(look), timers_.now(), timers_.now() + term_of(proof));
    return lease;
}

// Its heartbeat is a look at the seat's file.
void Keeper::plan_look(const LeasePtr &lease, Look look, Time proved_at, Time until) {
    auto again = [this, lease, look = std::move(look), proved_at, until]() mutable {
        try {
            const Proof proof = look(timers_.now() - proved_at);
            lease->grant.token = proof.token;
            lease->grant.attributes = proof.claims.attributes;
            lease->grant.expires_at = proof.claims.expires_at;
            lease->grant.end = proof.end;
            until = timers_.now() + term_of(proof);
        } catch (const Failure &failure) {
            if (!failure.unreadable || timers_.now() >= until) {
                lose(lease, failure);
                return;
            }
        }
        plan_look(lease, look, proved_at, until);
    };
    lease->timer = timers_.at(timers_.now() + look_pause, std::move(again));
}

// The leases that this borrowed seat serves now, oldest first.
std::vector<LeasePtr> Keeper::held_of(const std::string &seat_id) const {
    std::vector<LeasePtr> held;
    if (const auto served = borrowed_.find(seat_id); served != borrowed_.end()) {
        for (const auto &entry : served->second) {
            if (LeasePtr lease = entry.lock(); lease && lease->state == Lease::State::held) {
                held.push_back(std::move(lease));
            }
        }
    }
    return held;
}

bool Keeper::leave_borrowed(const std::string &lease_id) {
    if (const auto held = held_of(lease_id); !held.empty()) {
        give_back(held.front(), nullptr);
    }
    return borrowed_.count(lease_id) != 0;
}

} // namespace cloudlicenses::core
