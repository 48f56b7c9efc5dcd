// The C functions for errors, options, requests and cancelers.
#include "border.hpp"

namespace cloudlicenses::core {
namespace {

// Stands for an error that there is no memory for. Only its address counts.
char no_memory;

bool is_real(const cloudlicenses_error *error) {
    return error != nullptr && static_cast<const void *>(error) != &no_memory;
}

template <class T> T fact_of(const cloudlicenses_error *error, T Failure::*member) {
    return is_real(error) ? reinterpret_cast<const Failure *>(error)->*member : T();
}

const char *string_of(const cloudlicenses_error *error, std::string Failure::*member) {
    return is_real(error) ? (reinterpret_cast<const Failure *>(error)->*member).c_str() : "";
}

template <class Value, class Use>
void use_text(Draft<Value> *draft, const char *name, const char *text, const Use &use) noexcept {
    if (draft == nullptr) {
        return;
    }
    if (text == nullptr) {
        draft->null = draft->null != nullptr ? draft->null : name;
        return;
    }
    try {
        use(draft->value);
    } catch (const std::exception &) {
        draft->exhausted = true;
    }
}

template <class Value>
void set_text(Draft<Value> *draft, std::string Value::*member, const char *name, const char *text) {
    use_text(draft, name, text, [&](Value &value) { value.*member = text; });
}

template <class Value, class T> void set_plain(Draft<Value> *draft, T Value::*member, T plain) {
    if (draft != nullptr) {
        draft->value.*member = plain;
    }
}

} // namespace

cloudlicenses_error *error_of(const Failure &failure) noexcept try {
    return reinterpret_cast<cloudlicenses_error *>(new Failure(failure));
} catch (const std::exception &) {
    return reinterpret_cast<cloudlicenses_error *>(&no_memory);
}

cloudlicenses_error *current_error() noexcept try {
    try {
        throw;
    } catch (const Failure &failure) {
        return error_of(failure);
    } catch (const std::exception &other) {
        return error_of({CLOUDLICENSES_KIND_SYSTEM, std::string("license client: ") + other.what()});
    }
} catch (...) {
    return reinterpret_cast<cloudlicenses_error *>(&no_memory);
}

} // namespace cloudlicenses::core

using namespace cloudlicenses::core;

const char *cloudlicenses_version() { return library_version; }

int cloudlicenses_error_kind(const cloudlicenses_error *error) {
    return error == nullptr || is_real(error) ? fact_of(error, &Failure::kind)
                                              : CLOUDLICENSES_KIND_SYSTEM;
}

const char *cloudlicenses_error_message(const cloudlicenses_error *error) {
    return error == nullptr || is_real(error) ? string_of(error, &Failure::message)
                                              : "license client: out of memory";
}

int cloudlicenses_error_is(const cloudlicenses_error *error, const char *code) {
    return is_real(error) && code != nullptr && reinterpret_cast<const Failure *>(error)->is(code) ? 1
                                                                                                   : 0;
}

const char *cloudlicenses_error_code(const cloudlicenses_error *error) {
    return string_of(error, &Failure::code);
}

const char *cloudlicenses_error_detail(const cloudlicenses_error *error) {
    return string_of(error, &Failure::detail);
}

const char *cloudlicenses_error_seats_url(const cloudlicenses_error *error) {
    return string_of(error, &Failure::seats_url);
}

const char *cloudlicenses_error_layer(const cloudlicenses_error *error) {
    return string_of(error, &Failure::layer);
}

const char *cloudlicenses_error_request_id(const cloudlicenses_error *error) {
    return string_of(error, &Failure::request_id);
}

const char *cloudlicenses_error_product_id(const cloudlicenses_error *error) {
    return string_of(error, &Failure::product_id);
}

const char *cloudlicenses_error_idempotency_key(const cloudlicenses_error *error) {
    return string_of(error, &Failure::idempotency_key);
}

int cloudlicenses_error_status(const cloudlicenses_error *error) {
    return fact_of(error, &Failure::status);
}

int cloudlicenses_error_retryable(const cloudlicenses_error *error) {
    return fact_of(error, &Failure::retryable) ? 1 : 0;
}

int cloudlicenses_error_unknown(const cloudlicenses_error *error) {
    return fact_of(error, &Failure::unknown) ? 1 : 0;
}

int64_t cloudlicenses_error_retry_after_ms(const cloudlicenses_error *error) {
    return fact_of(error, &Failure::retry_after).count();
}

void cloudlicenses_error_free(cloudlicenses_error *error) {
    if (is_real(error)) {
        delete reinterpret_cast<Failure *>(error);
    }
}

cloudlicenses_options *cloudlicenses_options_new() { return new (std::nothrow) cloudlicenses_options; }

void cloudlicenses_options_free(cloudlicenses_options *options) { delete options; }

void cloudlicenses_options_add_endpoint(cloudlicenses_options *options, const char *url) {
    use_text(options, "an endpoint", url,
             [url](Wishes &wishes) { wishes.endpoints.emplace_back(url); });
}

void cloudlicenses_options_set_server_url(cloudlicenses_options *options, const char *url) {
    set_text(options, &Wishes::server_url, "server_url", url);
}

void cloudlicenses_options_set_api_key(cloudlicenses_options *options, const char *key) {
    set_text(options, &Wishes::api_key, "api_key", key);
}

void cloudlicenses_options_set_product_id(cloudlicenses_options *options, const char *id) {
    set_text(options, &Wishes::product_id, "product_id", id);
}

void cloudlicenses_options_set_vendor_id(cloudlicenses_options *options, const char *id) {
    set_text(options, &Wishes::vendor_id, "vendor_id", id);
}

void cloudlicenses_options_set_version(cloudlicenses_options *options, const char *version) {
    set_text(options, &Wishes::version, "version", version);
}

void cloudlicenses_options_set_root_key(cloudlicenses_options *options, const char *key) {
    set_text(options, &Wishes::root_key, "root_key", key);
}

void cloudlicenses_options_set_config_file(cloudlicenses_options *options, const char *path) {
    set_text(options, &Wishes::config_file, "config_file", path);
}

void cloudlicenses_options_set_ca_file(cloudlicenses_options *options, const char *path) {
    set_text(options, &Wishes::ca_file, "ca_file", path);
}

void cloudlicenses_options_set_client_cert(cloudlicenses_options *options, const char *path) {
    set_text(options, &Wishes::client_cert, "client_cert", path);
}

void cloudlicenses_options_set_client_key(cloudlicenses_options *options, const char *path) {
    set_text(options, &Wishes::client_key, "client_key", path);
}

void cloudlicenses_options_set_hostname(cloudlicenses_options *options, const char *name) {
    set_text(options, &Wishes::hostname, "hostname", name);
}

void cloudlicenses_options_set_lib_version(cloudlicenses_options *options, const char *version) {
    set_text(options, &Wishes::lib_version, "lib_version", version);
}

void cloudlicenses_options_set_user_agent(cloudlicenses_options *options, const char *agent) {
    set_text(options, &Wishes::user_agent, "user_agent", agent);
}

void cloudlicenses_options_set_application(cloudlicenses_options *options, const char *path) {
    set_text(options, &Wishes::application, "application", path);
}

void cloudlicenses_options_set_fingerprint(cloudlicenses_options *options, const char *value) {
    set_text(options, &Wishes::fingerprint, "fingerprint", value);
}

void cloudlicenses_options_set_lease_dir(cloudlicenses_options *options, const char *path) {
    set_text(options, &Wishes::lease_dir, "lease_dir", path);
}

void cloudlicenses_options_set_issuer(cloudlicenses_options *options, const char *url) {
    set_text(options, &Wishes::issuer, "issuer", url);
}

void cloudlicenses_options_pin_key(cloudlicenses_options *options, const char *key_id,
                                   const char *public_key) {
    use_text(options, "a pinned key or its ID", key_id != nullptr ? public_key : nullptr,
             [&](Wishes &wishes) { wishes.pins[key_id] = public_key; });
}

void cloudlicenses_options_set_grace_ms(cloudlicenses_options *options, int64_t ms) {
    set_plain(options, &Wishes::grace, Duration(ms));
}

void cloudlicenses_options_set_timeout_ms(cloudlicenses_options *options, int64_t ms) {
    set_plain(options, &Wishes::timeout, Duration(ms));
}

void cloudlicenses_options_set_attempt_timeout_ms(cloudlicenses_options *options, int64_t ms) {
    set_plain(options, &Wishes::attempt_timeout, Duration(ms));
}

void cloudlicenses_options_set_separate(cloudlicenses_options *options, int separate) {
    set_plain(options, &Wishes::separate, separate != 0);
}

void cloudlicenses_options_set_return_at_exit(cloudlicenses_options *options, int returns) {
    set_plain(options, &Wishes::return_at_exit, returns != 0);
}

cloudlicenses_request *cloudlicenses_request_new(const char *user) {
    auto *request = new (std::nothrow) cloudlicenses_request;
    set_text(request, &Checkout::user, "user", user);
    return request;
}

void cloudlicenses_request_free(cloudlicenses_request *request) { delete request; }

void cloudlicenses_request_set_product_id(cloudlicenses_request *request, const char *id) {
    set_text(request, &Checkout::product_id, "product_id", id);
}

void cloudlicenses_request_set_vendor_id(cloudlicenses_request *request, const char *id) {
    set_text(request, &Checkout::vendor_id, "vendor_id", id);
}

void cloudlicenses_request_set_version(cloudlicenses_request *request, const char *version) {
    set_text(request, &Checkout::version, "version", version);
}

void cloudlicenses_request_set_metadata(cloudlicenses_request *request, const char *json) {
    set_text(request, &Checkout::metadata, "metadata", json);
}

void cloudlicenses_request_set_idempotency_key(cloudlicenses_request *request, const char *key) {
    set_text(request, &Checkout::idempotency_key, "idempotency_key", key);
}

void cloudlicenses_request_set_count(cloudlicenses_request *request, int count) {
    set_plain(request, &Checkout::count, count);
}

void cloudlicenses_request_set_ttl_seconds(cloudlicenses_request *request, int64_t seconds) {
    set_plain(request, &Checkout::ttl_seconds, seconds);
}

void cloudlicenses_request_set_allow_overage(cloudlicenses_request *request, int allow) {
    set_plain(request, &Checkout::allow_overage, std::optional(allow != 0));
}

void cloudlicenses_request_set_token(cloudlicenses_request *request, int token) {
    set_plain(request, &Checkout::token, token != 0);
}

void cloudlicenses_request_set_no_borrowed(cloudlicenses_request *request, int no_borrowed) {
    set_plain(request, &Checkout::no_borrowed, no_borrowed != 0);
}

void cloudlicenses_request_set_project(cloudlicenses_request *request, const char *project) {
    set_text(request, &Checkout::project, "project", project);
}

void cloudlicenses_request_add_fallback(cloudlicenses_request *request, const char *id) {
    use_text(request, "a fallback", id, [id](Checkout &wanted) { wanted.fallbacks.emplace_back(id); });
}

void cloudlicenses_request_add_with(cloudlicenses_request *request, const char *product_id, int count,
                                    const char *version) {
    use_text(request, "a further product or its version", version != nullptr ? product_id : nullptr,
             [&](Checkout &wanted) {
                 Part &part = wanted.with.emplace_back();
                 part.product_id = product_id;
                 part.count = count;
                 part.version = version;
             });
}

void cloudlicenses_request_set_wait_ms(cloudlicenses_request *request, int64_t ms) {
    set_plain(request, &Checkout::wait, Duration(ms));
}

void cloudlicenses_request_on_waiting(cloudlicenses_request *request, cloudlicenses_waiting_fn waiting,
                                      void *context) {
    if (request != nullptr) {
        request->watch.function = waiting;
        request->watch.context = context;
    }
}

void cloudlicenses_request_set_canceler(cloudlicenses_request *request,
                                        const cloudlicenses_canceler *canceler) {
    if (request != nullptr && canceler != nullptr) {
        request->watch.canceled = canceler->canceled;
    } else if (request != nullptr && request->null == nullptr) {
        request->null = "canceler";
    }
}

cloudlicenses_canceler *cloudlicenses_canceler_new() try {
    return new cloudlicenses_canceler;
} catch (const std::exception &) {
    return nullptr;
}

void cloudlicenses_canceler_cancel(cloudlicenses_canceler *canceler) {
    static_assert(std::atomic<bool>::is_always_lock_free, "signal handlers call this");
    if (canceler != nullptr) {
        *canceler->canceled = true;
    }
}

void cloudlicenses_canceler_free(cloudlicenses_canceler *canceler) { delete canceler; }
