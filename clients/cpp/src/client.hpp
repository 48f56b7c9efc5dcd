#pragma once

#include <atomic>
#include <condition_variable>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <thread>

#include "keeper.hpp"
#include "system.hpp"
#include "transport.hpp"

namespace cloudlicenses::core {

// How the application follows a wait, and ends it.
struct Watch {
    bool is_canceled() const { return canceled && *canceled; }

    cloudlicenses_waiting_fn function = nullptr;
    void *context = nullptr;
    std::shared_ptr<const std::atomic<bool>> canceled;
};

// As condition_variable::wait, whose symbol needs the libstdc++ of GCC 12.
template <class Done>
void wait_on(std::condition_variable &changed, std::unique_lock<std::mutex> &lock, Done done) {
    while (!changed.wait_for(lock, 24h, done)) {
    }
}

// Puts a Keeper and its Caller behind one lock and functions that block, and runs them on a thread.
// A second thread is started for the application's callbacks, which must not delay heartbeats.
class Client : public std::enable_shared_from_this<Client> {
public:
    // The client lives at least until it is closed, or the program ends.
    static std::shared_ptr<Client> open(const Wishes &wishes);
    explicit Client(const Wishes &wishes);
    // Only a shutdown also closes the clients that have turned return_at_exit off.
    enum class End { exit, crash, shutdown };
    // Closes the clients, and refuses new ones.
    static void end_all(End end) noexcept;

    const Settings &settings() const { return settings_; }
    // Its threads are gone, and a lock may be held forever: see process_life.
    bool inherited() const noexcept { return life_ != process_life(); }
    void check_process() const;
    // It must not outlive the client. Throws if that is closed.
    Borrower borrower();

    LeasePtr checkout(const Checkout &request, const Watch &watch);
    void set_idle(const LeasePtr &lease, bool idle);
    // These say how one lease will be returned, or all.
    void set_crashed(const LeasePtr &lease);
    void set_crashed();
    void give_back(const LeasePtr &lease);
    void give_back(const std::string &lease_id);
    // Ends the application's use of a lease: its callback, and its seats.
    void release(const LeasePtr &lease);
    void on_lost(const LeasePtr &lease, cloudlicenses_lost_fn function, void *context);
    // Makes a call that the Keeper has no part in, and throws its failure.
    Outcome perform(Call call, Duration limit = longest_duration);
    Keys fetch_keys(Duration limit);
    // Must be held to read a lease.
    std::unique_lock<std::mutex> lock();
    void close();

private:
    using Lock = std::unique_lock<std::mutex>;
    // How long the application waits for seats to be returned when it has not asked for that.
    static constexpr Duration farewell = 3s;
    struct Registry;
    struct Listener {
        cloudlicenses_lost_fn function;
        void *context;
    };

    static Registry &registry();
    static void after_fork_in_child();
    static void close_in_children(const std::shared_ptr<File> &file);

    Lock enter();
    void go_on();
    Lock enter_recovered();
    // Null if the product has no borrowed seat, or for the reason in `skipped`.
    LeasePtr use_borrowed(const Checkout &request, std::string &skipped);
    LeasePtr ask_server(const Checkout &request, const Watch &watch);
    LeasePtr continue_lost(Lock &lock, const Checkout &request, const Watch &watch,
                           const std::string &lease_id);
    LeasePtr ask(Lock &lock, const Checkout &request, const Watch &watch);
    LeasePtr wait_for_seat(Lock &lock, const Checkout &request, const Watch &watch);
    void await(Lock &lock, const std::function<void(Done)> &start);
    void end_leftovers(Lock &lock);
    // Starts to return leases as crashed. The result tells whether that is over.
    std::function<bool()> start_crashed(const std::vector<std::string> &lease_ids, Time deadline);
    void forget_listener(Lock &lock, const LeasePtr &lease);
    void wake();
    void begin_closing();
    void run() noexcept;
    void loop(Lock &lock);
    void notify() noexcept;

    const int64_t life_ = process_life();
    const Settings settings_;
    Turns turns_;

    std::mutex mutex_;
    std::condition_variable changed_; // a call or callback has ended, or the client
    Timers timers_;
    Notes notes_;
    Caller caller_;
    Keeper keeper_;
    std::unique_ptr<Transport> transport_; // null once the thread has stopped
    enum class Recovery { due, running, over } recovery_ = Recovery::due;
    std::set<std::string> ended_;  // the IDs whose return by start_crashed has been answered
    std::optional<Time> stops_at_; // once it is closing

    std::condition_variable news_; // for the thread of the callbacks
    std::map<LeasePtr, Listener> listeners_;
    std::deque<LeasePtr> losses_;
    LeasePtr reporting_; // whose callback is running
    std::thread::id notifier_;

    std::mutex joining_;
    std::thread thread_;
};

} // namespace cloudlicenses::core
