#include "verifier.hpp"

#include <algorithm>

#include "crypto.hpp"
#include "text.hpp"

namespace cloudlicenses::core {
namespace {

// While the server can be reached, a withdrawn key is trusted no longer than this.
constexpr Duration keys_fresh = 1h;
// Between two fetches, which limits the requests that made-up key IDs can cause.
constexpr Duration keys_pause = 30s;
// Bounds a fetch while an older key can be used instead.
constexpr Duration keys_refresh = 2s;
constexpr size_t most_token_bytes = 64U << 10U;

std::string decoded(std::string_view part) {
    if (auto bytes = from_base64url(part)) {
        return *bytes;
    }
    throw bad_token("a part is not base64url");
}

std::string in_seconds(Duration duration) { return std::to_string(duration / 1s) + " s"; }

} // namespace

Token::Token(std::string_view text) {
    if (text.size() > most_token_bytes || std::count(text.begin(), text.end(), '.') != 2) {
        throw bad_token("want three parts, and 64 KiB at most");
    }
    header_ = parse_token_header(decoded(text.substr(0, text.find('.'))));
    // A token must not choose how it is verified.
    if (header_.algorithm != "EdDSA" || header_.critical) {
        throw bad_token("want the algorithm EdDSA without extensions");
    }
    signed_ = text.substr(0, text.rfind('.'));
    signature_ = decoded(text.substr(signed_.size() + 1));
}

TokenClaims Token::claims(std::string_view key) const {
    if (!ed25519_holds(key, signed_, signature_)) {
        throw bad_token("the signature does not hold");
    }
    return unverified_claims();
}

TokenClaims Token::unverified_claims() const {
    if (auto claims = parse_token_claims(decoded(signed_.substr(signed_.find('.') + 1)))) {
        return *claims;
    }
    throw bad_token("iat, exp or jti is missing");
}

void Verifier::pin(const std::string &key_id, std::string_view base64url) {
    const std::string bytes = checked_key(key_id, base64url);
    const std::lock_guard guard(mutex_);
    if (std::exchange(fetch_, nullptr)) {
        keys_.clear();
    }
    keys_[key_id] = bytes;
}

void Verifier::set_leeway(Duration leeway) {
    check_duration("leeway", leeway);
    leeway_ = leeway;
}

std::string Verifier::key(const std::string &id, Time now) {
    const std::lock_guard guard(mutex_);
    const bool known = keys_.count(id) != 0;
    if (fetch_ && (!fetched_at_ ||
                   ((!known || now - *fetched_at_ > keys_fresh) && now - tried_at_ > keys_pause))) {
        tried_at_ = now;
        try {
            keys_ = fetch_(known ? keys_refresh : longest_duration);
            fetched_at_ = now;
        } catch (const Failure &) {
            if (!known) {
                throw;
            }
        }
    }
    const auto found = keys_.find(id);
    if (found == keys_.end()) {
        throw bad_token("its key " + json_string(excerpt(id)) + " is neither published nor pinned");
    }
    return found->second;
}

bool Verifier::trusts(const std::string &issuer) const {
    if (!issuer_.empty()) {
        return issuer == issuer_;
    }
    const auto origin = Origin::parse(issuer); // its port differs between nodes
    return !home_ || (origin && origin->scheme == home_->scheme && origin->host == home_->host);
}

TokenClaims Verifier::authenticate(std::string_view token, Time now) {
    const Token parsed(token);
    TokenClaims claims = root_ ? Root(root_).verify(std::string(token))
                               : parsed.claims(key(parsed.header().key_id, now));
    if (!trusts(claims.issuer)) {
        throw Failure(CLOUDLICENSES_KIND_TOKEN_ISSUER,
                      "the lease token is of another issuer: " + excerpt(claims.issuer));
    }
    return claims;
}

TokenClaims Verifier::verify(std::string_view token, Duration unix_now, Time now) {
    TokenClaims claims = authenticate(token, now);
    const Duration leeway = leeway_;
    if (unix_now >= claims.expires_at + leeway) {
        throw Failure(CLOUDLICENSES_KIND_TOKEN_EXPIRED,
                      "the lease token expired " + in_seconds(unix_now - claims.expires_at) + " ago");
    }
    if (unix_now + leeway < claims.issued_at) {
        throw Failure(CLOUDLICENSES_KIND_TOKEN_NOT_YET,
                      "the lease token is from the future: this machine's clock is " +
                          in_seconds(claims.issued_at - unix_now) + " behind");
    }
    return claims;
}

} // namespace cloudlicenses::core
