// The handles of the C interface, and what keeps exceptions on this side of it.
#pragma once

#include <memory>
#include <new>

#include "client.hpp"
#include "verifier.hpp"

namespace cloudlicenses::core {

// Setters return nothing, so that C callers have one error to check. This keeps the first of theirs.
template <class Value> struct Draft {
    const Value &checked() const {
        if (exhausted) {
            throw std::bad_alloc();
        }
        if (null != nullptr) {
            throw bad_config(std::string(null) + " is NULL");
        }
        return value;
    }

    Value value;
    const char *null = nullptr; // the name of an argument that was NULL
    bool exhausted = false;
};

// A cloudlicenses_error is a Failure under another name.
cloudlicenses_error *error_of(const Failure &failure) noexcept;
// For the exception that is being handled.
cloudlicenses_error *current_error() noexcept;

// Runs the body of a C function.
template <class Body> cloudlicenses_error *guarded(const Body &body) noexcept {
    const int before = defer_cancellation();
    cloudlicenses_error *error = nullptr;
    try {
        body();
    } catch (...) {
        error = current_error();
    }
    allow_cancellation(before);
    return error;
}

// For functions that have no way to report an error.
template <class Body> void quietly(const Body &body) noexcept {
    cloudlicenses_error_free(guarded(body));
}

template <class T> T *required(T *argument, const char *name) {
    if (argument == nullptr) {
        throw bad_config(std::string(name) + " is NULL");
    }
    return argument;
}

// Makes the handle for an argument that takes one, which is NULL after a failure.
template <class Handle, class Make>
cloudlicenses_error *make_handle(Handle **out, const char *name, const Make &make) {
    return guarded([&] {
        *required(out, name) = nullptr;
        *out = make();
    });
}

} // namespace cloudlicenses::core

struct cloudlicenses_options : cloudlicenses::core::Draft<cloudlicenses::core::Wishes> {};
struct cloudlicenses_request : cloudlicenses::core::Draft<cloudlicenses::core::Checkout> {
    cloudlicenses::core::Watch watch;
};
struct cloudlicenses_claims : cloudlicenses::core::TokenClaims {};

struct cloudlicenses_attributes {
    cloudlicenses::core::Attributes values;
};

struct cloudlicenses_parts {
    std::vector<cloudlicenses::core::Part> values;
};

struct cloudlicenses_canceler {
    std::shared_ptr<std::atomic<bool>> canceled = std::make_shared<std::atomic<bool>>(false);
};

struct cloudlicenses_client {
    std::shared_ptr<cloudlicenses::core::Client> client;
};

struct cloudlicenses_lease {
    std::shared_ptr<cloudlicenses::core::Client> client;
    cloudlicenses::core::LeasePtr lease;
};

struct cloudlicenses_verifier {
    std::shared_ptr<cloudlicenses::core::Client> client; // may be null
    cloudlicenses::core::Verifier verifier;
};
