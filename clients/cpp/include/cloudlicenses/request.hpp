// The requests of the C++ interface. Include cloudlicenses.hpp instead.
#pragma once

#include <chrono>
#include <exception>
#include <functional>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <vector>

#include "errors.hpp"
#include "job.hpp"

namespace cloudlicenses {
namespace detail {
class CRequest;
}

/// Where a checkout is in the queue.
struct Waiting {
    int place = 0;                                     ///< the first is 1
    std::optional<std::chrono::milliseconds> estimate; ///< of the rest of the wait
};

/// Ends waits from another thread or a signal handler. Copies are the same canceler.
class Canceler {
public:
    Canceler() : canceler_(cloudlicenses_canceler_new(), cloudlicenses_canceler_free) {
        if (!canceler_) {
            throw std::bad_alloc();
        }
    }

    /// Its requests leave the queue and throw CanceledError, unless they have their seats already.
    /// So do those that wait with it later.
    void cancel() const noexcept { cloudlicenses_canceler_cancel(canceler_.get()); }

private:
    friend class detail::CRequest;
    std::shared_ptr<cloudlicenses_canceler> canceler_;
};

/// What a checkout asks for. Only the user is required.
struct Request {
    std::string user;
    std::string product_id;      ///< default: the client's
    std::string vendor_id;       ///< default: the client's; with a root key it cannot be another
    int count = 1;               ///< seats, granted all or none
    std::string version;         ///< which the license must cover; default: the client's
    std::chrono::seconds ttl{0}; ///< life without a heartbeat, 60 s to 24 h; default: 5 min
    bool allow_overage = true;   ///< false declines seats that cost extra; see overage_when_waiting
    bool token = false;          ///< asks for a signed token
    std::string metadata;        ///< a JSON object of up to 4 KiB, stored with the lease
    std::string idempotency_key; ///< of an UnfinishedError; default: a new one

    std::string project{};                ///< the tenant's rules may reserve and limit seats by it
    std::vector<std::string> fallbacks{}; ///< up to 16 products or licenses that may serve instead

    /// How long to wait in the queue if no seat is free, also through outages. After that the
    /// checkout throws LicenseUnavailableError.
    std::chrono::milliseconds wait{0};
    /// A request with a wait takes seats that cost extra only if this is set as well.
    bool overage_when_waiting = false;
    /// Is called every few seconds while the checkout is in the queue, on the checkout's thread.
    /// What it throws ends the wait, and is thrown by the checkout.
    std::function<void(const Waiting &)> on_waiting{};
    std::optional<Canceler> canceler{};

    /// Up to 16 further products, which make the checkout a job: it gets all or none, as one Lease.
    std::vector<JobItem> with{};
    bool no_borrowed = false; ///< asks the server even if this machine has borrowed a seat
};

namespace detail {

/// A Request as the C interface takes it, for one call.
class CRequest {
public:
    explicit CRequest(const Request &request)
        : request_(request),
          owned_(cloudlicenses_request_new(c_str(request.user)), cloudlicenses_request_free) {
        cloudlicenses_request *r = owned_.get();
        const bool overage =
            request.allow_overage && (request.wait.count() == 0 || request.overage_when_waiting);
        cloudlicenses_request_set_product_id(r, c_str(request.product_id));
        cloudlicenses_request_set_vendor_id(r, c_str(request.vendor_id));
        cloudlicenses_request_set_count(r, request.count);
        cloudlicenses_request_set_version(r, c_str(request.version));
        cloudlicenses_request_set_ttl_seconds(r, request.ttl.count());
        cloudlicenses_request_set_allow_overage(r, overage ? 1 : 0);
        cloudlicenses_request_set_token(r, request.token ? 1 : 0);
        cloudlicenses_request_set_no_borrowed(r, request.no_borrowed ? 1 : 0);
        cloudlicenses_request_set_metadata(r, c_str(request.metadata));
        cloudlicenses_request_set_idempotency_key(r, c_str(request.idempotency_key));
        cloudlicenses_request_set_project(r, c_str(request.project));
        for (const std::string &fallback : request.fallbacks) {
            cloudlicenses_request_add_fallback(r, c_str(fallback));
        }
        for (const JobItem &item : request.with) {
            cloudlicenses_request_add_with(r, c_str(item.product_id), item.count, c_str(item.version));
        }
        cloudlicenses_request_set_wait_ms(r, request.wait.count());
        cloudlicenses_request_on_waiting(r, request.on_waiting ? tell : nullptr, this);
        if (request.canceler) {
            cloudlicenses_request_set_canceler(r, request.canceler->canceler_.get());
        }
    }
    CRequest(const CRequest &) = delete;
    CRequest &operator=(const CRequest &) = delete;

    const cloudlicenses_request *get() const noexcept { return owned_.get(); }

    /// Throws what the callback has thrown, or else the call's error.
    void check(cloudlicenses_error *error, cloudlicenses_lease *granted) const {
        if (thrown_) {
            cloudlicenses_lease_set_undelivered(granted); // the seats may have come meanwhile
            cloudlicenses_error_free(error);
            std::rethrow_exception(thrown_);
        }
        detail::check(error);
    }

private:
    static int tell(void *context, int place, int64_t estimate_ms) noexcept {
        auto *self = static_cast<CRequest *>(context);
        try {
            const std::chrono::milliseconds estimate(estimate_ms);
            self->request_.on_waiting(
                {place, estimate_ms < 0 ? std::nullopt : std::optional(estimate)});
            return 0;
        } catch (...) {
            self->thrown_ = std::current_exception();
            return 1;
        }
    }

    const Request &request_;
    Handle<cloudlicenses_request> owned_;
    std::exception_ptr thrown_;
};

} // namespace detail
} // namespace cloudlicenses
