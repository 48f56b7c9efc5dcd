// How the C++ interface tells a crash from an ordinary end. Include cloudlicenses.hpp instead.
#pragma once

#include <atomic>
#include <cstdint>
#include <exception>

#include "cloudlicenses.h"

// Each plug-in has its own static objects. Exported ones would keep it from being unloaded.
#if defined(__GNUC__) && !defined(_WIN32)
#define CLOUDLICENSES_LOCAL __attribute__((visibility("hidden")))
#else
#define CLOUDLICENSES_LOCAL
#endif

namespace cloudlicenses::detail {

/// A CanceledError has one, because a destructor cannot ask which exception is passing. A copy counts
/// for nothing, as it may only be kept.
class Cancellation {
public:
    Cancellation() noexcept : number_(++count()) { latest() = {number_, std::uncaught_exceptions()}; }
    Cancellation(const Cancellation & /*other*/) noexcept {}
    Cancellation &operator=(const Cancellation & /*other*/) noexcept { return *this; }
    ~Cancellation() {
        if (latest().number == number_) {
            latest() = {};
        }
    }

    CLOUDLICENSES_LOCAL static std::atomic<std::uint64_t> &count() {
        static std::atomic<std::uint64_t> of_all_threads{0};
        return of_all_threads;
    }

    /// Whether the exception that is passing is one that this thread has made since `count()` had that
    /// value. Within a catch block, that one may be the caught one.
    static bool is_passing(std::uint64_t since) {
        return latest().number > since && latest().exceptions + 1 == std::uncaught_exceptions() &&
               !std::current_exception();
    }

private:
    struct Made { // a destructor would keep a plug-in loaded
        std::uint64_t number;
        int exceptions; // that were passing already
    };

    CLOUDLICENSES_LOCAL static Made &latest() {
        static thread_local Made of_this_thread{};
        return of_this_thread;
    }

    std::uint64_t number_ = 0;
};

/// The block in which an object was made.
class Block {
public:
    bool is_left_by_error() const {
        return std::uncaught_exceptions() > exceptions_ && !Cancellation::is_passing(cancellations_);
    }

private:
    int exceptions_ = std::uncaught_exceptions();
    std::uint64_t cancellations_ = Cancellation::count();
};

/// An exception that nobody catches runs no destructors. The handler is the library's, as a plug-in may
/// be unloaded, but it must be set in the program's C++ runtime.
inline void watch_termination() {
    cloudlicenses_watch_termination(
        [](cloudlicenses_terminate_fn handler) { return std::set_terminate(handler); });
}

} // namespace cloudlicenses::detail

#undef CLOUDLICENSES_LOCAL
