#include "caller.hpp"

#include <algorithm>

#include "text.hpp"
#include "transport.hpp"

namespace cloudlicenses::core {
namespace {

// A healthy leader answers within milliseconds. After this long the server's URL takes over from a
// hinted address, and calls stop waiting behind a request.
constexpr Duration patience = 1s;
constexpr Duration longest_pause = 2s;
// A retry with less time than this would only turn a known outcome into an unknown one.
constexpr Duration shortest_attempt = 50ms;
constexpr size_t most_operations = 1000;
constexpr size_t most_batch_bytes = 512U << 10U; // servers take a megabyte
constexpr size_t most_trips = 64;                // each needs one of the host's descriptors

std::string batch_body(const std::vector<CallPtr> &calls) {
    std::string body = "{\"operations\":[";
    for (const CallPtr &call : calls) {
        body += "{\"op\":" + json_string(name_of(call->op)) + ',' + call->members;
        body += call->key.empty() ? "}," : ",\"idempotency_key\":" + json_string(call->key) + "},";
    }
    body.back() = ']';
    return body + '}';
}

Outcome failed_with(const Failure &failure) {
    Outcome outcome;
    outcome.failure = failure;
    return outcome;
}

} // namespace

Caller::Caller(const Settings &settings, Timers &timers)
    : settings_(settings), timers_(timers), router_(settings.homes, can_follow_hints(settings)),
      gathering_(!settings.separate), api_key_(settings.api_key) {}

CallPtr Caller::start(Call call) {
    auto shared = std::make_shared<Call>(std::move(call));
    shared->alone = shared->op == Op::keys || shared->op == Op::leave_queue;
    shared->expiry = timers_.at(shared->deadline, [this, shared] { give_up(shared, "timed out"); });
    open_.insert(shared);
    enqueue(shared);
    return shared;
}

void Caller::drop(const CallPtr &call) {
    call->ended = true;
    call->done = nullptr;
    timers_.cancel(call->expiry);
    timers_.cancel(call->retry);
    open_.erase(call);
}

void Caller::withdraw(const CallPtr &call) {
    call->unwanted = true;
    if (!call->flying && !call->unknown) {
        give_up(call, "withdrawn");
    }
}

void Caller::withdraw_all(Op op) {
    for (const CallPtr &call : std::set(open_)) {
        if (call->op == op) {
            withdraw(call);
        }
    }
}

void Caller::abort() {
    while (!open_.empty()) { // a call that fails starts no other
        give_up(CallPtr(*open_.begin()), "the client was closed");
    }
}

void Caller::enqueue(const CallPtr &call) {
    if (call->op == Op::wait) {
        waiting_.push_back(call);
    } else {
        (gathering_ && !call->alone ? together_ : apart_).push_back(call);
    }
}

// Checkouts that wait do not count, or they could keep heartbeats out. Each blocks a thread of the
// host, which bounds their number.
bool Caller::has_room() const { return trips_.size() - waiting_trips_ < most_trips; }

std::vector<Attempt> Caller::depart() {
    std::vector<Attempt> attempts;
    if (awaited_trip_ == 0 && has_room()) {
        if (auto calls = gather(); !calls.empty()) {
            attempts.push_back(launch(std::move(calls)));
            awaited_trip_ = last_trip_;
            patience_ = timers_.at(timers_.now() + patience, [this] { awaited_trip_ = 0; });
        }
    }
    for (; !apart_.empty() && has_room(); apart_.pop_front()) {
        if (!apart_.front()->ended) {
            attempts.push_back(launch({apart_.front()}));
        }
    }
    for (const CallPtr &call : std::exchange(waiting_, {})) {
        if (!call->ended) {
            attempts.push_back(launch({call}));
            ++waiting_trips_;
        }
    }
    return attempts;
}

std::vector<CallPtr> Caller::gather() {
    std::vector<CallPtr> calls;
    for (size_t bytes = 0;
         !together_.empty() && calls.size() < most_operations && bytes < most_batch_bytes;
         together_.pop_front()) {
        const CallPtr &call = together_.front();
        if (!gathering_) {
            apart_.push_back(call);
        } else if (!call->ended) {
            bytes += call->members.size();
            calls.push_back(call);
        }
    }
    return calls;
}

Attempt Caller::launch(std::vector<CallPtr> calls) {
    const Call &first = *calls.front();
    const Target to = router_.pick(first.op != Op::keys);
    Attempt attempt;
    attempt.id = ++last_trip_;
    attempt.to = to.origin;
    attempt.api_key = api_key_;
    if (first.op == Op::keys) {
        attempt.path = "/.well-known/jwks.json";
    } else if (first.op == Op::leave_queue) {
        attempt.path = "/api/v1/queue/" + first.ticket_id;
        attempt.deletes = true;
    } else if (calls.size() == 1) {
        attempt.path = std::string("/api/v1/licenses/") + name_of(first.op);
        attempt.body = '{' + first.members + '}';
        attempt.key = first.key;
    } else {
        attempt.path = "/api/v1/licenses/batch";
        attempt.body = batch_body(calls);
    }
    Time deadline = timers_.now() + 1ms;
    for (const CallPtr &call : calls) {
        deadline = std::max(deadline, call->deadline);
        call->flying = true;
        ++call->attempts;
    }
    if (calls.size() == 1) {
        // Its request ends at the same time, and knows whether anything was sent.
        timers_.cancel(first.expiry);
    }
    const Duration prompt = first.hold + patience;
    const Duration usual = std::max(settings_.attempt_timeout, first.op == Op::wait ? prompt : 0ms);
    attempt.limit = std::min({usual, deadline - timers_.now(), to.hinted ? prompt : usual});
    trips_[attempt.id] = {to, std::move(calls), timers_.now(), api_key_};
    return attempt;
}

void Caller::arrive(const Response &response) {
    const Trip trip = std::move(trips_.at(response.id));
    trips_.erase(response.id);
    if (trip.calls.front()->op == Op::wait) {
        --waiting_trips_;
    }
    if (awaited_trip_ == response.id) {
        awaited_trip_ = 0;
        timers_.cancel(patience_);
    }
    const double chance = timers_.chance(); // one for all, so that they stay together
    if (response.status / 100 == 2 && settle(trip, response, chance)) {
        router_.learn(response.leader, timers_.now());
        return;
    }
    Verdict verdict = judge(trip.to, response);
    if (verdict.failure.refuses_key() && has_newer_key(trip)) {
        verdict.final = false;
        verdict.at_once = true;
    }
    // What is wrong with a whole batch says nothing about its calls: each has to ask for itself.
    const bool split =
        trip.calls.size() > 1 && response.status != 0 && (verdict.final || !verdict.failure.refused());
    if (split) {
        // Some keys may return leases, but use no batches.
        gathering_ = gathering_ && !verdict.failure.is(CLOUDLICENSES_MISSING_SCOPE);
        verdict.final = false;
        verdict.at_once = true;
    }
    for (const CallPtr &call : trip.calls) {
        call->alone = call->alone || split;
        go_on(call, verdict, chance);
    }
}

// Gives each call its part of a successful response. False if that is not a license server's.
bool Caller::settle(const Trip &trip, const Response &response, double chance) {
    std::vector<Op> ops;
    for (const CallPtr &call : trip.calls) {
        ops.push_back(call->op);
    }
    auto outcomes =
        ops.size() == 1 ? std::vector{parse_reply(ops[0], response)} : parse_batch(ops, response);
    if (outcomes.empty() || (ops.size() == 1 && !outcomes[0])) {
        return false;
    }
    const auto refuses_key = [](const auto &got) {
        return got && got->failure && got->failure->refuses_key();
    };
    const bool newer_key =
        std::any_of(outcomes.begin(), outcomes.end(), refuses_key) && has_newer_key(trip);
    for (size_t i = 0; i < ops.size(); ++i) {
        const CallPtr &call = trip.calls[i];
        Verdict verdict;
        if (!outcomes[i]) {
            call->alone = verdict.unknown = true;
            verdict.failure.message = "the reply is not a license server's";
        } else if (newer_key && refuses_key(outcomes[i])) {
            verdict.failure = *outcomes[i]->failure;
            verdict.at_once = true;
        } else if (const auto &refusal = outcomes[i]->failure) {
            verdict = {*refusal, refusal->is(CLOUDLICENSES_OUTCOME_UNKNOWN), !refusal->retryable};
            if (refusal->retryable) {
                router_.unsettled(trip.to);
            }
        } else {
            outcomes[i]->sent_at = trip.sent_at;
            finish(call, *outcomes[i]);
            continue;
        }
        go_on(call, verdict, chance);
    }
    return true;
}

// The key changes only once the server has refused it: the file may have another key than a rotated
// one, and that cannot extend the leases of this one.
bool Caller::has_newer_key(const Trip &trip) {
    if (api_key_ == trip.api_key) {
        api_key_ = settings_.key_in_file().value_or(api_key_);
    }
    return api_key_ != trip.api_key;
}

// Decides how to go on after a request has failed as a whole, and tells the router.
Caller::Verdict Caller::judge(const Target &to, const Response &response) {
    Verdict verdict;
    Failure &failure = verdict.failure;
    if (response.status == 0) {
        failure.message = response.trouble;
        failure.proxy_refusal = response.proxy_refusal;
    } else if (response.status / 100 == 2) {
        failure.message = "the reply is not a license server's: " + excerpt(response.body);
    } else {
        failure = parse_refusal(response);
    }
    const bool by_server = !failure.code.empty();
    if (failure.refused() && !by_server && settings_.proxy && to.origin.scheme == "http") {
        // Without a tunnel, the proxy's own answers look like any other.
        failure.message = settings_.proxy.refusal(failure.status) +
                          (failure.detail.empty() ? "" : ": " + failure.detail);
        failure.retryable = failure.status >= 400 && !Proxy::is_final(failure.status);
        failure.proxy_refusal = Proxy::is_final(failure.status) ? failure.status : 0;
    }
    verdict.unknown = by_server ? failure.is(CLOUDLICENSES_OUTCOME_UNKNOWN) : response.sent;
    verdict.final =
        failure.refused() ? !failure.retryable : response.hopeless && !router_.has_endpoints();
    const bool misrouted = to.hinted && (failure.is(CLOUDLICENSES_MISDIRECTED_REQUEST) ||
                                         failure.is(CLOUDLICENSES_TENANT_NOT_FOUND));
    if (by_server && !misrouted) {
        if (failure.retryable) {
            router_.unsettled(to);
        }
        router_.learn(response.leader, timers_.now());
        return verdict;
    }
    router_.failed(to, timers_.now());
    if (to.hinted) { // the server's own URL was not at fault
        verdict.final = false;
        verdict.at_once = true;
    }
    return verdict;
}

// Ends a call after a failed attempt, or plans the next one.
void Caller::go_on(const CallPtr &call, Verdict verdict, double chance) {
    if (call->ended) {
        return;
    }
    Failure &failure = verdict.failure;
    if (call->persists && (failure.status == 429 || failure.status / 100 == 5)) {
        failure.retryable = true;
        verdict.final = false;
    }
    const Duration left = call->deadline - timers_.now();
    call->flying = false;
    call->unknown = call->unknown || (verdict.unknown && call->op != Op::keys);
    if (call->trouble.empty() || failure.refused() || verdict.final || left >= shortest_attempt) {
        call->trouble = failure.message; // otherwise the deadline cut it short, which says less
    }
    const Duration after = verdict.at_once ? 0ms : failure.retry_after;
    call->not_before = timers_.now() + after;
    if (verdict.final || (after > 0ms && after >= (call->repeated ? left / 2 : left))) {
        const bool definite = verdict.final && !failure.code.empty();
        if (failure.refused() && (definite || !call->unknown)) {
            finish(call, failed_with(failure));
        } else {
            give_up(call, "", failure.proxy_refusal);
        }
        return;
    }
    if (call->unwanted && !call->unknown) {
        give_up(call, "withdrawn");
        return;
    }
    timers_.cancel(call->expiry);
    call->expiry = timers_.at(call->deadline, [this, call] { give_up(call, "timed out"); });
    const Duration wait =
        verdict.at_once ? 0ms : after + std::min(jitter(call->pause, chance), (left - after) / 2);
    call->pause = std::min(2 * call->pause, longest_pause);
    if (left - wait >= shortest_attempt) {
        call->retry = timers_.at(timers_.now() + wait, [this, call] { enqueue(call); });
    }
}

void Caller::give_up(const CallPtr &call, const std::string &cause, int proxy_refusal) {
    Failure failure(CLOUDLICENSES_KIND_UNFINISHED, "license server: ");
    failure.unknown = call->unknown || (call->flying && call->op != Op::keys);
    failure.idempotency_key = call->key;
    failure.proxy_refusal = proxy_refusal;
    failure.retry_after = call->repeated ? std::max(0ms, call->not_before - timers_.now()) : 0ms;
    failure.message += std::string(failure.unknown ? "outcome unknown" : "not done") + " after " +
                       std::to_string(call->attempts) +
                       (call->attempts == 1 ? " attempt" : " attempts");
    for (const std::string &part : {cause, call->trouble}) {
        failure.message += part.empty() ? "" : ": " + part;
    }
    finish(call, failed_with(failure));
}

void Caller::finish(const CallPtr &call, const Outcome &outcome) {
    if (!call->ended) {
        const auto done = std::move(call->done);
        drop(call);
        done(outcome);
    }
}

} // namespace cloudlicenses::core
