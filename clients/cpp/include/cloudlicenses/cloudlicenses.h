/* The C interface of the cloudlicenses client (C99).
 *
 * Errors   A function that can fail returns a cloudlicenses_error, which the caller frees, or NULL
 *          on success. After a failure, the handle that it would have made is NULL.
 * Strings  are UTF-8, except paths on Linux, and end with NUL. The library copies what it keeps.
 * NULL     is an error unless a function says otherwise. Getters answer it with "" or 0, and the
 *          _free functions ignore it.
 * Threads  Handles may be used by several threads at once, but must not be freed meanwhile. Options
 *          and requests may be shared once they no longer change. No function is a cancellation
 *          point, and only cloudlicenses_canceler_cancel may be called from a signal handler.
 * fork     Handles belong to the process that made them. In a child they fail with
 *          CLOUDLICENSES_KIND_CONFIG and leave the parent's seats alone, and leases are lost.
 * ABI      There are only opaque pointers, strings and integers. Later releases add functions.
 */
#ifndef CLOUDLICENSES_H
#define CLOUDLICENSES_H

#include <stddef.h>
#include <stdint.h>

#include "codes.h"

/* Define CLOUDLICENSES_STATIC to link the static library on Windows, as its CMake target does. */
#if defined(_WIN32) && !defined(CLOUDLICENSES_STATIC)
#define CLOUDLICENSES_API __declspec(dllimport)
#else
#define CLOUDLICENSES_API
#endif

#ifdef __cplusplus
extern "C" {
#endif

typedef struct cloudlicenses_error cloudlicenses_error;
typedef struct cloudlicenses_options cloudlicenses_options;
typedef struct cloudlicenses_client cloudlicenses_client;
typedef struct cloudlicenses_request cloudlicenses_request;
typedef struct cloudlicenses_canceler cloudlicenses_canceler;
typedef struct cloudlicenses_lease cloudlicenses_lease;
typedef struct cloudlicenses_borrowed cloudlicenses_borrowed;
typedef struct cloudlicenses_verifier cloudlicenses_verifier;
typedef struct cloudlicenses_claims cloudlicenses_claims;
typedef struct cloudlicenses_attributes cloudlicenses_attributes;
typedef struct cloudlicenses_parts cloudlicenses_parts;

/* The version of the library that is loaded, such as "1.2.3". */
CLOUDLICENSES_API const char *cloudlicenses_version(void);
/* The name of this process's account, which `cloudlicenses borrow` takes for the user. Copies it as
 * snprintf does, and returns its whole length. The buffer may be NULL. */
CLOUDLICENSES_API size_t cloudlicenses_login_name(char *buffer, size_t size);

/* ---- Errors. Their strings last as long as the error. ---- */

enum {
    CLOUDLICENSES_KIND_NONE = 0,          /* of NULL */
    CLOUDLICENSES_KIND_REFUSED = 1,       /* the server said no: see the code */
    CLOUDLICENSES_KIND_UNFINISHED = 2,    /* no definite answer came in time */
    CLOUDLICENSES_KIND_LAPSED = 3,        /* no heartbeat came through within TTL and grace */
    CLOUDLICENSES_KIND_CONFIG = 4,        /* a setting, argument or handle is unusable */
    CLOUDLICENSES_KIND_TOKEN = 5,         /* missing, tampered with, or of an unknown key */
    CLOUDLICENSES_KIND_TOKEN_EXPIRED = 6, /* by this machine's clock */
    CLOUDLICENSES_KIND_TOKEN_NOT_YET = 7, /* issued in this machine's future */
    CLOUDLICENSES_KIND_TOKEN_ISSUER = 8,  /* of another tenant */
    CLOUDLICENSES_KIND_SYSTEM = 9,        /* out of memory, threads or descriptors */
    CLOUDLICENSES_KIND_NOT_BORROWED = 10, /* no borrowed seat can be proved; the message says why */
    CLOUDLICENSES_KIND_CANCELED = 11      /* the application has ended a wait */
};

CLOUDLICENSES_API int cloudlicenses_error_kind(const cloudlicenses_error *error);
/* One line for a log. */
CLOUDLICENSES_API const char *cloudlicenses_error_message(const cloudlicenses_error *error);
/* 1 if this is a refusal with that code, such as CLOUDLICENSES_LICENSE_UNAVAILABLE. */
CLOUDLICENSES_API int cloudlicenses_error_is(const cloudlicenses_error *error, const char *code);

/* Of a refusal. The code is "" if a gateway answered in the server's place. */
CLOUDLICENSES_API const char *cloudlicenses_error_code(const cloudlicenses_error *error);
CLOUDLICENSES_API int cloudlicenses_error_status(const cloudlicenses_error *error);
CLOUDLICENSES_API const char *cloudlicenses_error_detail(const cloudlicenses_error *error);
CLOUDLICENSES_API const char *cloudlicenses_error_request_id(const cloudlicenses_error *error);
CLOUDLICENSES_API int cloudlicenses_error_retryable(const cloudlicenses_error *error);
CLOUDLICENSES_API int64_t cloudlicenses_error_retry_after_ms(const cloudlicenses_error *error);
/* The product that a job is refused for; otherwise "". */
CLOUDLICENSES_API const char *cloudlicenses_error_product_id(const cloudlicenses_error *error);
/* If no seat is free, the page that shows who has one; otherwise "". */
CLOUDLICENSES_API const char *cloudlicenses_error_seats_url(const cloudlicenses_error *error);
/* The layer of access control that refused; otherwise "". */
CLOUDLICENSES_API const char *cloudlicenses_error_layer(const cloudlicenses_error *error);

/* Of an unfinished call: 1 if the server may have carried it out. Repeat a checkout with this key
 * to get that seat, charged once. Otherwise the seat comes free after its TTL. */
CLOUDLICENSES_API int cloudlicenses_error_unknown(const cloudlicenses_error *error);
CLOUDLICENSES_API const char *cloudlicenses_error_idempotency_key(const cloudlicenses_error *error);

CLOUDLICENSES_API void cloudlicenses_error_free(cloudlicenses_error *error);

/* ---- Options. cloudlicenses_client_new reports what is wrong with them. "" and 0 mean the
 * default. ---- */

/* NULL if there is no memory. */
CLOUDLICENSES_API cloudlicenses_options *cloudlicenses_options_new(void);
CLOUDLICENSES_API void cloudlicenses_options_free(cloudlicenses_options *options);

/* The tenant's URL. Default: $LICENSE_SERVER_URL, or else that of the settings file. */
CLOUDLICENSES_API void cloudlicenses_options_set_server_url(cloudlicenses_options *options,
                                                            const char *url);
/* Default: $LICENSE_API_KEY, or else that of the settings file. */
CLOUDLICENSES_API void cloudlicenses_options_set_api_key(cloudlicenses_options *options,
                                                         const char *key);
/* The settings file, which is then used instead of the two variables. It is read again when the
 * server refuses its key. Default: $LICENSE_CONFIG_FILE, or else cloudlicenses/license.json in the
 * user's configuration folder or in /etc. */
CLOUDLICENSES_API void cloudlicenses_options_set_config_file(cloudlicenses_options *options,
                                                             const char *path);
/* The product of requests that name none. */
CLOUDLICENSES_API void cloudlicenses_options_set_product_id(cloudlicenses_options *options,
                                                            const char *id);
/* The vendor of requests that name none. */
CLOUDLICENSES_API void cloudlicenses_options_set_vendor_id(cloudlicenses_options *options,
                                                           const char *id);
/* The application's version, for requests that name none. Further products do not get it. */
CLOUDLICENSES_API void cloudlicenses_options_set_version(cloudlicenses_options *options,
                                                         const char *version);
/* The cluster's root key, as the vendors' portal shows it; needs the vendor. Grants, heartbeats and
 * borrowed seats then count only if they are signed under it for that vendor. Build both into the
 * program. Without it, whatever answers at the server's URL is believed. */
CLOUDLICENSES_API void cloudlicenses_options_set_root_key(cloudlicenses_options *options,
                                                          const char *key);
/* The URL of a node, which is tried when the server's URL does not answer. */
CLOUDLICENSES_API void cloudlicenses_options_add_endpoint(cloudlicenses_options *options,
                                                          const char *url);
/* A PEM file of authorities that are trusted instead of the system's and $SSL_CERT_FILE. */
CLOUDLICENSES_API void cloudlicenses_options_set_ca_file(cloudlicenses_options *options,
                                                         const char *path);
/* PEM files, read for each connection. Default: $LICENSE_CLIENT_CERT and $LICENSE_CLIENT_KEY. */
CLOUDLICENSES_API void cloudlicenses_options_set_client_cert(cloudlicenses_options *options,
                                                             const char *path);
CLOUDLICENSES_API void cloudlicenses_options_set_client_key(cloudlicenses_options *options,
                                                            const char *path);
/* Default: this machine's name. */
CLOUDLICENSES_API void cloudlicenses_options_set_hostname(cloudlicenses_options *options,
                                                          const char *name);
/* The version of a vendor's library that is built on this one. */
CLOUDLICENSES_API void cloudlicenses_options_set_lib_version(cloudlicenses_options *options,
                                                             const char *version);
/* Goes before this library's own name in User-Agent. */
CLOUDLICENSES_API void cloudlicenses_options_set_user_agent(cloudlicenses_options *options,
                                                            const char *agent);
/* The file that the fingerprint is made of. Default: the executable. */
CLOUDLICENSES_API void cloudlicenses_options_set_application(cloudlicenses_options *options,
                                                             const char *path);
/* Is sent instead of the computed fingerprint. */
CLOUDLICENSES_API void cloudlicenses_options_set_fingerprint(cloudlicenses_options *options,
                                                             const char *value);
/* Where leases are noted for recovery after a crash, and borrowed seats are kept; "/dev/null" for
 * nowhere. Default: cloudlicenses/leases in the user's cache folder, and cloudlicenses/borrowed in
 * the state folder. */
CLOUDLICENSES_API void cloudlicenses_options_set_lease_dir(cloudlicenses_options *options,
                                                           const char *path);
/* What borrowed seats and the client's verifiers trust: the issuer, compared exactly, and "kid" and
 * "x" of entries of /.well-known/jwks.json. Default: the server on any port, and its keys. A root
 * key takes the place of these keys. */
CLOUDLICENSES_API void cloudlicenses_options_set_issuer(cloudlicenses_options *options,
                                                        const char *url);
CLOUDLICENSES_API void cloudlicenses_options_pin_key(cloudlicenses_options *options, const char *key_id,
                                                     const char *public_key);
/* How long a lease outlasts its TTL while the server is away. */
CLOUDLICENSES_API void cloudlicenses_options_set_grace_ms(cloudlicenses_options *options, int64_t ms);
/* Bounds a call with all its retries. Default: 30 s. */
CLOUDLICENSES_API void cloudlicenses_options_set_timeout_ms(cloudlicenses_options *options, int64_t ms);
/* Bounds one attempt. Default: 7 s. */
CLOUDLICENSES_API void cloudlicenses_options_set_attempt_timeout_ms(cloudlicenses_options *options,
                                                                    int64_t ms);
/* 1 sends each call by itself. Otherwise concurrent calls share a request. */
CLOUDLICENSES_API void cloudlicenses_options_set_separate(cloudlicenses_options *options, int separate);
/* 0 keeps the seats while the program ends, until it closes the client itself. Default: 1. */
CLOUDLICENSES_API void cloudlicenses_options_set_return_at_exit(cloudlicenses_options *options,
                                                                int returns);

/* ---- Clients. One for each process is enough. ---- */

/* Checks the options and starts the thread that sends heartbeats. Sends nothing. */
CLOUDLICENSES_API cloudlicenses_error *cloudlicenses_client_new(const cloudlicenses_options *options,
                                                                cloudlicenses_client **client);
/* The file that the fingerprint is made of; "" if the executable cannot be read. */
CLOUDLICENSES_API const char *cloudlicenses_client_application(const cloudlicenses_client *client);
/* Returns all seats, waiting 3 s at most, and makes later calls fail. The program's ordinary end
 * does this too. What could not be returned is left to the next program. */
CLOUDLICENSES_API void cloudlicenses_client_close(cloudlicenses_client *client);
/* Closes the client first. Its other handles may be freed afterwards. */
CLOUDLICENSES_API void cloudlicenses_client_free(cloudlicenses_client *client);
/* From now on its seats are returned as crashed, so that a restart continues their use without a
 * second charge. Ignores NULL. */
CLOUDLICENSES_API void cloudlicenses_client_set_crashed(cloudlicenses_client *client);
/* Closes all clients at once, and makes new ones fail. The program's ordinary end does this to those
 * with return_at_exit, except on Windows if it ends by ExitProcess, or loads the DLL and has a static C
 * runtime (/MT). */
CLOUDLICENSES_API void cloudlicenses_shutdown(void);
/* For the C++ interface, which passes its std::set_terminate. The first call sets a handler that ends
 * the clients as crashed, and then calls the handler that was there before. Ignores NULL. */
typedef void (*cloudlicenses_terminate_fn)(void);
typedef cloudlicenses_terminate_fn (*cloudlicenses_set_terminate_fn)(cloudlicenses_terminate_fn);
CLOUDLICENSES_API void cloudlicenses_watch_termination(cloudlicenses_set_terminate_fn set);

/* ---- Requests. cloudlicenses_checkout reports what is wrong with them. "" and 0 mean the
 * default. ---- */

/* A request for one seat of the client's product. NULL if there is no memory. */
CLOUDLICENSES_API cloudlicenses_request *cloudlicenses_request_new(const char *user);
CLOUDLICENSES_API void cloudlicenses_request_free(cloudlicenses_request *request);

CLOUDLICENSES_API void cloudlicenses_request_set_product_id(cloudlicenses_request *request,
                                                            const char *id);
/* Default: the client's. With a root key it cannot be another. */
CLOUDLICENSES_API void cloudlicenses_request_set_vendor_id(cloudlicenses_request *request,
                                                           const char *id);
/* Seats, granted all or none. */
CLOUDLICENSES_API void cloudlicenses_request_set_count(cloudlicenses_request *request, int count);
/* The application's version, which the license must cover. Default: the client's. */
CLOUDLICENSES_API void cloudlicenses_request_set_version(cloudlicenses_request *request,
                                                         const char *version);
/* How long the lease lives without a heartbeat: 60 to 86400. Default: 300. */
CLOUDLICENSES_API void cloudlicenses_request_set_ttl_seconds(cloudlicenses_request *request,
                                                             int64_t seconds);
/* 0 declines seats that cost extra. Default: 1, but 0 for a request that waits. */
CLOUDLICENSES_API void cloudlicenses_request_set_allow_overage(cloudlicenses_request *request,
                                                               int allow);
/* 1 asks the server even if this machine has borrowed a seat. */
CLOUDLICENSES_API void cloudlicenses_request_set_no_borrowed(cloudlicenses_request *request,
                                                             int no_borrowed);
/* 1 asks for a signed token. */
CLOUDLICENSES_API void cloudlicenses_request_set_token(cloudlicenses_request *request, int token);
/* A JSON object of up to 4 KiB, which is stored with the lease. */
CLOUDLICENSES_API void cloudlicenses_request_set_metadata(cloudlicenses_request *request,
                                                          const char *json);
/* The key of an unfinished checkout. Default: a new one for each checkout. */
CLOUDLICENSES_API void cloudlicenses_request_set_idempotency_key(cloudlicenses_request *request,
                                                                 const char *key);
/* What the seats are for. The tenant's rules may reserve and limit seats by it. */
CLOUDLICENSES_API void cloudlicenses_request_set_project(cloudlicenses_request *request,
                                                         const char *project);
/* A product or license that may serve in the product's place. Up to 16 are tried in order. */
CLOUDLICENSES_API void cloudlicenses_request_add_fallback(cloudlicenses_request *request,
                                                          const char *id);
/* A further product, which makes the checkout a job: it gets all of its products or none, as one
 * lease. Up to 16. A count of 0 means 1, and the version may be "". */
CLOUDLICENSES_API void cloudlicenses_request_add_with(cloudlicenses_request *request,
                                                      const char *product_id, int count,
                                                      const char *version);

/* ---- Waiting ---- */

/* How long the checkout waits in the queue if no seat is free, also through outages. After that it
 * leaves the queue and is refused with CLOUDLICENSES_LICENSE_UNAVAILABLE. */
CLOUDLICENSES_API void cloudlicenses_request_set_wait_ms(cloudlicenses_request *request, int64_t ms);

/* The first place is 1. The estimate is -1 if there is none. Returns 0 to go on, or 1 to cancel. */
typedef int (*cloudlicenses_waiting_fn)(void *context, int place, int64_t estimated_wait_ms);
/* Has `waiting` called every few seconds while the checkout is in the queue, on the thread that
 * called cloudlicenses_checkout. NULL removes it. */
CLOUDLICENSES_API void cloudlicenses_request_on_waiting(cloudlicenses_request *request,
                                                        cloudlicenses_waiting_fn waiting,
                                                        void *context);

/* Ends waits from another thread or a signal handler. NULL if there is no memory. */
CLOUDLICENSES_API cloudlicenses_canceler *cloudlicenses_canceler_new(void);
CLOUDLICENSES_API void cloudlicenses_request_set_canceler(cloudlicenses_request *request,
                                                          const cloudlicenses_canceler *canceler);
/* Its requests leave the queue and fail with CLOUDLICENSES_KIND_CANCELED, unless they have their
 * seats already. So do those that wait with it later. */
CLOUDLICENSES_API void cloudlicenses_canceler_cancel(cloudlicenses_canceler *canceler);
/* May be called while requests still have it. */
CLOUDLICENSES_API void cloudlicenses_canceler_free(cloudlicenses_canceler *canceler);

/* ---- Leases ---- */

/* Takes seats and keeps them by heartbeats. Blocks until the answer is definite or the timeout or
 * wait is over. With the key of an earlier checkout whose lease has ended, it is lost already, or
 * with a root key refused. It first uses the seats that this machine has borrowed, if they fit,
 * and sends nothing then. */
CLOUDLICENSES_API cloudlicenses_error *cloudlicenses_checkout(cloudlicenses_client *client,
                                                              const cloudlicenses_request *request,
                                                              cloudlicenses_lease **lease);
/* Returns a lease by its ID. If it is this client's own, its heartbeats stop. If it is borrowed
 * on this machine, its proof ends. But once that borrowed seat has served a checkout of this
 * client, it only ends the oldest such lease that is still held, and the seat stays borrowed. */
CLOUDLICENSES_API cloudlicenses_error *cloudlicenses_return(cloudlicenses_client *client,
                                                            const char *lease_id);

/* These copy a string as snprintf does, and return its whole length without the NUL. The buffer
 * may be NULL. All of them can change when the lease is regained after an expiry, and
 * the token changes with each heartbeat. The type is "commit" or "overage". */
CLOUDLICENSES_API size_t cloudlicenses_lease_id(const cloudlicenses_lease *lease, char *buffer,
                                                size_t size);
CLOUDLICENSES_API size_t cloudlicenses_lease_license_id(const cloudlicenses_lease *lease, char *buffer,
                                                        size_t size);
CLOUDLICENSES_API size_t cloudlicenses_lease_product_id(const cloudlicenses_lease *lease, char *buffer,
                                                        size_t size);
CLOUDLICENSES_API size_t cloudlicenses_lease_user(const cloudlicenses_lease *lease, char *buffer,
                                                  size_t size);
CLOUDLICENSES_API size_t cloudlicenses_lease_type(const cloudlicenses_lease *lease, char *buffer,
                                                  size_t size);
CLOUDLICENSES_API size_t cloudlicenses_lease_token(const cloudlicenses_lease *lease, char *buffer,
                                                   size_t size);
CLOUDLICENSES_API int cloudlicenses_lease_count(const cloudlicenses_lease *lease);
CLOUDLICENSES_API int cloudlicenses_lease_overage_count(const cloudlicenses_lease *lease);
/* How many of its seats another lease of the same user or host holds, where the license shares. */
CLOUDLICENSES_API int cloudlicenses_lease_shared_count(const cloudlicenses_lease *lease);
/* 1 if an earlier request with the same idempotency key was granted this lease. */
CLOUDLICENSES_API int cloudlicenses_lease_replayed(const cloudlicenses_lease *lease);
/* 1 if a borrowed seat serves this lease. It is lost with CLOUDLICENSES_KIND_NOT_BORROWED when that
 * ends or is returned. Returning the lease leaves the seat borrowed. */
CLOUDLICENSES_API int cloudlicenses_lease_borrowed(const cloudlicenses_lease *lease);
/* Why the checkout did not use its product's borrowed seat, copied like the strings above; or "". */
CLOUDLICENSES_API size_t cloudlicenses_lease_borrowed_skipped(const cloudlicenses_lease *lease,
                                                              char *buffer, size_t size);
/* Since 1970, UTC. The ends of the license and of its grace are those of the latest reply, and 0 unless
 * the license ends within 14 days or has ended. */
CLOUDLICENSES_API int64_t cloudlicenses_lease_issued_at_ms(const cloudlicenses_lease *lease);
CLOUDLICENSES_API int64_t cloudlicenses_lease_expires_at_ms(const cloudlicenses_lease *lease);
CLOUDLICENSES_API int64_t cloudlicenses_lease_license_ends_at_ms(const cloudlicenses_lease *lease);
CLOUDLICENSES_API int64_t cloudlicenses_lease_grace_ends_at_ms(const cloudlicenses_lease *lease);
/* With a weight: the product whose pool serves the lease, copied like the strings above, and how many
 * of its seats the lease takes. Overage and shared seats count these units. Otherwise "" and 0. */
CLOUDLICENSES_API size_t cloudlicenses_lease_pool_product_id(const cloudlicenses_lease *lease,
                                                             char *buffer, size_t size);
CLOUDLICENSES_API int cloudlicenses_lease_units(const cloudlicenses_lease *lease);
/* Copies the license's attributes as of the last heartbeat. With a root key they are the token's. */
CLOUDLICENSES_API cloudlicenses_error *
cloudlicenses_lease_attributes(const cloudlicenses_lease *lease, cloudlicenses_attributes **attributes);
/* Copies the further leases of a job. They are kept, returned and lost with this one. */
CLOUDLICENSES_API cloudlicenses_error *cloudlicenses_lease_with(const cloudlicenses_lease *lease,
                                                                cloudlicenses_parts **parts);

/* 1 while the product may be used: the lease is neither lost nor returned. Sends nothing. */
CLOUDLICENSES_API int cloudlicenses_lease_held(const cloudlicenses_lease *lease);
/* Why the lease was lost; NULL if it was not. Sends nothing. */
CLOUDLICENSES_API cloudlicenses_error *cloudlicenses_lease_loss(const cloudlicenses_lease *lease);
/* The first refusal since the last successful heartbeat, which the caller frees; or NULL. It stays
 * after a loss. One with a code is the server's, and the lease then lapses without its grace period. */
CLOUDLICENSES_API cloudlicenses_error *cloudlicenses_lease_refusal(const cloudlicenses_lease *lease);

/* 1 says that nobody uses the application, until 0 is set. If somebody waits for its seats, the
 * lease is then lost with CLOUDLICENSES_LEASE_RELEASED. A change is sent at once, in the background. */
CLOUDLICENSES_API cloudlicenses_error *cloudlicenses_lease_set_idle(cloudlicenses_lease *lease,
                                                                    int idle);

/* The library owns `why`, which lasts until the function returns. */
typedef void (*cloudlicenses_lost_fn)(void *context, const cloudlicenses_error *why);
/* Has `lost` called once when the lease is lost, or right away if it is already. It runs on a
 * thread of the client that does nothing else, and may call any function, such as freeing its
 * lease or client. It replaces an earlier one, and waits for that as cloudlicenses_lease_free
 * does; NULL only removes it. */
CLOUDLICENSES_API cloudlicenses_error *
cloudlicenses_lease_on_lost(cloudlicenses_lease *lease, cloudlicenses_lost_fn lost, void *context);

/* For bindings whose caller has failed, or has left before the lease came. Its seats will be returned
 * as crashed, so that the next checkout continues their use without a second charge. Ignores NULL. */
CLOUDLICENSES_API void cloudlicenses_lease_set_undelivered(cloudlicenses_lease *lease);
/* Stops the heartbeats and returns the seats. After a failure it may be called again; after a
 * success, further calls do nothing. If the server ended the lease unnoticed, that is the error.
 * Seats that checkouts with one idempotency key share go back with the last of their leases. */
CLOUDLICENSES_API cloudlicenses_error *cloudlicenses_lease_return(cloudlicenses_lease *lease);
/* Returns the seats first, waiting 3 s at most; the client goes on trying in the background. Waits
 * for the lease's callback if another thread is running it, so do not hold a lock that it takes. */
CLOUDLICENSES_API void cloudlicenses_lease_free(cloudlicenses_lease *lease);

/* ---- Borrowed seats. A file proves them to all programs of this user and machine without a network.
 * They have no heartbeats, and outlast the program. A product ID of "" means the client's. ---- */

/* Borrows seats for 60 s to 30 days. If the product is borrowed already, that seat is extended,
 * whatever else the request says. The request cannot wait, or have fallbacks or further products. Its
 * TTL and key are not used: after an unfinished call, borrow again or return the product. */
CLOUDLICENSES_API cloudlicenses_error *cloudlicenses_borrow(cloudlicenses_client *client,
                                                            const cloudlicenses_request *request,
                                                            int64_t seconds,
                                                            cloudlicenses_borrowed **seat);
/* Proves a borrowed seat, or fails with CLOUDLICENSES_KIND_NOT_BORROWED. Sends nothing. */
CLOUDLICENSES_API cloudlicenses_error *cloudlicenses_find_borrowed(cloudlicenses_client *client,
                                                                   const char *product_id,
                                                                   cloudlicenses_borrowed **seat);
/* Returns a product's seat, also one that cannot be proved any more. The proof ends before anything
 * is sent. After a failure it may be called again. */
CLOUDLICENSES_API cloudlicenses_error *cloudlicenses_return_borrowed(cloudlicenses_client *client,
                                                                     const char *product_id);

/* The strings last as long as the handle. */
CLOUDLICENSES_API const char *cloudlicenses_borrowed_id(const cloudlicenses_borrowed *seat);
CLOUDLICENSES_API const char *cloudlicenses_borrowed_license_id(const cloudlicenses_borrowed *seat);
CLOUDLICENSES_API const char *cloudlicenses_borrowed_product_id(const cloudlicenses_borrowed *seat);
CLOUDLICENSES_API const char *cloudlicenses_borrowed_user(const cloudlicenses_borrowed *seat);
CLOUDLICENSES_API int cloudlicenses_borrowed_count(const cloudlicenses_borrowed *seat);
/* Copies the attributes in the seat's token, as of when this handle was made or last extended. */
CLOUDLICENSES_API cloudlicenses_error *
cloudlicenses_borrowed_attributes(const cloudlicenses_borrowed *seat,
                                  cloudlicenses_attributes **attributes);
/* Proves the seat again, and so sees what other programs have done with it: 0 once it has expired,
 * is returned or cannot be proved, or its client is closed. Sends nothing. */
CLOUDLICENSES_API int64_t cloudlicenses_borrowed_remaining_ms(const cloudlicenses_borrowed *seat);
/* Keeps the seat for at least so long from now. */
CLOUDLICENSES_API cloudlicenses_error *cloudlicenses_borrowed_extend(cloudlicenses_borrowed *seat,
                                                                     int64_t seconds);
/* Like cloudlicenses_return_borrowed, but does nothing if this seat has been returned. */
CLOUDLICENSES_API cloudlicenses_error *cloudlicenses_borrowed_return(cloudlicenses_borrowed *seat);
/* The seat stays borrowed. */
CLOUDLICENSES_API void cloudlicenses_borrowed_free(cloudlicenses_borrowed *seat);

/* ---- Tokens ---- */

/* With a client, it trusts that one's root key, or else pinned keys, or else those of its server, and
 * `issuer` may be NULL for that server on any port. With a NULL client, the issuer (the tenant's URL,
 * compared exactly) and pinned keys are needed, and nothing is ever sent. */
CLOUDLICENSES_API cloudlicenses_error *cloudlicenses_verifier_new(cloudlicenses_client *client,
                                                                  const char *issuer,
                                                                  cloudlicenses_verifier **verifier);
/* Trusts only what is signed under the root key for this vendor, whatever is pinned, and sends nothing.
 * `issuer` may be NULL for any tenant. */
CLOUDLICENSES_API cloudlicenses_error *
cloudlicenses_verifier_with_root_key(const char *root_key, const char *vendor_id, const char *issuer,
                                     cloudlicenses_verifier **verifier);
/* Trusts a key: "kid" and "x" (base64url) of an entry of /.well-known/jwks.json. */
CLOUDLICENSES_API cloudlicenses_error *cloudlicenses_verifier_pin_key(cloudlicenses_verifier *verifier,
                                                                      const char *key_id,
                                                                      const char *public_key);
/* The tolerated difference between the two clocks. Default: 30 s; 0 is none. */
CLOUDLICENSES_API cloudlicenses_error *
cloudlicenses_verifier_set_leeway_ms(cloudlicenses_verifier *verifier, int64_t ms);
CLOUDLICENSES_API void cloudlicenses_verifier_free(cloudlicenses_verifier *verifier);

/* Checks a token's signature, issuer and times. */
CLOUDLICENSES_API cloudlicenses_error *cloudlicenses_verify(cloudlicenses_verifier *verifier,
                                                            const char *token,
                                                            cloudlicenses_claims **claims);

/* The strings last as long as the claims. Times are since 1970, UTC. */
CLOUDLICENSES_API const char *cloudlicenses_claims_lease_id(const cloudlicenses_claims *claims);
CLOUDLICENSES_API const char *cloudlicenses_claims_user(const cloudlicenses_claims *claims);
CLOUDLICENSES_API const char *cloudlicenses_claims_issuer(const cloudlicenses_claims *claims);
CLOUDLICENSES_API const char *cloudlicenses_claims_license_id(const cloudlicenses_claims *claims);
CLOUDLICENSES_API const char *cloudlicenses_claims_product_id(const cloudlicenses_claims *claims);
CLOUDLICENSES_API const char *cloudlicenses_claims_vendor_id(const cloudlicenses_claims *claims);
CLOUDLICENSES_API const char *cloudlicenses_claims_version(const cloudlicenses_claims *claims);
CLOUDLICENSES_API const char *cloudlicenses_claims_type(const cloudlicenses_claims *claims);
CLOUDLICENSES_API const char *cloudlicenses_claims_fingerprint(const cloudlicenses_claims *claims);
CLOUDLICENSES_API int cloudlicenses_claims_count(const cloudlicenses_claims *claims);
CLOUDLICENSES_API int cloudlicenses_claims_borrowed(const cloudlicenses_claims *claims);
CLOUDLICENSES_API int64_t cloudlicenses_claims_issued_at_ms(const cloudlicenses_claims *claims);
CLOUDLICENSES_API int64_t cloudlicenses_claims_expires_at_ms(const cloudlicenses_claims *claims);
/* These copy the license's attributes, and the further leases of a job. */
CLOUDLICENSES_API cloudlicenses_error *
cloudlicenses_claims_attributes(const cloudlicenses_claims *claims,
                                cloudlicenses_attributes **attributes);
CLOUDLICENSES_API cloudlicenses_error *cloudlicenses_claims_with(const cloudlicenses_claims *claims,
                                                                 cloudlicenses_parts **parts);
CLOUDLICENSES_API void cloudlicenses_claims_free(cloudlicenses_claims *claims);

/* ---- Attributes, and the further leases of a job. Both are copies that never change, and that the
 * caller frees. Their strings last until then. An index past the end is like NULL. ---- */

/* The value of an attribute; "" if there is none of that name. */
CLOUDLICENSES_API const char *cloudlicenses_attributes_get(const cloudlicenses_attributes *attributes,
                                                           const char *name);
CLOUDLICENSES_API size_t cloudlicenses_attributes_size(const cloudlicenses_attributes *attributes);
/* The names are sorted. */
CLOUDLICENSES_API const char *cloudlicenses_attributes_name(const cloudlicenses_attributes *attributes,
                                                            size_t index);
CLOUDLICENSES_API void cloudlicenses_attributes_free(cloudlicenses_attributes *attributes);

/* The parts are in the order of the request. */
CLOUDLICENSES_API size_t cloudlicenses_parts_size(const cloudlicenses_parts *parts);
CLOUDLICENSES_API const char *cloudlicenses_parts_lease_id(const cloudlicenses_parts *parts,
                                                           size_t index);
CLOUDLICENSES_API const char *cloudlicenses_parts_product_id(const cloudlicenses_parts *parts,
                                                             size_t index);
CLOUDLICENSES_API const char *cloudlicenses_parts_license_id(const cloudlicenses_parts *parts,
                                                             size_t index);
CLOUDLICENSES_API int cloudlicenses_parts_count(const cloudlicenses_parts *parts, size_t index);
/* Only a lease has it. */
CLOUDLICENSES_API int cloudlicenses_parts_overage_count(const cloudlicenses_parts *parts, size_t index);
/* Only claims have these two. */
CLOUDLICENSES_API const char *cloudlicenses_parts_vendor_id(const cloudlicenses_parts *parts,
                                                            size_t index);
CLOUDLICENSES_API const char *cloudlicenses_parts_version(const cloudlicenses_parts *parts,
                                                          size_t index);
CLOUDLICENSES_API cloudlicenses_error *
cloudlicenses_parts_attributes(const cloudlicenses_parts *parts, size_t index,
                               cloudlicenses_attributes **attributes);
CLOUDLICENSES_API void cloudlicenses_parts_free(cloudlicenses_parts *parts);

#ifdef __cplusplus
}
#endif

#endif
