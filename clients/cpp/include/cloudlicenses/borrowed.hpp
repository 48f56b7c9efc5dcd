// The borrowed seats of the C++ interface. Include cloudlicenses.hpp instead.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "errors.hpp"
#include "job.hpp"

namespace cloudlicenses {

/// Seats that a file proves without a network. They stay borrowed when this is destroyed.
class BorrowedSeat {
public:
    /// One that proves nothing, like one that was moved from.
    BorrowedSeat() = default;

    std::string id() const { return cloudlicenses_borrowed_id(seat_.get()); }
    std::string license_id() const { return cloudlicenses_borrowed_license_id(seat_.get()); }
    std::string product_id() const { return cloudlicenses_borrowed_product_id(seat_.get()); }
    std::string user() const { return cloudlicenses_borrowed_user(seat_.get()); }
    int count() const noexcept { return cloudlicenses_borrowed_count(seat_.get()); }
    /// Those in the seat's token, as of when this object was made or last extended.
    std::map<std::string, std::string> attributes() const {
        return detail::attributes_of(cloudlicenses_borrowed_attributes, seat_.get());
    }

    /// Proves the seat again, and so sees what other programs have done with it: zero once it has
    /// expired, is returned or cannot be proved, or its client is closed. Sends nothing.
    std::chrono::milliseconds remaining() const noexcept {
        return std::chrono::milliseconds(cloudlicenses_borrowed_remaining_ms(seat_.get()));
    }

    /// Keeps the seat for at least so long from now.
    void extend(std::chrono::seconds duration) {
        detail::check(cloudlicenses_borrowed_extend(seat_.get(), duration.count()));
    }

    /// Ends the proof, and then returns the seat. After a failure it may be called again.
    void give_back() { detail::check(cloudlicenses_borrowed_return(seat_.get())); }

private:
    friend class Client;
    BorrowedSeat(std::shared_ptr<cloudlicenses_client> client, cloudlicenses_borrowed *seat) noexcept
        : client_(std::move(client)), seat_(seat, cloudlicenses_borrowed_free) {}

    std::shared_ptr<cloudlicenses_client> client_;
    detail::Handle<cloudlicenses_borrowed> seat_{nullptr, cloudlicenses_borrowed_free};
};

} // namespace cloudlicenses
