#include "wire.hpp"

#include <algorithm>

#include "json.hpp"
#include "text.hpp"

namespace cloudlicenses::core {
namespace {

std::optional<Outcome> keys_of(const Json &reply) {
    const auto *keys = array_of(reply, "keys");
    if (keys == nullptr) {
        return std::nullopt;
    }
    Outcome outcome;
    for (const Json &key : *keys) { // RFC 8037; keys of other types are skipped
        const auto bytes = from_base64url(text_of(key, "x"));
        const std::string use = text_of(key, "use");
        if (text_of(key, "kty") == "OKP" && text_of(key, "crv") == "Ed25519" && bytes &&
            bytes->size() == 32 && (use.empty() || use == "sig")) {
            outcome.keys[text_of(key, "kid")] = *bytes;
        }
    }
    return outcome;
}

std::optional<Outcome> ticket_of(const Json &reply) {
    const std::string id = text_of(reply, "ticket_id");
    if (id.empty() || !is_plain(id)) { // it becomes part of a path
        return std::nullopt;
    }
    Outcome outcome;
    outcome.ticket = {id, integer_of(reply, "place"), seconds_of(reply, "estimated_wait_seconds")};
    return outcome;
}

Part granted_part(const Json &reply) {
    Part part;
    part.lease_id = text_of(reply, "lease_id");
    part.product_id = text_of(reply, "product_id");
    part.license_id = text_of(reply, "license_id");
    part.count = integer_of(reply, "count");
    part.overage_count = integer_of(reply, "overage_count");
    part.attributes = attributes_of(reply, "attributes");
    return part;
}

std::optional<Outcome> success_of(Op op, const Json &reply, bool replayed) {
    if (op == Op::keys) {
        return keys_of(reply);
    }
    Outcome outcome;
    Grant &grant = outcome.grant;
    grant.lease_id = text_of(reply, "lease_id");
    grant.token = text_of(reply, "token");
    const auto end = parse_time(text_of(reply, op == Op::give_back ? "returned_at" : "expires_at"));
    if (grant.lease_id.empty() || has_controls(grant.lease_id) || !end) {
        return std::nullopt;
    }
    grant.attributes = attributes_of(reply, "attributes");
    grant.with = parts_of(reply, granted_part);
    grant.expires_at = *end;
    grant.end = end_of(reply);
    if (op != Op::checkout && op != Op::wait) {
        return outcome;
    }
    grant.license_id = text_of(reply, "license_id");
    grant.product_id = text_of(reply, "product_id");
    grant.user = text_of(reply, "user");
    grant.type = text_of(reply, "type");
    grant.count = integer_of(reply, "count");
    grant.overage_count = integer_of(reply, "overage_count");
    grant.shared_count = integer_of(reply, "shared_count");
    grant.pool_product_id = text_of(reply, "pool_product_id");
    grant.units = integer_of(reply, "units");
    grant.issued_at = parse_time(text_of(reply, "issued_at")).value_or(*end);
    grant.ttl = *end - grant.issued_at;
    grant.interval = seconds_of(reply, "heartbeat_seconds").value_or(0ms);
    grant.replayed = replayed;
    grant.ended_at = text_of(reply, "ended_at");
    grant.reason = text_of(reply, "reason");
    const bool usable = truth_of(reply, "borrowed") || (grant.ttl > 0ms && grant.interval > 0ms);
    return usable ? std::optional(outcome) : std::nullopt;
}

// The invalid fields of a problem, named as if their call had gone by itself.
std::string fields_of(const Json &problem) {
    std::string text;
    if (const auto *fields = array_of(problem, "errors")) {
        for (const Json &field : *fields) {
            std::string pointer = text_of(field, "pointer");
            if (constexpr std::string_view batch = "/operations/"; starts_with(pointer, batch)) {
                pointer.erase(0, pointer.find('/', batch.size()));
            }
            text += "; " + pointer + text_of(field, "parameter") + text_of(field, "header") + ": " +
                    text_of(field, "detail");
        }
    }
    return text;
}

// Makes a refusal of an RFC 9457 problem. Without a code, something in between has answered: a
// gateway's 502, 503 and 504 are worth retrying, and so is anybody's 408 (RFC 9110, 15.5.9).
Failure refusal_of(int status, const Json &problem, std::string_view body, std::string request_id) {
    Failure refusal(CLOUDLICENSES_KIND_REFUSED, "license server: ");
    refusal.status = status;
    refusal.code = text_of(problem, text_of(problem, "subcode").empty() ? "code" : "subcode");
    if (refusal.code.empty()) {
        refusal.detail = excerpt(body);
        refusal.retryable = status == 408 || (status >= 502 && status <= 504);
        refusal.message += (refusal.detail.empty() ? "no reason given" : refusal.detail) + " (";
    } else {
        refusal.detail = text_of(problem, "detail");
        refusal.product_id = text_of(problem, "product_id");
        refusal.seats_url = text_of(problem, "seats_url");
        refusal.layer = text_of(problem, "layer");
        refusal.retryable = status == 408 || truth_of(problem, "retryable");
        refusal.request_id = text_of(problem, "request_id");
        if (refusal.request_id.empty()) {
            refusal.request_id = std::move(request_id);
        }
        refusal.message += (refusal.detail.empty() ? text_of(problem, "title") : refusal.detail) +
                           fields_of(problem) + " (" + refusal.code + ", ";
    }
    refusal.message += "HTTP " + std::to_string(status) +
                       (refusal.request_id.empty() ? "" : ", request " + refusal.request_id) + ")";
    return refusal;
}

std::optional<Outcome> result_of(Op op, const Json &result, const std::string &request_id) {
    const int status = integer_of(result, "status");
    if (status / 100 == 2) {
        return success_of(op, result, truth_of(result, "replayed"));
    }
    if (text_of(result, "code").empty()) {
        return std::nullopt;
    }
    Outcome outcome;
    outcome.failure = refusal_of(status, result, "", request_id);
    outcome.failure->retry_after = seconds_of(result, "retry_after_seconds").value_or(0ms);
    return outcome;
}

std::string text_member(const char *name, const std::string &value) {
    check_utf8(name, value);
    return json_string(name) + ':' + json_string(value);
}

// These begin with a comma, and leave the defaults out.
std::string count_and_version(int count, const std::string &version) {
    return (count != 0 && count != 1 ? ",\"count\":" + std::to_string(count) : "") +
           (version.empty() ? "" : ',' + text_member("version", version));
}

} // namespace

std::string checkout_members(const Checkout &checkout) {
    std::string members =
        text_member("product_id", checkout.product_id) + ',' + text_member("user", checkout.user);
    if (!checkout.vendor_id.empty()) {
        members += ',' + text_member("vendor_id", checkout.vendor_id);
    }
    members += count_and_version(checkout.count, checkout.version);
    if (checkout.ttl_seconds != 0) {
        members += ",\"ttl_seconds\":" + std::to_string(checkout.ttl_seconds);
    }
    if (const bool usual = checkout.wait == 0ms; checkout.allow_overage.value_or(usual) != usual) {
        members += usual ? ",\"allow_overage\":false" : ",\"allow_overage\":true";
    }
    if (!checkout.project.empty()) {
        members += ',' + text_member("project", checkout.project);
    }
    if (!checkout.fallbacks.empty()) {
        members += ",\"fallbacks\":[";
        for (const std::string &fallback : checkout.fallbacks) {
            check_utf8("a fallback", fallback);
            members += json_string(fallback) + ',';
        }
        members.back() = ']';
    }
    if (!checkout.with.empty()) {
        members += ",\"with\":[";
        for (const Part &part : checkout.with) {
            members += '{' + text_member("product_id", part.product_id) +
                       count_and_version(part.count, part.version) + "},";
        }
        members.back() = ']';
    }
    members += checkout.token ? ",\"token\":true" : "";
    if (const std::string metadata = trimmed(checkout.metadata); !metadata.empty()) {
        if (metadata[0] != '{' || !parse_json(metadata).is_object()) {
            throw bad_config("metadata is not a JSON object in UTF-8");
        }
        members += ",\"metadata\":" + metadata;
    }
    return members;
}

std::string lease_members(const std::string &lease_id, const char *flag) {
    return text_member("lease_id", lease_id) +
           (flag != nullptr ? ',' + json_string(flag) + ":true" : "");
}

std::string wait_members(Duration hold, const std::string &ticket_id) {
    return ",\"wait_seconds\":" + std::to_string(hold / 1s) +
           (ticket_id.empty() ? "" : ',' + text_member("ticket_id", ticket_id));
}

std::string nonce_member(const std::string &nonce) {
    return nonce.empty() ? "" : ',' + text_member("nonce", nonce);
}

std::string borrow_members(int64_t seconds) {
    if (seconds < 60 || seconds > 30 * 24h / 1s) {
        throw bad_config("a seat can be borrowed for a minute to 30 days, not for " +
                         std::to_string(seconds) + " s");
    }
    return ",\"borrow_seconds\":" + std::to_string(seconds);
}

const char *name_of(Op op) {
    return op == Op::give_back ? "return" : op == Op::heartbeat ? "heartbeat" : "checkout";
}

std::optional<Outcome> parse_reply(Op op, const Response &response) {
    if (op == Op::leave_queue) {
        return response.status == 204 ? std::optional(Outcome()) : std::nullopt;
    }
    const Json reply = parse_json(response.body);
    return op == Op::wait && response.status == 202 ? ticket_of(reply)
                                                    : success_of(op, reply, response.replayed);
}

std::vector<std::optional<Outcome>> parse_batch(const std::vector<Op> &ops, const Response &response) {
    const Json reply = parse_json(response.body);
    std::vector<std::optional<Outcome>> outcomes;
    if (const auto *results = array_of(reply, "results");
        results != nullptr && results->size() == ops.size()) {
        for (size_t i = 0; i < ops.size(); ++i) {
            outcomes.push_back(result_of(ops[i], (*results)[i], response.request_id));
        }
    }
    return outcomes;
}

Failure parse_refusal(const Response &response) {
    Failure refusal =
        refusal_of(response.status, parse_json(response.body), response.body, response.request_id);
    refusal.retry_after = response.retry_after;
    return refusal;
}

} // namespace cloudlicenses::core
