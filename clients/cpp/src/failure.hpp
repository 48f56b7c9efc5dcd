#pragma once

#include <exception>
#include <string>
#include <utility>

#include "cloudlicenses/cloudlicenses.h"
#include "timers.hpp"

namespace cloudlicenses::core {

// What the C interface hands out as an error. It is thrown inside the library, never out of it.
struct Failure : std::exception {
    Failure() = default;
    Failure(int of_kind, std::string text) : kind(of_kind), message(std::move(text)) {}

    const char *what() const noexcept override { return message.c_str(); }
    bool refused() const { return kind == CLOUDLICENSES_KIND_REFUSED; }
    bool is(const char *name) const { return refused() && code == name; }
    // The server says that the lease does not exist any more.
    bool gone() const {
        return is(CLOUDLICENSES_LEASE_EXPIRED) || is(CLOUDLICENSES_LEASE_RELEASED) ||
               is(CLOUDLICENSES_LEASE_NOT_FOUND);
    }

    int kind = CLOUDLICENSES_KIND_NONE;
    std::string message;

    std::string code, detail, request_id;
    int status = 0;
    bool retryable = false;
    Duration retry_after{0};

    bool unknown = false;
    std::string idempotency_key;
};

inline Failure bad_config(const std::string &cause) {
    return {CLOUDLICENSES_KIND_CONFIG, "license client configuration: " + cause};
}

inline Failure is_closed() { return bad_config("the client is closed"); }

} // namespace cloudlicenses::core
