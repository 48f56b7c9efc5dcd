// The exceptions of the C++ interface. Include cloudlicenses.hpp instead.
#pragma once

#include <chrono>
#include <exception>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>

#include "cloudlicenses.h"
#include "crash.hpp"

namespace cloudlicenses {

/// The base of all exceptions, and the type of a failure of the system. what() is one line.
class Error : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

/// A setting or argument is unusable, or the client is closed.
class ConfigError : public Error {
public:
    using Error::Error;
};

/// No heartbeat came through within the lease's TTL and the grace period.
class LapsedError : public Error {
public:
    using Error::Error;
};

/// No borrowed seat can be proved. what() says why.
class NotBorrowedError : public Error {
public:
    using Error::Error;
};

/// The application has ended a wait.
class CanceledError : public Error {
public:
    using Error::Error;

private:
    detail::Cancellation mark_;
};

/// A token is missing, tampered with, or signed by an unknown key; also the base of the next three.
class TokenError : public Error {
public:
    using Error::Error;
};

class TokenExpiredError : public TokenError {
public:
    using TokenError::TokenError;
};

class TokenNotYetError : public TokenError {
public:
    using TokenError::TokenError;
};

class TokenIssuerError : public TokenError {
public:
    using TokenError::TokenError;
};

/// No definite answer came in time.
class UnfinishedError : public Error {
public:
    explicit UnfinishedError(const cloudlicenses_error *error)
        : Error(cloudlicenses_error_message(error)), unknown_(cloudlicenses_error_unknown(error) != 0),
          key_(std::make_shared<std::string>(cloudlicenses_error_idempotency_key(error))) {}

    /// Whether the server may have carried the call out.
    bool unknown() const noexcept { return unknown_; }
    /// Repeat a checkout with this key to get the seat that it may have taken, charged once.
    const std::string &idempotency_key() const noexcept { return *key_; }

private:
    bool unknown_;
    std::shared_ptr<const std::string> key_; // shared, as copying an exception must not throw
};

/// The server said no. Each code has a subclass: license_unavailable is LicenseUnavailableError.
class RefusedError : public Error {
public:
    explicit RefusedError(const cloudlicenses_error *error)
        : Error(cloudlicenses_error_message(error)),
          facts_(std::make_shared<Facts>(
              Facts{cloudlicenses_error_code(error), cloudlicenses_error_detail(error),
                    cloudlicenses_error_request_id(error), cloudlicenses_error_status(error),
                    cloudlicenses_error_retryable(error) != 0,
                    std::chrono::milliseconds(cloudlicenses_error_retry_after_ms(error)),
                    cloudlicenses_error_product_id(error), cloudlicenses_error_seats_url(error),
                    cloudlicenses_error_layer(error)})) {}

    /// Empty if a gateway answered in the server's place.
    const std::string &code() const noexcept { return facts_->code; }
    /// The server's words, for people.
    const std::string &detail() const noexcept { return facts_->detail; }
    /// Finds the request in the server's logs.
    const std::string &request_id() const noexcept { return facts_->request_id; }
    int status() const noexcept { return facts_->status; }
    bool retryable() const noexcept { return facts_->retryable; }
    std::chrono::milliseconds retry_after() const noexcept { return facts_->retry_after; }
    /// The product that a job is refused for; otherwise empty.
    const std::string &product_id() const noexcept { return facts_->product_id; }
    /// If no seat is free, the page that shows who has one; otherwise empty.
    const std::string &seats_url() const noexcept { return facts_->seats_url; }
    /// The layer of access control that refused; otherwise empty.
    const std::string &layer() const noexcept { return facts_->layer; }

private:
    struct Facts {
        std::string code, detail, request_id;
        int status;
        bool retryable;
        std::chrono::milliseconds retry_after;
        std::string product_id, seats_url, layer;
    };
    std::shared_ptr<const Facts> facts_;
};

#define CLOUDLICENSES_DECLARE(Name, code)                                                              \
    class Name : public RefusedError {                                                                 \
    public:                                                                                            \
        using RefusedError::RefusedError;                                                              \
    };
CLOUDLICENSES_FOR_EACH_CODE(CLOUDLICENSES_DECLARE)
#undef CLOUDLICENSES_DECLARE

namespace detail {

template <class T> using Handle = std::unique_ptr<T, void (*)(T *)>;

[[noreturn]] inline void raise_refusal(const cloudlicenses_error *error) {
    const std::string_view actual = cloudlicenses_error_code(error);
#define CLOUDLICENSES_RAISE(Name, code)                                                                \
    if (actual == (code)) {                                                                            \
        throw Name(error);                                                                             \
    }
    CLOUDLICENSES_FOR_EACH_CODE(CLOUDLICENSES_RAISE)
#undef CLOUDLICENSES_RAISE
    throw RefusedError(error);
}

[[noreturn]] inline void raise(const cloudlicenses_error *error) {
    const char *message = cloudlicenses_error_message(error);
    switch (cloudlicenses_error_kind(error)) {
    case CLOUDLICENSES_KIND_REFUSED: raise_refusal(error);
    case CLOUDLICENSES_KIND_UNFINISHED: throw UnfinishedError(error);
    case CLOUDLICENSES_KIND_LAPSED: throw LapsedError(message);
    case CLOUDLICENSES_KIND_CONFIG: throw ConfigError(message);
    case CLOUDLICENSES_KIND_TOKEN: throw TokenError(message);
    case CLOUDLICENSES_KIND_TOKEN_EXPIRED: throw TokenExpiredError(message);
    case CLOUDLICENSES_KIND_TOKEN_NOT_YET: throw TokenNotYetError(message);
    case CLOUDLICENSES_KIND_TOKEN_ISSUER: throw TokenIssuerError(message);
    case CLOUDLICENSES_KIND_NOT_BORROWED: throw NotBorrowedError(message);
    case CLOUDLICENSES_KIND_CANCELED: throw CanceledError(message);
    default: throw Error(message);
    }
}

/// Frees a C function's error, if there is one, and throws it.
inline void check(cloudlicenses_error *error) {
    if (const Handle<cloudlicenses_error> owned{error, cloudlicenses_error_free}) {
        raise(owned.get());
    }
}

/// C would end the string at a NUL, and so ask for something else than was meant.
inline const char *c_str(const std::string &text) {
    if (text.find('\0') != std::string::npos) {
        throw ConfigError("license client configuration: a string has a NUL character in it");
    }
    return text.c_str();
}

/// The whole string of a C function that copies as snprintf does.
template <class Get, class... Of> inline std::string copied(Get get, Of... of) {
    std::string value;
    size_t length = get(of..., nullptr, 0);
    while (length > value.size()) { // more than once only if the value has just grown
        value.resize(length);
        length = get(of..., value.data(), value.size() + 1);
    }
    value.resize(length);
    return value;
}

} // namespace detail
} // namespace cloudlicenses
