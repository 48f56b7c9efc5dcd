#include "borrower.hpp"

#include <algorithm>

#include "crypto.hpp"
#include "text.hpp"
#include "verifier.hpp"

namespace cloudlicenses::core {
namespace {

// Clocks are corrected, and some are set to the wrong side of summer time.
constexpr Duration longest_setback = 1h;

Failure not_borrowed(const SeatFile &file, const std::string &cause = "") {
    return {CLOUDLICENSES_KIND_NOT_BORROWED, "no seat of " + excerpt(file.product_id()) +
                                                 " is borrowed" + (cause.empty() ? "" : ": " + cause)};
}

// Whether the server has judged the checkout itself, and not the key, the machine or its own load.
bool denies_seat(const Failure &failure) {
    const bool barred =
        (failure.status == 401 || failure.status == 403) && !failure.is(CLOUDLICENSES_SEAT_NOT_ALLOWED);
    return !failure.code.empty() && !failure.retryable && !barred;
}

// A lease that the server does not know may be that of another API key.
bool has_ended(const Failure &failure) {
    return failure.gone() && !failure.is(CLOUDLICENSES_LEASE_NOT_FOUND);
}

} // namespace

Outcome Borrower::send(Op op, const std::string &members, const std::string &key) const {
    Call call;
    call.op = op;
    call.members = members;
    call.key = key;
    return perform_(std::move(call));
}

Proof Borrower::borrow(Checkout request, int64_t seconds) const {
    if (request.wait != 0ms || !request.fallbacks.empty()) {
        throw bad_config("a request to borrow can neither wait nor have fallbacks");
    }
    request.product_id = product_of(request.product_id, settings_);
    request.ttl_seconds = 0;
    const std::string term = borrow_members(seconds);
    const std::string members = checkout_members(request) + term;
    const SeatFile file(settings_, request.product_id);
    const SeatFile::Lock lock(file, settings_.timeout);
    const auto found = file.read(wall_clock_());
    try {
        if (found && !found->record.token.empty() &&
            found->record.fingerprint == settings_.fingerprint) {
            return prolong(file, found->record.lease_id, term);
        }
        if (found) {
            settle(file, found->record);
        }
    } catch (const Failure &failure) {
        if (!failure.gone() || proves(request.product_id)) {
            throw;
        }
    }
    return borrow_anew(file, members);
}

Proof Borrower::borrow_anew(const SeatFile &file, const std::string &members) const {
    SeatRecord asking;
    asking.request = members;
    asking.idempotency_key = new_uuid();
    file.write(asking, wall_clock_());
    Grant grant;
    try {
        grant = send(Op::checkout, members, asking.idempotency_key).grant;
    } catch (const Failure &failure) {
        if (!failure.unknown) {
            file.remove();
        }
        throw;
    }
    try {
        return save(file, grant);
    } catch (const Failure &) { // a seat that cannot be proved is of no use here
        try {
            surrender(file, grant.lease_id);
        } catch (const Failure &) { // the file still knows of it, and the first failure says more
        }
        throw;
    }
}

Proof Borrower::extend(const TokenClaims &seat, int64_t seconds) const {
    const std::string term = borrow_members(seconds);
    const SeatFile file(settings_, seat.product_id);
    const SeatFile::Lock lock(file, settings_.timeout);
    const auto found = file.read(wall_clock_());
    if (!found || found->record.lease_id != seat.lease_id || found->record.token.empty()) {
        throw not_borrowed(file, seat.lease_id + " has been given up");
    }
    return prolong(file, seat.lease_id, term);
}

Proof Borrower::prolong(const SeatFile &file, const std::string &lease_id,
                        const std::string &term) const {
    try {
        return save(file, send(Op::heartbeat, lease_members(lease_id) + term).grant);
    } catch (const Failure &failure) {
        if (has_ended(failure)) {
            file.remove();
        }
        throw;
    }
}

// The noted time starts anew, which mends the file of a clock that was once far ahead.
Proof Borrower::save(const SeatFile &file, const Grant &grant) const {
    const Keys keys = settings_.pinned.empty() ? send(Op::keys, "").keys : settings_.pinned;
    SeatRecord record;
    record.lease_id = grant.lease_id;
    record.fingerprint = settings_.fingerprint;
    record.token = grant.token;
    Proof proof = check(file, {record, 0ms}, keys);
    record.key_id = proof.claims.key_id;
    record.public_key = to_base64url(keys.at(record.key_id));
    file.write(record, proof.latest);
    return proof;
}

// Throws unless the token proves this seat, here and now.
Proof Borrower::check(const SeatFile &file, const SeatFile::Content &content, const Keys &keys) const {
    Verifier verifier(settings_.issuer, settings_.homes.front(), [&keys](Duration) { return keys; });
    const TokenClaims claims = verifier.authenticate(content.record.token, 0ms);
    const auto require = [](bool holds, int kind, const std::string &otherwise) {
        if (!holds) {
            throw Failure(kind, otherwise);
        }
    };
    require(claims.borrowed && claims.lease_id == content.record.lease_id, CLOUDLICENSES_KIND_TOKEN,
            "the lease token is not that of the borrowed seat");
    require(claims.product_id == file.product_id(), CLOUDLICENSES_KIND_TOKEN,
            "the lease token is for another product");
    require(claims.fingerprint == settings_.fingerprint, CLOUDLICENSES_KIND_TOKEN,
            "the lease token has the fingerprint of another installation");
    const Duration now = wall_clock_();
    const Duration latest = std::max({now, content.noted, claims.issued_at});
    require(latest - now <= longest_setback, CLOUDLICENSES_KIND_TOKEN_NOT_YET,
            "this machine's clock is " + std::to_string((latest - now) / 1min) + " minutes behind");
    // Without leeway: from then on, the server gives the seat to others.
    require(latest < claims.expires_at, CLOUDLICENSES_KIND_TOKEN_EXPIRED,
            "the lease token has expired");
    return {claims, latest};
}

Proof Borrower::prove(const std::string &product_id) const {
    const std::string product = product_of(product_id, settings_);
    if (settings_.lease_dir.empty()) { // so that an application may always look before it checks out
        throw Failure(CLOUDLICENSES_KIND_NOT_BORROWED, "no seat is borrowed: there is no lease_dir");
    }
    const SeatFile file(settings_, product);
    try {
        if (const auto found = file.read(wall_clock_())) {
            const SeatRecord &record = found->record;
            if (record.token.empty()) {
                throw Failure(CLOUDLICENSES_KIND_TOKEN, "its borrowing or its return is not finished");
            }
            return check(file, *found,
                         settings_.pinned.empty()
                             ? Keys{{record.key_id, checked_key(record.key_id, record.public_key)}}
                             : settings_.pinned);
        }
    } catch (const Failure &failure) {
        throw not_borrowed(file, failure.message);
    }
    throw not_borrowed(file);
}

bool Borrower::proves(const std::string &product_id) const try {
    prove(product_id);
    return true;
} catch (const Failure &) {
    return false;
}

Duration Borrower::remaining(const Proof &earlier, Duration since) const try {
    const Proof proof = prove(earlier.claims.product_id);
    if (proof.claims.lease_id != earlier.claims.lease_id) {
        return 0ms;
    }
    return std::max(0ms, proof.claims.expires_at - std::max(proof.latest, earlier.latest + since));
} catch (const Failure &) {
    return 0ms;
}

void Borrower::give_back(const std::string &product_id, const std::string &lease_id) const {
    const SeatFile file(settings_, product_of(product_id, settings_));
    const SeatFile::Lock lock(file, settings_.timeout);
    const auto found = file.read(wall_clock_());
    if (!found && lease_id.empty()) {
        throw not_borrowed(file);
    }
    if (found && (lease_id.empty() || lease_id == found->record.lease_id)) {
        settle(file, found->record);
    }
}

bool Borrower::give_back_if_borrowed(const std::string &lease_id) const {
    const auto product_id = SeatFile::product_with(settings_, lease_id);
    if (product_id) {
        give_back(*product_id, lease_id);
    }
    return product_id.has_value();
}

// Returns what a record is about. A checkout that was never answered is repeated, to learn its seat.
void Borrower::settle(const SeatFile &file, const SeatRecord &record) const {
    std::string lease_id = record.lease_id;
    if (lease_id.empty()) {
        try {
            check_header("the key of an unfinished borrowing", record.idempotency_key);
            lease_id = send(Op::checkout, record.request, record.idempotency_key).grant.lease_id;
        } catch (const Failure &failure) {
            if (!denies_seat(failure)) {
                throw;
            }
            file.remove();
            return;
        }
    }
    surrender(file, lease_id);
}

// The proof ends first, as the server may take the seat back without this program hearing of it.
void Borrower::surrender(const SeatFile &file, const std::string &lease_id) const {
    SeatRecord returning;
    returning.lease_id = lease_id;
    file.write(returning, wall_clock_());
    try {
        send(Op::give_back, lease_members(lease_id));
    } catch (const Failure &failure) {
        if (!has_ended(failure)) {
            throw;
        }
    }
    file.remove();
}

} // namespace cloudlicenses::core
