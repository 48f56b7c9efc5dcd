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
    // The server itself has said no, and does not ask for another try.
    bool is_final_refusal() const {
        return status / 100 == 4 && status != 429 && !code.empty() && !retryable;
    }
    // The server says that the lease does not exist any more.
    bool gone() const {
        return is(CLOUDLICENSES_LEASE_EXPIRED) || is(CLOUDLICENSES_LEASE_RELEASED) ||
               is(CLOUDLICENSES_LEASE_NOT_FOUND);
    }
    bool refuses_key() const {
        return is(CLOUDLICENSES_KEY_EXPIRED) || is(CLOUDLICENSES_KEY_REVOKED) ||
               is(CLOUDLICENSES_UNAUTHENTICATED);
    }
    // Each further try may count against the user's account.
    bool refuses_login() const { return proxy_refusal == 407; }

    int kind = CLOUDLICENSES_KIND_NONE;
    std::string message;

    std::string code, detail, request_id, product_id, seats_url, layer;
    int status = 0;
    bool retryable = false;
    Duration retry_after{0};

    bool unknown = false;
    std::string idempotency_key;
    int proxy_refusal = 0;   // the status of a proxy that would refuse again
    bool unreadable = false; // a borrowed seat's file may be there, but cannot be read now
};

inline Failure bad_config(const std::string &cause) {
    return {CLOUDLICENSES_KIND_CONFIG, "license client configuration: " + cause};
}

inline Failure bad_token(const std::string &cause) {
    return {CLOUDLICENSES_KIND_TOKEN, "not a valid lease token: " + cause};
}

inline Failure is_closed() { return bad_config("the client is closed"); }

} // namespace cloudlicenses::core
