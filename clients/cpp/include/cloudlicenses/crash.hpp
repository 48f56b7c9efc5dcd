// How the C++ interface tells a crash from an ordinary end. Include cloudlicenses.hpp instead.
#pragma once

#include <cstdlib>
#include <exception>
#include <memory>

#include "cloudlicenses.h"

// Each plug-in has its own static objects. Exported ones would keep it from being unloaded.
#if defined(__GNUC__) && !defined(_WIN32)
#define CLOUDLICENSES_LOCAL __attribute__((visibility("hidden")))
#else
#define CLOUDLICENSES_LOCAL
#endif

namespace cloudlicenses::detail {

/// Each CanceledError has a copy, because a destructor cannot ask which exception is passing.
CLOUDLICENSES_LOCAL inline const std::shared_ptr<char> &cancellation_mark() {
    static const std::shared_ptr<char> mark(new char);
    return mark;
}

inline bool is_canceling() { return cancellation_mark().use_count() > 1; }

/// The block in which an object was made.
class Block {
public:
    bool is_left_by_error() const {
        return std::uncaught_exceptions() > exceptions_ && !is_canceling();
    }

private:
    int exceptions_ = std::uncaught_exceptions();
};

/// An exception that nobody catches runs no destructors. This returns the seats in std::terminate, and
/// then calls the handler that was there before.
CLOUDLICENSES_LOCAL inline void watch_termination() {
    static std::terminate_handler before = nullptr;
    static const struct Watch {
        Watch() { before = std::set_terminate(handle); }
        ~Watch() { // its code may be about to be unloaded
            if (std::get_terminate() == handle) {
                std::set_terminate(before);
            }
        }
        static void handle() {
            cloudlicenses_before_exit(is_canceling() ? 0 : 1);
            if (before != nullptr) {
                before();
            }
            std::abort();
        }
    } watch;
}

} // namespace cloudlicenses::detail

#undef CLOUDLICENSES_LOCAL
