#include "client.hpp"

#include <algorithm>
#include <set>

#include "crypto.hpp"

namespace cloudlicenses::core {
namespace {

void require_waiting() {
    if (!may_wait()) {
        throw bad_config("no call can be made in DllMain, or by the static objects of a DLL: "
                         "make it once the DLL is loaded");
    }
}

} // namespace

struct Client::Registry {
    std::mutex mutex;
    std::set<std::shared_ptr<Client>> open;
    std::vector<std::weak_ptr<File>> claims; // of lost leases
    bool exiting = false;
};

// It is never destroyed, so static objects of the host may use clients in any order.
Client::Registry &Client::registry() {
    static Registry *const all = [] {
        // Exit handlers run from the last to the first: ours, then those of the libraries it needs.
        start_crypto();
        start_http();
        auto made = std::make_unique<Registry>();
        install_hooks({[] { end_all(End::exit); }, [] { registry().mutex.lock(); },
                       [] { registry().mutex.unlock(); }, after_fork_in_child});
        before_crypto_ends([] { end_all(End::shutdown); });
        return made.release();
    }();
    return *all;
}

void Client::end_all(End end) noexcept try {
    if (!may_wait()) { // the next start returns the seats
        return;
    }
    std::set<std::shared_ptr<Client>> open;
    {
        const std::lock_guard guard(registry().mutex);
        registry().exiting = true;
        open = registry().open;
    }
    std::vector<std::shared_ptr<Client>> closing;
    for (const auto &client : open) { // all at once, so that their waits do not add up
        if (end == End::crash) {
            client->set_crashed();
        }
        if (end == End::shutdown || client->settings_.return_at_exit) {
            client->begin_closing();
            closing.push_back(client);
        }
    }
    for (const auto &client : closing) {
        client->close();
    }
} catch (const std::exception &) { // the lease files remain
}

// A child that kept a lease file open would keep it locked after a crash of its parent.
void Client::after_fork_in_child() {
    for (const auto &client : registry().open) {
        client->notes_.close();
    }
    for (const auto &claim : registry().claims) {
        if (const auto file = claim.lock()) {
            file->close();
        }
    }
    registry().mutex.unlock();
}

void Client::close_in_children(const std::shared_ptr<File> &file) {
    const std::lock_guard guard(registry().mutex);
    auto &claims = registry().claims;
    const auto is_over = [](const std::weak_ptr<File> &claim) { return claim.expired(); };
    claims.erase(std::remove_if(claims.begin(), claims.end(), is_over), claims.end());
    claims.push_back(file);
}

std::shared_ptr<Client> Client::open(const Wishes &wishes) {
    require_waiting();
    if (!wishes.return_at_exit) {
        keep_crypto_at_exit();
    }
    Registry &all = registry();
    const auto check = [&all] {
        if (all.exiting) {
            throw bad_config("the program is ending");
        }
    };
    Lock guard(all.mutex);
    check(); // libcrypto may be gone
    guard.unlock();
    auto client = std::make_shared<Client>(wishes);
    guard.lock();
    check();
    all.open.insert(client);
    try {
        client->thread_ = start_thread([raw = client.get()] { raw->run(); });
    } catch (const std::exception &) {
        all.open.erase(client);
        throw;
    }
    return client;
}

Client::Client(const Wishes &wishes)
    : settings_(wishes),
      timers_(boot_time(), static_cast<uint32_t>(std::hash<std::string>()(random_bytes(8)))),
      notes_(settings_), caller_(settings_, timers_), keeper_(settings_, timers_, caller_, notes_,
                                                              [this](const LeasePtr &lease) {
                                                                  if (listeners_.count(lease) != 0) {
                                                                      losses_.push_back(lease);
                                                                      news_.notify_one();
                                                                  }
                                                              }),
      transport_(make_transport(settings_)) {}

void Client::check_process() const {
    if (inherited()) {
        throw bad_config("the client belongs to the parent of this process: make one after fork");
    }
}

Borrower Client::borrower() {
    if (const Lock held = lock(); stops_at_) { // at the end of the program, libcrypto may be gone
        throw is_closed();
    }
    return {settings_, turns_, [this](Call call) { return perform(std::move(call)); }, unix_time};
}

Client::Lock Client::lock() {
    check_process();
    return Lock(mutex_);
}

// Takes the lock for a call that is about to start.
Client::Lock Client::enter() {
    require_waiting();
    Lock held = lock();
    go_on();
    return held;
}

// Precedes each call that is started after the lock was free.
void Client::go_on() {
    if (stops_at_) {
        throw is_closed();
    }
    keeper_.advance(boot_time(), unix_time());
}

void Client::wake() {
    if (transport_) {
        transport_->wake();
    }
}

void Client::forget_listener(Lock &lock, const LeasePtr &lease) {
    listeners_.erase(lease);
    if (notifier_ != std::this_thread::get_id()) {
        wait_on(changed_, lock, [&] { return reporting_ != lease; });
    }
}

void Client::on_lost(const LeasePtr &lease, cloudlicenses_lost_fn function, void *context) {
    Lock held = lock();
    forget_listener(held, lease);
    if (function == nullptr) {
        return;
    }
    if (stops_at_) {
        throw is_closed();
    }
    if (notifier_ == std::thread::id()) {
        // Nobody joins it: a callback may close its client, or still be running at the program's end.
        std::thread thread = start_thread([self = shared_from_this()] { self->notify(); });
        notifier_ = thread.get_id();
        thread.detach();
    }
    listeners_[lease] = {function, context};
    if (lease->loss) {
        losses_.push_back(lease);
        news_.notify_one();
    }
}

void Client::notify() noexcept {
    Lock held(mutex_);
    for (;;) {
        wait_on(news_, held, [this] { return !losses_.empty() || stops_at_; });
        if (losses_.empty()) {
            notifier_ = {};
            return;
        }
        const auto listener = listeners_.extract(losses_.front());
        losses_.pop_front();
        if (!listener) {
            continue;
        }
        reporting_ = listener.key();
        // A loss never changes once it is set.
        const auto *why = reinterpret_cast<const cloudlicenses_error *>(&*reporting_->loss);
        held.unlock();
        try {
            listener.mapped().function(listener.mapped().context, why);
        } catch (...) { // nobody is there to catch it
        }
        held.lock();
        reporting_ = nullptr;
        changed_.notify_all();
    }
}

void Client::begin_closing() {
    if (inherited()) {
        return;
    }
    const Lock held(mutex_);
    if (!stops_at_) {
        stops_at_ = boot_time() + farewell;
        losses_.clear();
        news_.notify_one();
        wake();
    }
}

void Client::close() {
    if (inherited()) {
        return;
    }
    begin_closing();
    if (!may_wait()) { // its thread goes on to return the seats
        return;
    }
    if (const std::lock_guard guard(joining_); thread_.joinable()) {
        thread_.join();
    }
    const auto self = shared_from_this();
    const std::lock_guard guard(registry().mutex);
    registry().open.erase(self);
}

void Client::loop(Lock &lock) {
    std::vector<Response> responses;
    for (bool closing = false;;) {
        keeper_.advance(boot_time(), unix_time());
        if (stops_at_ && !std::exchange(closing, true)) {
            keeper_.close();
        }
        for (const Response &response : responses) {
            caller_.arrive(response);
        }
        timers_.run();
        if (closing && (caller_.idle() || timers_.now() >= *stops_at_)) {
            return;
        }
        std::vector<Attempt> attempts = caller_.depart();
        const Time until = std::min(timers_.next(), stops_at_.value_or(Time::max()));
        const Duration longest = keeper_.is_busy() ? Keeper::longest_rest : 1min;
        const Duration rest = std::clamp(until - timers_.now(), 0ms, longest);
        lock.unlock();
        responses = transport_->exchange(std::move(attempts), rest);
        lock.lock();
    }
}

void Client::run() noexcept {
    Lock held(mutex_);
    bool broken = false;
    try {
        loop(held);
    } catch (const std::exception &) {
        broken = true;
    }
    if (!held) {
        held.lock();
    }
    try {
        if (broken) { // without heartbeats, nobody may go on believing in a lease
            keeper_.fail({CLOUDLICENSES_KIND_SYSTEM, "license client: stopped, out of resources"});
        }
        caller_.abort();
    } catch (const std::exception &) { // those who wait see that the transport is gone
    }
    timers_.clear();
    notes_.close();
    stops_at_ = timers_.now();
    const auto transport = std::move(transport_);
    changed_.notify_all();
    news_.notify_one();
    held.unlock();
}

} // namespace cloudlicenses::core
