// The C functions for clients, leases and tokens.
#include "border.hpp"

using namespace cloudlicenses::core;

namespace {

// Reads a lease under its client's lock. A NULL or inherited one leaves the result as it is.
template <class Read> void read_lease(const cloudlicenses_lease *lease, const Read &read) {
    if (lease != nullptr) {
        quietly([&] {
            const auto held = lease->client->lock();
            read(*lease->lease);
        });
    }
}

size_t copy_out(const std::string &value, char *buffer, size_t size) {
    if (buffer != nullptr && size > 0) {
        buffer[value.copy(buffer, size - 1)] = '\0';
    }
    return value.size();
}

size_t copy_out(const cloudlicenses_lease *lease, std::string Grant::*member, char *buffer,
                size_t size) {
    std::string value;
    read_lease(lease, [&](const Lease &state) { value = state.grant.*member; });
    return copy_out(value, buffer, size);
}

template <class T> int grant_number(const cloudlicenses_lease *lease, T Grant::*member) {
    int value = 0;
    read_lease(lease, [&](const Lease &state) { value = static_cast<int>(state.grant.*member); });
    return value;
}

const char *claim(const cloudlicenses_claims *claims, std::string TokenClaims::*member) {
    return claims != nullptr ? (claims->*member).c_str() : "";
}

Verifier &verifier_of(cloudlicenses_verifier *verifier) {
    if (required(verifier, "verifier")->client) {
        verifier->client->check_process();
    }
    return verifier->verifier;
}

} // namespace

size_t cloudlicenses_login_name(char *buffer, size_t size) {
    std::string name;
    quietly([&name] { name = login_name(); });
    return copy_out(name, buffer, size);
}

cloudlicenses_error *cloudlicenses_client_new(const cloudlicenses_options *options,
                                              cloudlicenses_client **client) {
    return make_handle(client, "client", [&] {
        // The handle is allocated first, so that no client is opened that nobody could close.
        return new cloudlicenses_client{Client::open(required(options, "options")->checked())};
    });
}

const char *cloudlicenses_client_application(const cloudlicenses_client *client) {
    return client != nullptr ? client->client->settings().application.c_str() : "";
}

void cloudlicenses_client_close(cloudlicenses_client *client) {
    if (client != nullptr) {
        quietly([client] { client->client->close(); });
    }
}

void cloudlicenses_client_set_crashed(cloudlicenses_client *client) {
    if (client != nullptr) {
        quietly([client] { client->client->set_crashed(); });
    }
}

void cloudlicenses_shutdown() {
    quietly([] { Client::end_all(Client::End::shutdown); });
}

// In the child of a fork, handles are left as they are: what they point to may be in mid-change.
void cloudlicenses_client_free(cloudlicenses_client *client) {
    if (client != nullptr && !client->client->inherited()) {
        cloudlicenses_client_close(client);
        delete client;
    }
}

cloudlicenses_error *cloudlicenses_checkout(cloudlicenses_client *client,
                                            const cloudlicenses_request *request,
                                            cloudlicenses_lease **lease) {
    return make_handle(lease, "lease", [&] {
        const auto &own = required(client, "client")->client;
        const Checkout &wanted = required(request, "request")->checked();
        // The handle is allocated first, so that no seat is taken that nobody could return.
        return new cloudlicenses_lease{own, own->checkout(wanted, request->watch)};
    });
}

cloudlicenses_error *cloudlicenses_return(cloudlicenses_client *client, const char *lease_id) {
    return guarded(
        [&] { required(client, "client")->client->give_back(required(lease_id, "lease_id")); });
}

size_t cloudlicenses_lease_id(const cloudlicenses_lease *lease, char *buffer, size_t size) {
    return copy_out(lease, &Grant::lease_id, buffer, size);
}

size_t cloudlicenses_lease_license_id(const cloudlicenses_lease *lease, char *buffer, size_t size) {
    return copy_out(lease, &Grant::license_id, buffer, size);
}

size_t cloudlicenses_lease_product_id(const cloudlicenses_lease *lease, char *buffer, size_t size) {
    return copy_out(lease, &Grant::product_id, buffer, size);
}

size_t cloudlicenses_lease_user(const cloudlicenses_lease *lease, char *buffer, size_t size) {
    return copy_out(lease, &Grant::user, buffer, size);
}

size_t cloudlicenses_lease_type(const cloudlicenses_lease *lease, char *buffer, size_t size) {
    return copy_out(lease, &Grant::type, buffer, size);
}

size_t cloudlicenses_lease_token(const cloudlicenses_lease *lease, char *buffer, size_t size) {
    return copy_out(lease, &Grant::token, buffer, size);
}

int cloudlicenses_lease_count(const cloudlicenses_lease *lease) {
    return grant_number(lease, &Grant::count);
}

int cloudlicenses_lease_overage_count(const cloudlicenses_lease *lease) {
    return grant_number(lease, &Grant::overage_count);
}

int cloudlicenses_lease_shared_count(const cloudlicenses_lease *lease) {
    return grant_number(lease, &Grant::shared_count);
}

int cloudlicenses_lease_replayed(const cloudlicenses_lease *lease) {
    return grant_number(lease, &Grant::replayed);
}

int cloudlicenses_lease_borrowed(const cloudlicenses_lease *lease) {
    return grant_number(lease, &Grant::borrowed);
}

size_t cloudlicenses_lease_pool_product_id(const cloudlicenses_lease *lease, char *buffer,
                                           size_t size) {
    return copy_out(lease, &Grant::pool_product_id, buffer, size);
}

int cloudlicenses_lease_units(const cloudlicenses_lease *lease) {
    return grant_number(lease, &Grant::units);
}

int64_t cloudlicenses_lease_issued_at_ms(const cloudlicenses_lease *lease) {
    Duration time{0};
    read_lease(lease, [&time](const Lease &state) { time = state.grant.issued_at; });
    return time.count();
}

int64_t cloudlicenses_lease_expires_at_ms(const cloudlicenses_lease *lease) {
    Duration time{0};
    read_lease(lease, [&time](const Lease &state) { time = state.grant.expires_at; });
    return time.count();
}

int64_t cloudlicenses_lease_license_ends_at_ms(const cloudlicenses_lease *lease) {
    Duration time{0};
    read_lease(lease, [&time](const Lease &state) { time = state.grant.end.at; });
    return time.count();
}

int64_t cloudlicenses_lease_grace_ends_at_ms(const cloudlicenses_lease *lease) {
    Duration time{0};
    read_lease(lease, [&time](const Lease &state) { time = state.grant.end.grace_at; });
    return time.count();
}

size_t cloudlicenses_lease_borrowed_skipped(const cloudlicenses_lease *lease, char *buffer,
                                            size_t size) {
    std::string text;
    read_lease(lease, [&text](const Lease &state) { text = state.borrowed_skipped; });
    return copy_out(text, buffer, size);
}

cloudlicenses_error *cloudlicenses_lease_refusal(const cloudlicenses_lease *lease) {
    cloudlicenses_error *error = nullptr;
    read_lease(lease, [&error](const Lease &state) {
        error = state.refusal ? error_of(*state.refusal) : nullptr;
    });
    return error;
}

int cloudlicenses_lease_held(const cloudlicenses_lease *lease) {
    bool held = false;
    read_lease(lease, [&held](const Lease &state) { held = state.state == Lease::State::held; });
    return held ? 1 : 0;
}

cloudlicenses_error *cloudlicenses_lease_loss(const cloudlicenses_lease *lease) {
    return guarded([&] {
        const auto held = required(lease, "lease")->client->lock();
        if (lease->lease->loss) {
            throw Failure(*lease->lease->loss);
        }
    });
}

cloudlicenses_error *cloudlicenses_lease_on_lost(cloudlicenses_lease *lease, cloudlicenses_lost_fn lost,
                                                 void *context) {
    return guarded([&] {
        const cloudlicenses_lease own = *required(lease, "lease"); // the callback may free it at once
        own.client->on_lost(own.lease, lost, context);
    });
}

cloudlicenses_error *cloudlicenses_lease_set_idle(cloudlicenses_lease *lease, int idle) {
    return guarded([&] { required(lease, "lease")->client->set_idle(lease->lease, idle != 0); });
}

void cloudlicenses_lease_set_undelivered(cloudlicenses_lease *lease) {
    if (lease != nullptr) {
        quietly([lease] { lease->client->set_crashed(lease->lease); });
    }
}

cloudlicenses_error *cloudlicenses_lease_return(cloudlicenses_lease *lease) {
    return guarded([&] { required(lease, "lease")->client->give_back(lease->lease); });
}

void cloudlicenses_lease_free(cloudlicenses_lease *lease) {
    if (lease != nullptr && !lease->client->inherited()) {
        quietly([lease] { lease->client->release(lease->lease); });
        delete lease;
    }
}

cloudlicenses_error *cloudlicenses_verifier_new(cloudlicenses_client *client, const char *issuer,
                                                cloudlicenses_verifier **verifier) {
    return make_handle(verifier, "verifier", [&] {
        const std::string trusted = issuer != nullptr ? issuer : "";
        check_utf8("issuer", trusted);
        if (client != nullptr) {
            const auto &own = client->client;
            const Settings &settings = own->settings();
            const auto fetch = [own](Duration limit) {
                return own->settings().pinned.empty() ? own->fetch_keys(limit) : own->settings().pinned;
            };
            return new cloudlicenses_verifier{own,
                                              {trusted.empty() ? settings.issuer : trusted,
                                               settings.homes.front(), fetch, Root(settings)}};
        }
        if (trusted.empty()) {
            throw bad_config("a verifier needs a client, an issuer or a root key");
        }
        return new cloudlicenses_verifier{nullptr, {trusted, std::nullopt, nullptr}};
    });
}

cloudlicenses_error *cloudlicenses_verifier_with_root_key(const char *root_key, const char *vendor_id,
                                                          const char *issuer,
                                                          cloudlicenses_verifier **verifier) {
    return make_handle(verifier, "verifier", [&] {
        const std::string trusted = issuer != nullptr ? issuer : "";
        check_utf8("issuer", trusted);
        check_utf8("vendor_id", required(vendor_id, "vendor_id"));
        const Root root(checked_root(required(root_key, "root_key"), vendor_id), vendor_id);
        return new cloudlicenses_verifier{nullptr, {trusted, std::nullopt, nullptr, root}};
    });
}

cloudlicenses_error *cloudlicenses_verifier_pin_key(cloudlicenses_verifier *verifier,
                                                    const char *key_id, const char *public_key) {
    return guarded([&] {
        verifier_of(verifier).pin(required(key_id, "key_id"), required(public_key, "public_key"));
    });
}

cloudlicenses_error *cloudlicenses_verifier_set_leeway_ms(cloudlicenses_verifier *verifier,
                                                          int64_t ms) {
    return guarded([&] { verifier_of(verifier).set_leeway(Duration(ms)); });
}

void cloudlicenses_verifier_free(cloudlicenses_verifier *verifier) {
    if (verifier != nullptr && !(verifier->client && verifier->client->inherited())) {
        delete verifier;
    }
}

cloudlicenses_error *cloudlicenses_verify(cloudlicenses_verifier *verifier, const char *token,
                                          cloudlicenses_claims **claims) {
    return make_handle(claims, "claims", [&] {
        return new cloudlicenses_claims{
            verifier_of(verifier).verify(required(token, "token"), unix_time(), boot_time())};
    });
}

const char *cloudlicenses_claims_lease_id(const cloudlicenses_claims *claims) {
    return claim(claims, &TokenClaims::lease_id);
}

const char *cloudlicenses_claims_user(const cloudlicenses_claims *claims) {
    return claim(claims, &TokenClaims::user);
}

const char *cloudlicenses_claims_issuer(const cloudlicenses_claims *claims) {
    return claim(claims, &TokenClaims::issuer);
}

const char *cloudlicenses_claims_license_id(const cloudlicenses_claims *claims) {
    return claim(claims, &TokenClaims::license_id);
}

const char *cloudlicenses_claims_product_id(const cloudlicenses_claims *claims) {
    return claim(claims, &TokenClaims::product_id);
}

const char *cloudlicenses_claims_vendor_id(const cloudlicenses_claims *claims) {
    return claim(claims, &TokenClaims::vendor_id);
}

const char *cloudlicenses_claims_version(const cloudlicenses_claims *claims) {
    return claim(claims, &TokenClaims::version);
}

const char *cloudlicenses_claims_type(const cloudlicenses_claims *claims) {
    return claim(claims, &TokenClaims::type);
}

const char *cloudlicenses_claims_fingerprint(const cloudlicenses_claims *claims) {
    return claim(claims, &TokenClaims::fingerprint);
}

int cloudlicenses_claims_count(const cloudlicenses_claims *claims) {
    return claims != nullptr ? claims->count : 0;
}

int cloudlicenses_claims_borrowed(const cloudlicenses_claims *claims) {
    return claims != nullptr && claims->borrowed ? 1 : 0;
}

int64_t cloudlicenses_claims_issued_at_ms(const cloudlicenses_claims *claims) {
    return claims != nullptr ? claims->issued_at.count() : 0;
}

int64_t cloudlicenses_claims_expires_at_ms(const cloudlicenses_claims *claims) {
    return claims != nullptr ? claims->expires_at.count() : 0;
}

void cloudlicenses_claims_free(cloudlicenses_claims *claims) { delete claims; }
