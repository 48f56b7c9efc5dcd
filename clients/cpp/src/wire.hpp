// The JSON of the API. Only wire.cpp knows the parser, which is slow to compile.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "failure.hpp"
#include "settings.hpp"

namespace cloudlicenses::core {

enum class Op {
    checkout,
    heartbeat,
    give_back,
    keys,
    wait, // a checkout that may be answered with a ticket
    leave_queue,
};

// A granted checkout. The replies to heartbeats and returns have some of its members.
struct Grant {
    std::string lease_id, license_id, product_id, user, type, token;
    int count = 0;
    int overage_count = 0;
    int shared_count = 0;
    Duration ttl{0};
    Duration interval{0}; // between heartbeats
    bool replayed = false;
    std::string ended_at, reason; // of a replayed grant whose lease has ended since
};

// A place in the queue.
struct Ticket {
    std::string id;
    int place = 0;
    std::optional<Duration> estimate;
};

// What came of a call. It is a success unless there is a failure.
struct Outcome {
    std::optional<Failure> failure;
    Grant grant;
    std::optional<Ticket> ticket; // in the grant's stead
    Keys keys;
    Time sent_at{0}; // of the successful attempt
};

// What came of a request.
struct Response {
    uint64_t id = 0;
    int status = 0; // 0: there was no complete response
    std::string body, leader, request_id;
    Duration retry_after{0};
    bool replayed = false;

    std::string trouble;   // why there was no response
    bool sent = false;     // the request may have left this machine
    bool hopeless = false; // waiting does not help, as with a bad certificate
};

// The members of a body, without the braces, so that a batch can add to them.
std::string checkout_members(const Checkout &checkout);
std::string lease_members(const std::string &lease_id, const char *flag = nullptr);
// These two begin with a comma.
std::string wait_members(Duration hold, const std::string &ticket_id);
std::string borrow_members(int64_t seconds);
// The operation's name in paths and batches.
const char *name_of(Op op);

// These give nothing for a success that is not the API's, such as a captive portal's page.
std::optional<Outcome> parse_reply(Op op, const Response &response);
// Empty unless there is a result for each operation.
std::vector<std::optional<Outcome>> parse_batch(const std::vector<Op> &ops, const Response &response);
Failure parse_refusal(const Response &response);

struct TokenHeader {
    std::string algorithm, key_id;
    bool critical = false;
};

struct TokenClaims {
    std::string lease_id, user, issuer, license_id, product_id, type, fingerprint;
    int count = 0;
    Duration issued_at{0}, expires_at{0};
    bool borrowed = false;
    std::string key_id; // of the header
};

TokenHeader parse_token_header(std::string_view text);
std::optional<TokenClaims> parse_token_claims(std::string_view text);

// What a machine knows of a borrowed seat. The seat is being asked for if there is a request, and
// borrowed if there is a token. With neither, it is still to be returned.
struct SeatRecord {
    std::string product_id;
    std::string request, idempotency_key;
    std::string lease_id;
    std::string fingerprint, token, key_id, public_key; // the key in base64url
};

std::string to_json(const SeatRecord &record);
std::optional<SeatRecord> parse_seat_record(std::string_view text);

} // namespace cloudlicenses::core
