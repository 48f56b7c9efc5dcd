// The C++17 interface of the cloudlicenses client. It is all in headers, over cloudlicenses.h, so it
// works with any compiler and standard library. The rules for threads and fork are given there.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "borrowed.hpp"
#include "errors.hpp"
#include "job.hpp"
#include "request.hpp"

namespace cloudlicenses {

/// The name of this process's account, which `cloudlicenses borrow` takes for the user.
inline std::string login_name() { return detail::copied(cloudlicenses_login_name); }

/// The settings of a Client. Empty and zero mean the default.
struct Options {
    std::string server_url; ///< the tenant's URL; default: $LICENSE_SERVER_URL, or the settings file
    std::string api_key;    ///< default: $LICENSE_API_KEY, or the settings file
    std::string product_id; ///< of requests that name none

    std::vector<std::string> endpoints; ///< nodes to try when server_url does not answer
    std::string ca_file;                ///< PEM; trusted instead of the system's authorities
    std::string client_cert;            ///< PEM file; default: $LICENSE_CLIENT_CERT
    std::string client_key;             ///< PEM file; default: $LICENSE_CLIENT_KEY

    std::string hostname;    ///< default: this machine's name
    std::string lib_version; ///< of a vendor's library that is built on this one
    std::string user_agent;  ///< goes before this library's own name
    std::string application; ///< the file that the fingerprint is made of; default: the executable
    std::string fingerprint; ///< is sent instead of the computed one
    std::string lease_dir;   ///< for recovery after a crash, and borrowed seats; "/dev/null" for none

    std::chrono::milliseconds grace{0};           ///< how long a lease outlasts its TTL offline
    std::chrono::milliseconds timeout{0};         ///< of a call with its retries; default: 30 s
    std::chrono::milliseconds attempt_timeout{0}; ///< default: 7 s
    bool separate = false;                        ///< concurrent calls do not share a request

    /// What borrowed seats and the client's verifiers trust. Default: the server on any port.
    std::string issuer{};
    /// Maps "kid" to "x" of entries of /.well-known/jwks.json. Default: the server's keys.
    std::map<std::string, std::string> pinned_keys{};

    std::string vendor_id{}; ///< of requests that name none
    /// The cluster's root key, as the vendors' portal shows it; needs vendor_id. Grants, heartbeats and
    /// borrowed seats then count only if they are signed under it for that vendor. Build both into the
    /// program. Without it, whatever answers at the server's URL is believed.
    std::string root_key{};
    /// The settings file, which is then used instead of the two variables. Default:
    /// $LICENSE_CONFIG_FILE, or cloudlicenses/license.json in the user's configuration folder or /etc.
    std::string config_file{};
    std::string version{}; ///< the application's, for requests that name none
    /// False keeps the seats while the program ends, until it closes or destroys the client.
    bool return_at_exit = true;
};

/// Seats, which are kept by heartbeats and returned by the destructor (waiting 3 s at most). If an
/// exception other than CanceledError destroys the lease, they are returned as crashed.
class [[nodiscard]] Lease {
public:
    using Time = std::chrono::time_point<std::chrono::system_clock, std::chrono::milliseconds>;

    /// A lease that holds nothing, like one that was moved from.
    Lease() = default;

    /// These can change when the lease is regained after an expiry.
    std::string id() const { return text(cloudlicenses_lease_id); }
    std::string license_id() const { return text(cloudlicenses_lease_license_id); }
    std::string product_id() const { return text(cloudlicenses_lease_product_id); }
    std::string user() const { return text(cloudlicenses_lease_user); }
    /// "commit", or "overage" if any seat costs extra.
    std::string type() const { return text(cloudlicenses_lease_type); }
    /// The latest token; empty unless the request asked for one, or the lease is verified or borrowed.
    std::string token() const { return text(cloudlicenses_lease_token); }
    int count() const noexcept { return cloudlicenses_lease_count(handle()); }
    int overage_count() const noexcept { return cloudlicenses_lease_overage_count(handle()); }
    /// How many of its seats another lease of the same user or host holds, where the license shares.
    int shared_count() const noexcept { return cloudlicenses_lease_shared_count(handle()); }
    /// Whether an earlier request with the same idempotency key was granted this lease.
    bool replayed() const noexcept { return cloudlicenses_lease_replayed(handle()) != 0; }
    /// Whether a borrowed seat serves this lease. It is lost with NotBorrowedError when that ends or is
    /// returned. Returning the lease leaves the seat borrowed.
    bool borrowed() const noexcept { return cloudlicenses_lease_borrowed(handle()) != 0; }
    /// Why the checkout did not use its product's borrowed seat; otherwise empty.
    std::string borrowed_skipped() const { return text(cloudlicenses_lease_borrowed_skipped); }
    Time issued_at() const noexcept {
        return moment(cloudlicenses_lease_issued_at_ms).value_or(Time());
    }
    /// When the lease ends without another heartbeat, by the server's clock.
    Time expires_at() const noexcept {
        return moment(cloudlicenses_lease_expires_at_ms).value_or(Time());
    }
    /// As of the latest reply, if the license ends within 14 days or has ended.
    std::optional<Time> license_ends_at() const noexcept {
        return moment(cloudlicenses_lease_license_ends_at_ms);
    }
    /// From then on, heartbeats are refused.
    std::optional<Time> grace_ends_at() const noexcept {
        return moment(cloudlicenses_lease_grace_ends_at_ms);
    }
    /// With a weight: the product whose pool serves the lease, and how many of its seats the lease
    /// takes. Overage and shared seats count these units. Otherwise empty and 0.
    std::string pool_product_id() const { return text(cloudlicenses_lease_pool_product_id); }
    int units() const noexcept { return cloudlicenses_lease_units(handle()); }
    /// The license's attributes as of the last heartbeat. With a root key they are the token's.
    std::map<std::string, std::string> attributes() const {
        return detail::attributes_of(cloudlicenses_lease_attributes, handle());
    }
    /// The further leases of a job, in the request's order. They are kept, returned and lost with this.
    std::vector<JobPart> with() const { return detail::parts_of(cloudlicenses_lease_with, handle()); }

    /// Whether the product may be used: the lease is neither lost nor returned. Sends nothing.
    bool held() const noexcept { return cloudlicenses_lease_held(handle()) != 0; }
    /// Throws the LapsedError or RefusedError by which the lease was lost, if it was.
    void throw_if_lost() const { detail::check(cloudlicenses_lease_loss(handle())); }
    /// The first refusal since the last successful heartbeat. It stays after a loss. One with a code()
    /// is the server's, and the lease then lapses without its grace period.
    std::optional<RefusedError> refusal() const {
        const detail::Handle<cloudlicenses_error> error{cloudlicenses_lease_refusal(handle()),
                                                        cloudlicenses_error_free};
        return error ? std::optional(RefusedError(error.get())) : std::nullopt;
    }

    /// Says whether nobody uses the application. If somebody waits for the seats of an idle lease,
    /// it is lost with LeaseReleasedError. A change is sent at once, in the background.
    void set_idle(bool idle) { detail::check(cloudlicenses_lease_set_idle(handle(), idle ? 1 : 0)); }

    /// Has `lost` called once when the lease is lost, or right away if it is already. It runs on a
    /// thread of the client and may destroy the lease; what it throws is dropped. Other threads that
    /// destroy the lease or call on_lost wait for it. Calls of on_lost must not overlap.
    void on_lost(std::function<void(const Error &)> lost) {
        auto next = lost ? std::make_unique<Callback>(std::move(lost)) : nullptr;
        // The old callback is gone before the new one can run, and destroy this lease.
        detail::check(cloudlicenses_lease_on_lost(handle(), nullptr, nullptr));
        parts_->lost = std::move(next);
        if (parts_->lost) {
            detail::check(cloudlicenses_lease_on_lost(handle(), report, parts_->lost.get()));
        }
    }

    /// Returns the seats now, and throws if that fails or the server ended the lease unnoticed.
    void give_back() {
        if (parts_) {
            parts_->note_crash();
        }
        detail::check(cloudlicenses_lease_return(handle()));
    }

private:
    friend class Client;
    using Callback = std::function<void(const Error &)>;

    // Destroyed from the last to the first: the lease goes while the others are still there.
    struct Parts {
        ~Parts() { note_crash(); }
        void note_crash() const {
            if (block.is_left_by_error()) {
                cloudlicenses_lease_set_undelivered(lease.get());
            }
        }

        detail::Block block;
        std::shared_ptr<cloudlicenses_client> client;
        std::unique_ptr<Callback> lost;
        detail::Handle<cloudlicenses_lease> lease{nullptr, cloudlicenses_lease_free};
    };

    cloudlicenses_lease *handle() const noexcept { return parts_ ? parts_->lease.get() : nullptr; }

    std::string text(size_t (*get)(const cloudlicenses_lease *, char *, size_t)) const {
        return detail::copied(get, handle());
    }

    std::optional<Time> moment(int64_t (*get)(const cloudlicenses_lease *)) const noexcept {
        const int64_t ms = get(handle());
        return ms != 0 ? std::optional(Time(std::chrono::milliseconds(ms))) : std::nullopt;
    }

    static void report(void *context, const cloudlicenses_error *why) noexcept {
        try {
            // Moved here, as it may destroy the lease that owns it.
            const Callback lost = std::move(*static_cast<Callback *>(context));
            try {
                detail::raise(why);
            } catch (const Error &error) {
                lost(error);
            }
        } catch (...) { // nobody is there to catch it
        }
    }

    std::unique_ptr<Parts> parts_;
};

/// Talks to one tenant's server. Copies share one client, which closes when the last of them and
/// of its leases, borrowed seats and verifiers is destroyed.
class Client {
public:
    /// Sends nothing. Throws ConfigError.
    explicit Client(const Options &options = {}) {
        using detail::c_str;
        const detail::Handle<cloudlicenses_options> owned{cloudlicenses_options_new(),
                                                          cloudlicenses_options_free};
        cloudlicenses_options *o = owned.get();
        cloudlicenses_options_set_server_url(o, c_str(options.server_url));
        cloudlicenses_options_set_api_key(o, c_str(options.api_key));
        cloudlicenses_options_set_product_id(o, c_str(options.product_id));
        cloudlicenses_options_set_vendor_id(o, c_str(options.vendor_id));
        cloudlicenses_options_set_version(o, c_str(options.version));
        cloudlicenses_options_set_root_key(o, c_str(options.root_key));
        cloudlicenses_options_set_config_file(o, c_str(options.config_file));
        for (const std::string &endpoint : options.endpoints) {
            cloudlicenses_options_add_endpoint(o, c_str(endpoint));
        }
        cloudlicenses_options_set_ca_file(o, c_str(options.ca_file));
        cloudlicenses_options_set_client_cert(o, c_str(options.client_cert));
        cloudlicenses_options_set_client_key(o, c_str(options.client_key));
        cloudlicenses_options_set_hostname(o, c_str(options.hostname));
        cloudlicenses_options_set_lib_version(o, c_str(options.lib_version));
        cloudlicenses_options_set_user_agent(o, c_str(options.user_agent));
        cloudlicenses_options_set_application(o, c_str(options.application));
        cloudlicenses_options_set_fingerprint(o, c_str(options.fingerprint));
        cloudlicenses_options_set_lease_dir(o, c_str(options.lease_dir));
        cloudlicenses_options_set_grace_ms(o, options.grace.count());
        cloudlicenses_options_set_timeout_ms(o, options.timeout.count());
        cloudlicenses_options_set_attempt_timeout_ms(o, options.attempt_timeout.count());
        cloudlicenses_options_set_separate(o, options.separate ? 1 : 0);
        cloudlicenses_options_set_return_at_exit(o, options.return_at_exit ? 1 : 0);
        cloudlicenses_options_set_issuer(o, c_str(options.issuer));
        for (const auto &[id, key] : options.pinned_keys) {
            cloudlicenses_options_pin_key(o, c_str(id), c_str(key));
        }
        cloudlicenses_client *client = nullptr;
        detail::check(cloudlicenses_client_new(o, &client));
        client_.reset(client, cloudlicenses_client_free);
        detail::watch_termination();
    }

    /// Takes one seat of the client's product.
    Lease checkout(const std::string &user) const {
        Request request;
        request.user = user;
        return checkout(request);
    }

    /// Takes seats. Throws a RefusedError if the server says no, and UnfinishedError if it says
    /// nothing definite. With the key of a checkout whose lease has ended, the lease is lost already,
    /// or with a root key refused. It first uses the seats that this machine has borrowed, if they
    /// fit, and sends nothing then.
    Lease checkout(const Request &request) const {
        detail::CRequest c_request(request);
        Lease lease;
        lease.parts_ = std::make_unique<Lease::Parts>();
        lease.parts_->client = client_;
        cloudlicenses_lease *granted = nullptr;
        cloudlicenses_error *error = cloudlicenses_checkout(client_.get(), c_request.get(), &granted);
        lease.parts_->lease.reset(granted);
        c_request.check(error, granted);
        return lease;
    }

    /// Borrows seats for a minute to 30 days. If the product is borrowed already, that seat is
    /// extended, whatever else the request says. The request cannot wait, or have fallbacks or further
    /// products. Its TTL and key are not used: after an UnfinishedError, borrow again or return the
    /// product.
    BorrowedSeat borrow(const Request &request, std::chrono::seconds duration) const {
        const detail::CRequest c_request(request);
        cloudlicenses_borrowed *seat = nullptr;
        detail::check(cloudlicenses_borrow(client_.get(), c_request.get(), duration.count(), &seat));
        return {client_, seat};
    }

    /// Proves the borrowed seat of a product, by default the client's, or throws NotBorrowedError.
    /// Sends nothing.
    BorrowedSeat borrowed(const std::string &product_id = {}) const {
        cloudlicenses_borrowed *seat = nullptr;
        detail::check(cloudlicenses_find_borrowed(client_.get(), detail::c_str(product_id), &seat));
        return {client_, seat};
    }

    /// Returns a product's borrowed seat, also one that cannot be proved any more. The proof ends
    /// before anything is sent. After a failure it may be called again.
    void give_back_borrowed(const std::string &product_id = {}) const {
        detail::check(cloudlicenses_return_borrowed(client_.get(), detail::c_str(product_id)));
    }

    /// Returns a lease by its ID. If it is this client's own, its heartbeats stop. If it is borrowed
    /// on this machine, its proof ends. But once that borrowed seat has served a checkout of this
    /// client, it only ends the oldest such lease that is still held, and the seat stays borrowed.
    void give_back(const std::string &lease_id) const {
        detail::check(cloudlicenses_return(client_.get(), detail::c_str(lease_id)));
    }

    /// The file that the fingerprint is made of.
    std::string application() const { return cloudlicenses_client_application(client_.get()); }

    /// Returns all seats, waiting 3 s at most, and makes later calls fail. From a destructor that an
    /// exception runs, it returns them as crashed.
    void close() const noexcept {
        if (block_.is_left_by_error()) {
            cloudlicenses_client_set_crashed(client_.get());
        }
        cloudlicenses_client_close(client_.get());
    }

private:
    friend class Verifier;
    std::shared_ptr<cloudlicenses_client> client_;
    detail::Block block_;
};

/// What a token says.
struct Claims {
    using Time = Lease::Time;

    std::string lease_id, user, issuer, license_id, product_id, type, fingerprint;
    int count = 0;
    Time issued_at, expires_at;
    bool borrowed = false;
    std::string vendor_id{}, version{};
    std::map<std::string, std::string> attributes{};
    std::vector<JobPart> with{}; ///< the further leases of a job
};

/// Checks tokens without asking the server about their leases.
class Verifier {
public:
    /// Trusts the client's root key, or else fetches keys from its server, once an hour. Unless an
    /// issuer is given, tokens must be of that server, on any port.
    explicit Verifier(const Client &client, const std::string &issuer = {}) : client_(client.client_) {
        open(issuer);
    }

    /// Never sends anything. `keys` maps "kid" to "x" of the entries of /.well-known/jwks.json.
    Verifier(const std::string &issuer, const std::map<std::string, std::string> &keys) {
        open(issuer);
        for (const auto &[id, key] : keys) {
            pin_key(id, key);
        }
    }

    /// Trusts what is signed under the root key for this vendor, by default for any tenant. Never sends
    /// anything.
    static Verifier with_root_key(const std::string &root_key, const std::string &vendor_id,
                                  const std::string &issuer = {}) {
        using detail::c_str;
        cloudlicenses_verifier *opened = nullptr;
        detail::check(cloudlicenses_verifier_with_root_key(c_str(root_key), c_str(vendor_id),
                                                           c_str(issuer), &opened));
        Verifier verifier;
        verifier.verifier_.reset(opened);
        return verifier;
    }

    /// Trusts a key, and from now on only pinned keys. A root key takes their place.
    void pin_key(const std::string &key_id, const std::string &public_key) {
        detail::check(cloudlicenses_verifier_pin_key(verifier_.get(), detail::c_str(key_id),
                                                     detail::c_str(public_key)));
    }

    /// Sets the tolerated difference between the two clocks, 30 s by default.
    void set_leeway(std::chrono::milliseconds leeway) {
        detail::check(cloudlicenses_verifier_set_leeway_ms(verifier_.get(), leeway.count()));
    }

    /// Checks the signature, issuer and times. Throws a TokenError, or why no keys could be fetched.
    Claims verify(const std::string &token) const {
        if (token.find('\0') != std::string::npos) {
            throw TokenError("not a valid lease token: it has a NUL character in it");
        }
        cloudlicenses_claims *c = nullptr;
        detail::check(cloudlicenses_verify(verifier_.get(), token.c_str(), &c));
        const detail::Handle<cloudlicenses_claims> owned{c, cloudlicenses_claims_free};
        return {cloudlicenses_claims_lease_id(c),
                cloudlicenses_claims_user(c),
                cloudlicenses_claims_issuer(c),
                cloudlicenses_claims_license_id(c),
                cloudlicenses_claims_product_id(c),
                cloudlicenses_claims_type(c),
                cloudlicenses_claims_fingerprint(c),
                cloudlicenses_claims_count(c),
                Claims::Time(std::chrono::milliseconds(cloudlicenses_claims_issued_at_ms(c))),
                Claims::Time(std::chrono::milliseconds(cloudlicenses_claims_expires_at_ms(c))),
                cloudlicenses_claims_borrowed(c) != 0,
                cloudlicenses_claims_vendor_id(c),
                cloudlicenses_claims_version(c),
                detail::attributes_of(cloudlicenses_claims_attributes, c),
                detail::parts_of(cloudlicenses_claims_with, c)};
    }

private:
    Verifier() = default;

    void open(const std::string &issuer) {
        cloudlicenses_verifier *verifier = nullptr;
        detail::check(cloudlicenses_verifier_new(client_.get(), detail::c_str(issuer), &verifier));
        verifier_.reset(verifier);
    }

    std::shared_ptr<cloudlicenses_client> client_;
    detail::Handle<cloudlicenses_verifier> verifier_{nullptr, cloudlicenses_verifier_free};
};

} // namespace cloudlicenses
