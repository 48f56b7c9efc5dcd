// The Client's functions that block until the server has answered.
#include <algorithm>

#include "client.hpp"
#include "crypto.hpp"

namespace cloudlicenses::core {
namespace {

// How long a checkout waits for the leases of earlier programs to be returned.
constexpr Duration recovery_limit = 2s;
// A signal handler can set a flag but wake nobody, so the thread that waits looks at it this often.
constexpr Duration cancel_pause = 50ms;

bool goes_on(const Watch &watch, const Ticket &ticket) noexcept try {
    return watch.function == nullptr ||
           watch.function(watch.context, ticket.place, ticket.estimate.value_or(-1ms).count()) == 0;
} catch (...) { // it must not pass through the C interface
    return false;
}

Failure was_canceled() { return {CLOUDLICENSES_KIND_CANCELED, "the wait for a seat was canceled"}; }

} // namespace

// Starts an operation, waits for its end, and throws its failure.
void Client::await(Lock &lock, const std::function<void(Done)> &start) {
    const auto result = std::make_shared<std::optional<std::optional<Failure>>>();
    start([this, result](const std::optional<Failure> &failure) {
        result->emplace(failure);
        changed_.notify_all();
    });
    wake();
    wait_on(changed_, lock, [&] { return result->has_value() || !transport_; });
    if (const auto failure = result->value_or(is_closed())) {
        throw Failure(*failure);
    }
}

Client::Lock Client::enter_recovered() {
    Lock held = enter();
    if (recovery_ != Recovery::over) {
        end_leftovers(held);
        held.unlock();
        held = enter();
    }
    return held;
}

LeasePtr Client::use_borrowed(const Checkout &request, std::string &skipped) {
    const Borrower seats = borrower();
    const Checkout wanted = completed(request, settings_);
    const auto skip = [&](const std::string &reason) {
        skipped = "the borrowed seat of " + wanted.product_id + " is not used: " + reason;
    };
    std::optional<Proof> proof;
    try {
        proof = seats.seat_for(wanted);
    } catch (const Failure &failure) {
        skip(failure.message);
    }
    if (!proof) {
        return nullptr;
    }
    const Lock held = enter();
    LeasePtr lease = keeper_.use_borrowed(request, *proof, [seats, first = *proof](Duration since) {
        return seats.prove_again(first, since);
    });
    if (!lease) {
        skip("it has too few seats left");
    }
    wake();
    return lease;
}

LeasePtr Client::checkout(const Checkout &request, const Watch &watch) {
    std::string skipped;
    if (LeasePtr lease = use_borrowed(request, skipped)) {
        return lease;
    }
    try {
        LeasePtr lease = ask_server(request, watch);
        lease->borrowed_skipped = std::move(skipped); // the Keeper never reads it
        return lease;
    } catch (Failure &failure) {
        failure.message += skipped.empty() ? "" : "; " + skipped;
        throw;
    }
}

LeasePtr Client::ask_server(const Checkout &request, const Watch &watch) {
    const Time deadline = boot_time() + recovery_limit;
    Lock held = enter_recovered();
    const Checkout wanted = completed(request, settings_);
    const auto lost = notes_.lost().claim(kind_of(wanted), wanted.idempotency_key);
    if (!lost) {
        return ask(held, wanted, watch);
    }
    close_in_children(lost->file);
    const bool repeats = !wanted.idempotency_key.empty();
    // A lease that the server still holds would block its own restart.
    if (!repeats && ended_.count(lost->lease_id) == 0 && timers_.now() < deadline) {
        wait_on(changed_, held, start_crashed({lost->lease_id}, deadline));
    }
    LeasePtr lease =
        repeats ? ask(held, wanted, watch) : continue_lost(held, wanted, watch, lost->lease_id);
    notes_.lost().remove(*lost);
    return lease;
}

LeasePtr Client::continue_lost(Lock &lock, const Checkout &request, const Watch &watch,
                               const std::string &lease_id) {
    Checkout naming = request;
    naming.idempotency_key = "replaces:" + lease_id + ":0:" + new_uuid();
    try {
        go_on();
        return ask(lock, naming, watch);
    } catch (const Failure &failure) { // a server or agent of 1.1.0 refuses such a key
        if (!failure.is(CLOUDLICENSES_LEASE_RELEASED) && !failure.is(CLOUDLICENSES_INVALID_FIELD)) {
            throw;
        }
    }
    go_on();
    return ask(lock, request, watch);
}

LeasePtr Client::ask(Lock &lock, const Checkout &request, const Watch &watch) {
    if (request.wait != 0ms) {
        return wait_for_seat(lock, request, watch);
    }
    LeasePtr lease;
    await(lock, [&](Done done) { lease = keeper_.checkout(request, std::move(done)); });
    return lease;
}

// The application's callback runs on its own thread and without the lock, so it delays nobody else.
LeasePtr Client::wait_for_seat(Lock &lock, const Checkout &request, const Watch &watch) {
    if (watch.is_canceled()) {
        throw was_canceled();
    }
    struct Progress {
        std::optional<Ticket> news;
        bool over = false;
        std::optional<Failure> failure;
    };
    const auto progress = std::make_shared<Progress>();
    const auto done = [this, progress](const std::optional<Failure> &failure) {
        progress->over = true;
        progress->failure = failure;
        changed_.notify_all();
    };
    LeasePtr lease = keeper_.checkout(request, done, [this, progress](const Ticket &ticket) {
        progress->news = ticket;
        changed_.notify_all();
    });
    wake();
    for (bool wanted = true; progress->news || (!progress->over && transport_);) {
        bool cancel = watch.is_canceled();
        if (const auto ticket = std::exchange(progress->news, std::nullopt); ticket && wanted) {
            lock.unlock();
            cancel = cancel || !goes_on(watch, *ticket);
            lock.lock();
        } else if (!ticket && !(cancel && wanted)) {
            changed_.wait_for(lock, cancel_pause);
        }
        if (cancel && std::exchange(wanted, false) && !stops_at_) {
            keeper_.advance(boot_time(), unix_time());
            keeper_.stop_waiting(lease, was_canceled());
            wake();
        }
    }
    if (!progress->over || progress->failure) {
        throw progress->failure.value_or(is_closed());
    }
    return lease;
}

void Client::set_idle(const LeasePtr &lease, bool idle) {
    if (const Lock held = lock(); !stops_at_) {
        keeper_.advance(boot_time(), unix_time());
        keeper_.set_idle(lease, idle);
        wake();
    }
}

void Client::end_leftovers(Lock &lock) {
    if (recovery_ == Recovery::running) {
        wait_on(changed_, lock, [this] { return recovery_ == Recovery::over; });
        return;
    }
    recovery_ = Recovery::over; // in case of an exception
    const std::vector<Leftover> leftovers = notes_.leftovers();
    std::vector<std::string> ids;
    for (const Leftover &left : leftovers) {
        ids.insert(ids.end(), left.lease_ids.begin(), left.lease_ids.end());
    }
    const auto over = start_crashed(ids, timers_.now() + recovery_limit);
    recovery_ = Recovery::running;
    wait_on(changed_, lock, over);
    recovery_ = Recovery::over;
    changed_.notify_all();
    const auto has_ended = [this](const std::string &id) { return ended_.count(id) != 0; };
    for (const Leftover &left : leftovers) {
        if (std::all_of(left.lease_ids.begin(), left.lease_ids.end(), has_ended)) {
            left.file.remove(left.path);
        }
    }
}

// Returned as crashed, their seats are free at once, and their use goes on without a second charge.
std::function<bool()> Client::start_crashed(const std::vector<std::string> &lease_ids, Time deadline) {
    const auto open = std::make_shared<size_t>(lease_ids.size());
    for (const std::string &id : lease_ids) {
        Call call;
        call.op = Op::give_back;
        call.members = lease_members(id, "crashed");
        call.deadline = deadline;
        call.done = [this, open, id](const Outcome &got) {
            // A final refusal will do: the lease has ended, or the server lets it expire.
            if (!got.failure || (got.failure->refused() && !got.failure->retryable)) {
                ended_.insert(id);
            }
            --*open;
            changed_.notify_all();
        };
        caller_.start(std::move(call));
    }
    wake();
    return [this, open] { return *open == 0 || !transport_; };
}

void Client::set_crashed(const LeasePtr &lease) {
    const Lock held = lock();
    lease->crashed = true;
}

void Client::set_crashed() {
    if (!inherited()) {
        const Lock held = lock();
        keeper_.set_crashed();
    }
}

void Client::give_back(const LeasePtr &lease) {
    if (const Lock held = lock(); lease->state == Lease::State::ended) {
        return; // also after the client was closed
    }
    Lock held = enter();
    await(held, [&](Done done) { keeper_.give_back(lease, std::move(done)); });
}

// The leases that a borrowed seat serves have its ID, and their return must not cost the seat.
void Client::give_back(const std::string &lease_id) {
    if (const Lock held = enter(); keeper_.leave_borrowed(lease_id)) {
        return;
    }
    if (borrower().give_back_if_borrowed(lease_id)) {
        return;
    }
    Lock held = enter();
    await(held, [&](Done done) { keeper_.give_back(lease_id, std::move(done)); });
}

void Client::release(const LeasePtr &lease) {
    Lock held = lock();
    forget_listener(held, lease);
    if (stops_at_) {
        return;
    }
    keeper_.advance(boot_time(), unix_time());
    keeper_.give_back(lease, [this](const auto & /*failure*/) { changed_.notify_all(); });
    wake();
    // A lease that has lapsed is not waited for: the server is known to be away.
    if (may_wait()) {
        changed_.wait_for(held, farewell, [&] { return lease->returners.empty() || lease->loss; });
    }
}

Outcome Client::perform(Call call, Duration limit) {
    Lock held = call.op == Op::checkout ? enter_recovered() : enter();
    const auto outcome = std::make_shared<Outcome>();
    await(held, [&](Done done) {
        call.deadline = timers_.now() + std::min(limit, settings_.timeout);
        call.done = [outcome, done = std::move(done)](const Outcome &got) {
            *outcome = got;
            done(got.failure);
        };
        caller_.start(std::move(call));
    });
    return *outcome;
}

Keys Client::fetch_keys(Duration limit) {
    Call call;
    call.op = Op::keys;
    return perform(std::move(call), limit).keys;
}

} // namespace cloudlicenses::core
