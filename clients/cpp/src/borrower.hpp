#pragma once

#include <functional>
#include <string>

#include "caller.hpp"
#include "seat_file.hpp"

namespace cloudlicenses::core {

// A borrowed seat as it was proved.
struct Proof {
    TokenClaims claims;
    Duration latest{0}; // the latest time that is known to have come, since 1970
};

// Borrows seats, proves, extends and returns them, on the calling thread. All its state is in files.
//
// Nobody can release a borrowed seat, so its file is there from before it is asked for until the
// server has taken it back. What a crash or an outage cuts short, the next call finishes.
class Borrower {
public:
    // Makes a call, and throws its failure.
    using Perform = std::function<Outcome(Call)>;

    Borrower(const Settings &settings, Perform perform, std::function<Duration()> wall_clock)
        : settings_(settings), perform_(std::move(perform)), wall_clock_(std::move(wall_clock)) {}

    Proof borrow(Checkout request, int64_t seconds) const;
    // Sends nothing.
    Proof prove(const std::string &product_id) const;
    // Of a seat that was proved `since` ago, by a clock that cannot be set. Sends nothing.
    Duration remaining(const Proof &earlier, Duration since) const;
    Proof extend(const TokenClaims &seat, int64_t seconds) const;
    // With a lease ID, it does nothing if the product's seat is none or another.
    void give_back(const std::string &product_id, const std::string &lease_id = "") const;
    bool give_back_if_borrowed(const std::string &lease_id) const;

private:
    bool proves(const std::string &product_id) const;
    Outcome send(Op op, const std::string &members, const std::string &key = "") const;
    Proof borrow_anew(const SeatFile &file, const std::string &members) const;
    Proof prolong(const SeatFile &file, const std::string &lease_id, const std::string &term) const;
    Proof save(const SeatFile &file, const Grant &grant) const;
    Proof check(const SeatFile &file, const SeatFile::Content &content, const Keys &keys) const;
    void settle(const SeatFile &file, const SeatRecord &record) const;
    void surrender(const SeatFile &file, const std::string &lease_id) const;

    const Settings &settings_;
    Perform perform_;
    std::function<Duration()> wall_clock_;
};

} // namespace cloudlicenses::core
