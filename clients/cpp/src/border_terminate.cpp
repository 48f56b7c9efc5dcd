// The handler of std::terminate.
#include "border.hpp"

#include <atomic>
#include <cloudlicenses/errors.hpp>
#include <cstdlib>

using namespace cloudlicenses::core;

namespace {

std::atomic<cloudlicenses_terminate_fn> earlier_terminate_handler{nullptr};

// The exceptions of another C++ runtime cannot be seen from here, and so count as errors.
bool ends_by_cancellation() noexcept try {
    // While another exception is passing, the current one was caught before it.
    if (std::current_exception() && std::uncaught_exceptions() == 0) {
        throw;
    }
    return false;
} catch (const cloudlicenses::CanceledError &) {
    return true;
} catch (...) {
    return false;
}

void on_terminate() {
    const Client::End end = ends_by_cancellation() ? Client::End::exit : Client::End::crash;
    quietly([end] { Client::end_all(end); });
    if (const cloudlicenses_terminate_fn earlier = earlier_terminate_handler) {
        earlier();
    }
    std::abort();
}

} // namespace

void cloudlicenses_watch_termination(cloudlicenses_set_terminate_fn set) {
    static std::atomic<bool> watching{false};
    if (set != nullptr && !watching.exchange(true)) {
        earlier_terminate_handler = set(on_terminate);
    }
}
