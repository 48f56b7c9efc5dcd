#include "rig.hpp"

namespace cloudlicenses::core {
namespace {

Wishes with_grace(Duration grace) {
    Wishes wishes = usual_wishes();
    wishes.grace = grace;
    return wishes;
}

bool is_held(const LeasePtr &lease) { return lease->state == Lease::State::held; }

TEST(Keeper, LapseCountsFromWhenTheHeartbeatWasSent) {
    Rig rig(with_grace(1min));
    const LeasePtr lease = rig.take();
    const Attempt beat = rig.next();
    const Time sent_at = rig.timers.now();
    EXPECT_TRUE(sent_at > 78s && sent_at <= 100s);
    rig.pass(6s);
    rig.answer(beat, 200, grant("lease-1"));
    rig.stay_offline(1h);
    EXPECT_TRUE(rig.timers.now() >= sent_at + 6min && rig.timers.now() < sent_at + 6min + 20ms);
    ASSERT_EQ(rig.losses, 1);
    EXPECT_TRUE(lease->loss->kind == CLOUDLICENSES_KIND_LAPSED);
    EXPECT_TRUE(has(lease->loss->message, "no network"));
}

TEST(Keeper, AChangeOfIdlenessFollowsTheHeartbeatOnItsWay) {
    Rig rig;
    const LeasePtr lease = rig.take();
    rig.keeper.set_idle(lease, true);
    const Attempt idle = rig.sent().at(0);
    rig.keeper.set_idle(lease, false);
    EXPECT_TRUE(has(idle.body, R"("idle":true)") && rig.pass(2s).empty());
    rig.answer(idle, 200, grant("lease-1"));
    const Attempt busy = rig.sent().at(0);
    rig.answer(busy, 200, grant("lease-1"));
    rig.keeper.set_idle(lease, false);
    EXPECT_TRUE(!has(busy.body, "idle") && rig.pass(1min).empty());
}

TEST(Keeper, ASeatThatIsTakenAgainIsIdleAgain) {
    Rig rig(with_grace(1h));
    rig.keeper.set_idle(rig.take(), true);
    rig.answer(rig.next(), 410, problem("lease_expired"));
    rig.answer(rig.next(), 201, grant("lease-2"));
    EXPECT_EQ(rig.sent().at(0).body, R"({"lease_id":"lease-2","idle":true})");
}

TEST(Keeper, WakingIsFollowedByAHeartbeat) {
    Rig rig;
    rig.take();
    rig.jump(5s);
    EXPECT_TRUE(has(rig.sent().at(0).path, "heartbeat"));
}

TEST(Keeper, WithoutAGracePeriodWakingLeavesTwoMinutes) {
    Rig rig;
    rig.take();
    rig.jump(8h);
    rig.stay_offline(119s);
    EXPECT_EQ(rig.losses, 0);
    rig.stay_offline(2s);
    EXPECT_EQ(rig.losses, 1);
}

// A night with an hour's grace. The parameter says whether the monotonic clock stops meanwhile.
struct Night : testing::TestWithParam<bool> {
    void sleep() {
        rig.wall_clock += GetParam() ? 8h : 0h;
        rig.jump(GetParam() ? 1ms : 8h);
    }

    Rig rig{with_grace(1h)};
};
INSTANTIATE_TEST_SUITE_P(Keeper, Night, testing::Bool());

TEST_P(Night, TheNetworkHasTimeToReturn) {
    rig.take();
    for (const Duration offline : {12s, 100s}) {
        sleep();
        rig.stay_offline(offline);
        rig.answer(rig.next(), 410, problem("lease_expired"));
        rig.answer(rig.next(), 201, grant("lease-2"));
    }
    rig.stay_offline(10min);
    EXPECT_EQ(rig.losses, 0);
}

TEST_P(Night, WhatWasSentBeforeItLeavesTwoMinutes) {
    for (const bool is_checkout : {true, false}) {
        rig.losses = 0;
        is_checkout ? rig.ask() : rig.take();
        const Attempt before = rig.next();
        sleep();
        rig.answer(before, 200, grant("lease-1"));
        rig.cut(rig.sent().at(0), false);
        rig.stay_offline(119s);
        EXPECT_EQ(rig.losses, 0);
        rig.stay_offline(2s);
        EXPECT_EQ(rig.losses, 1);
    }
}

TEST_P(Night, ManyGiveNoMoreTimeAwake) {
    rig.take();
    Duration awake{0};
    for (; rig.losses == 0 && awake < 2h; awake += 100s) {
        sleep();
        rig.stay_offline(100s);
    }
    EXPECT_TRUE(awake == 65min);
}

// A client under a root key with a grace period of a minute, and its lease.
struct VerifiedLease : testing::Test {
    Wishes wishes() const {
        Wishes wishes = with_grace(1min);
        wishes.root_key = to_base64url(signer.public_key());
        wishes.vendor_id = "vector";
        wishes.fingerprint = "here";
        return wishes;
    }

    void SetUp() override {
        const std::string token = signer.sign(
            R"({"jti":"lease-1","iat":1,"exp":301,"vnd":"vector","prd":"cad","cnt":1,"fpr":"here",)"
            R"("idk":"job-1","nonce":")" +
            lease->nonce + "\"}");
        rig.answer(rig.next(), 201,
                   grant("lease-1", R"(,"product_id":"cad","count":1,"token":")" + token + '"'));
        ASSERT_TRUE(is_held(lease));
    }

    Signer signer{'a'};
    Rig rig{wishes()};
    LeasePtr lease = rig.ask("job-1");
};

TEST_F(VerifiedLease, AnUnsignedReplyIsShownAndLeavesTheGracePeriod) {
    rig.answer(rig.next(), 200, grant("lease-1"));
    rig.stay_offline(1h);
    EXPECT_TRUE(lease->refusal->kind == CLOUDLICENSES_KIND_TOKEN && rig.timers.now() >= 6min);
}

TEST_F(VerifiedLease, ALaterRefusalEndsTheGracePeriodAndTheFirstIsShown) {
    rig.answer(rig.next(), 200, grant("lease-1"));
    rig.answer(rig.next(), 401, problem("key_revoked"));
    rig.stay_offline(1h);
    EXPECT_TRUE(lease->refusal->kind == CLOUDLICENSES_KIND_TOKEN && rig.timers.now() < 6min);
}

TEST_F(VerifiedLease, AHeartbeatOfAnotherTenantDoesNotCount) {
    const auto beat = rig.next();
    const std::string token =
        signer.sign(R"({"jti":"lease-1","iat":1,"exp":301,"vnd":"vector","prd":"cad","cnt":1,)"
                    R"("iss":"https://other.example","nonce":")" +
                    lease->nonce + "\"}");
    rig.answer(beat, 200, grant("lease-1", R"(,"token":")" + token + '"'));
    EXPECT_TRUE(lease->refusal && has(lease->refusal->message, "another tenant"));
}

TEST_F(VerifiedLease, ARefusalGainsNoTime) {
    rig.stay_offline(6min - 3s);
    rig.answer(rig.next(), 410, problem("lease_expired"));
    rig.stay_offline(1min);
    EXPECT_TRUE(rig.losses == 1 && rig.timers.now() < 6min + 20ms);
}

TEST(Keeper, ARefusalEndsTheGracePeriodAndIsNamedByTheLapse) {
    Rig rig(with_grace(1h));
    const LeasePtr lease = rig.take();
    rig.answer(rig.next(), 401, problem("key_expired"));
    rig.stay_offline(1h);
    EXPECT_TRUE(has(lease->loss->message, "key_expired") && rig.timers.now() < 5min + 20ms);
}

TEST(Keeper, AGatewayCannotRefuseAReplacement) {
    Rig rig(with_grace(1h));
    const LeasePtr lease = rig.take();
    rig.answer(rig.next(), 410, problem("lease_expired"));
    rig.answer(rig.next(), 403, "Log in to the hotel's network");
    rig.answer(rig.next(), 201, grant("lease-2"));
    EXPECT_TRUE(is_held(lease));
}

TEST(Keeper, APaidReplacementHasItsOwnKeyAndIsTriedOnce) {
    Rig rig(with_grace(1h));
    const LeasePtr lease = rig.take();
    rig.answer(rig.next(), 410, problem("lease_expired"));
    const Attempt free = rig.next();
    rig.answer(free, 409, problem("overage_declined"));
    const Attempt paid = rig.sent().at(0);
    EXPECT_TRUE(has(free.body, R"("regain":true)") && !has(paid.body, "regain"));
    EXPECT_TRUE(has(paid.key, "replaces:lease-1:300:") && paid.key != free.key);
    rig.cut(paid, true);
    rig.jump(10min);
    const Attempt again = rig.next();
    EXPECT_TRUE(again.key == paid.key && again.body == paid.body);
    rig.answer(again, 409, problem("overage_declined"));
    EXPECT_TRUE(lease->loss && lease->loss->is(CLOUDLICENSES_OVERAGE_DECLINED));
}

TEST(Keeper, ALeaseThatIsBeingReturnedBuysNothing) {
    Rig rig(with_grace(1h));
    const LeasePtr lease = rig.take();
    rig.answer(rig.next(), 410, problem("lease_expired"));
    const Attempt free = rig.next();
    rig.keeper.give_back(lease, rig.record());
    rig.answer(free, 409, problem("overage_declined"));
    EXPECT_FALSE(rig.results.at(0));
    EXPECT_TRUE(rig.pass(10min).empty() && rig.losses == 0);
}

TEST(Keeper, RegainingWaitsOutEvery429And5xx) {
    for (const int status : {429, 500}) {
        for (const std::string &body : {problem("internal"), std::string("<h1>No</h1>")}) {
            Rig rig;
            const LeasePtr lease = rig.take();
            rig.answer(rig.next(), 410, problem("lease_expired"));
            const Attempt first = rig.next();
            rig.answer(first, status, body, 1min);
            EXPECT_TRUE(rig.pass(59s).empty() && !lease->refusal) << status << body;
            EXPECT_EQ(rig.next().key, first.key);
        }
    }
}

TEST(Keeper, RetryAfterTakesAtMostHalfTheTimeThatIsLeft) {
    for (const bool regains : {false, true}) {
        for (const Duration more : {Duration(-10), Duration(1h)}) {
            Rig rig;
            const LeasePtr lease = rig.take();
            rig.stay_offline(280s);
            Attempt attempt = rig.next();
            if (regains) {
                rig.answer(attempt, 410, problem("lease_expired"));
                attempt = rig.next();
            }
            const Duration left = 300s - rig.timers.now();
            rig.answer(attempt, 503, "<h1>Maintenance</h1>", left + more);
            EXPECT_TRUE(rig.pass(left / 2 - 100ms).empty() && is_held(lease));
            EXPECT_EQ(rig.pass(200ms).size(), 1U) << regains << ' ' << more.count();
        }
    }
}

TEST(Keeper, A429IsNoRefusalWhateverItsBodySays) {
    Rig rig;
    const LeasePtr lease = rig.take();
    rig.answer(rig.next(), 429, problem("TooManyRequests"));
    EXPECT_FALSE(lease->refusal);
}

TEST(Keeper, AServersErrorDoesNotHideAnUnknownReplacement) {
    Rig rig;
    const LeasePtr lease = rig.take();
    rig.answer(rig.next(), 410, problem("lease_expired"));
    rig.cut(rig.next(), true);
    rig.keeper.give_back(lease, nullptr);
    rig.answer(rig.next(), 500, problem("internal"));
    rig.answer(rig.next(), 201, grant("lease-2"));
    EXPECT_EQ(rig.next().body, R"({"lease_id":"lease-2"})");
}

TEST(Keeper, ASeatIsTakenAgainAfterSleepUnderOneKey) {
    Rig rig(with_grace(1h));
    const LeasePtr lease = rig.take();
    rig.jump(20min);
    rig.answer(rig.next(), 410, problem("lease_expired"));
    const Attempt first = rig.next();
    rig.cut(first, true);
    rig.stay_offline(2min);
    rig.jump(10min);
    const Attempt later = rig.next();
    EXPECT_EQ(later.key, first.key);
    rig.answer(later, 201, grant("lease-2"));
    EXPECT_TRUE(is_held(lease));
    rig.keeper.give_back("lease-1", rig.record()); // the ID that the application remembers
    EXPECT_EQ(rig.next().body, R"({"lease_id":"lease-2"})");
}

TEST(Keeper, ARenewalThatExpiredUnnoticedGetsANewKey) {
    Rig rig(with_grace(1h));
    const LeasePtr lease = rig.take();
    rig.answer(rig.next(), 404, problem("lease_not_found"));
    const Attempt first = rig.next();
    rig.answer(first, 201,
               grant("lease-2", R"(,"ended_at":"2030-01-01T00:05:00Z","reason":"expired")"));
    const Attempt second = rig.next();
    EXPECT_TRUE(is_held(lease) && has(second.key, "replaces:lease-1:300:") && second.key != first.key);
}

TEST(Keeper, AReturnLearnsTheOutcomeOfARenewal) {
    Rig rig(with_grace(1h));
    const LeasePtr lease = rig.take();
    rig.answer(rig.next(), 410, problem("lease_expired"));
    const Attempt first = rig.next();
    rig.cut(first, true);
    rig.keeper.give_back(lease, rig.record());
    const Attempt again = rig.next();
    EXPECT_EQ(again.key, first.key);
    rig.answer(again, 201, grant("lease-2"));
    const Attempt back = rig.next();
    EXPECT_TRUE(has(back.path, "return") && has(back.body, "lease-2") && rig.results.empty());
    rig.answer(back, 200, grant("lease-2"));
    EXPECT_FALSE(rig.results.at(0));
}

TEST(Keeper, AReturnEndsARenewalThatNeverLeft) {
    Rig rig(with_grace(1h));
    const LeasePtr lease = rig.take();
    rig.answer(rig.next(), 410, problem("lease_expired"));
    rig.cut(rig.next(), false);
    rig.keeper.give_back(lease, rig.record());
    EXPECT_FALSE(rig.results.at(0));
    EXPECT_TRUE(rig.pass(10min).empty());
    EXPECT_EQ(rig.losses, 0);
}

TEST(Keeper, CheckoutsWithOneKeyAreRenewedUnderOneKey) {
    Wishes wishes = with_grace(1h);
    wishes.separate = true;
    Rig rig(wishes);
    rig.take("lease-1", "door-42");
    rig.take("lease-1", "door-42");
    rig.jump(20min);
    for (const Attempt &beat : rig.sent()) {
        rig.answer(beat, 410, problem("lease_expired"));
    }
    const auto again = rig.sent();
    ASSERT_EQ(again.size(), 2U);
    EXPECT_EQ(again[0].key, again[1].key);
    EXPECT_NE(again[0].key, "door-42");
}

TEST(Keeper, ALeaseStaysWhileAnyCheckoutWithItsKeyHoldsIt) {
    const Folder folder;
    Wishes wishes = usual_wishes();
    wishes.lease_dir = folder.path;
    Rig rig(wishes);
    const LeasePtr first = rig.take("lease-1", "door-42");
    const LeasePtr second = rig.take("lease-1", "door-42");
    const LeasePtr third = rig.take("lease-1", "door-42");
    rig.keeper.give_back(first, nullptr);
    ASSERT_TRUE(rig.sent().empty());
    EXPECT_TRUE(!is_held(first) && is_held(second) && folder.files().size() == 1);

    rig.keeper.give_back("lease-1", rig.record());
    EXPECT_TRUE(!is_held(second) && !is_held(third) && rig.results.empty());
    rig.answer(rig.next(), 200, grant("lease-1"));
    EXPECT_TRUE(!rig.results.at(0) && folder.files().empty());
}

TEST(Keeper, AGrantThatHasEndedIsLostAtOnce) {
    Rig rig;
    const LeasePtr lease = rig.ask();
    rig.answer(rig.next(), 201,
               grant("lease-1", R"(,"ended_at":"2030-01-01T00:01:00Z","reason":"returned")"));
    EXPECT_TRUE(!is_held(lease) && lease->loss->is(CLOUDLICENSES_LEASE_RELEASED));
    EXPECT_TRUE(rig.pass(10min).empty());
}

TEST(Keeper, AGrantThatArrivesWhileClosingIsReturned) {
    Rig rig;
    rig.ask();
    const Attempt checkout = rig.next();
    rig.keeper.close();
    rig.answer(checkout, 201, grant("lease-1"));
    EXPECT_TRUE(rig.results.at(0));
    EXPECT_TRUE(has(rig.next().path, "return"));
}

TEST(Keeper, HeartbeatsOfManyLeasesGoTogether) {
    constexpr size_t leases = 2000;
    Rig rig;
    for (size_t i = 0; i < leases; ++i) {
        rig.take("lease-" + std::to_string(i));
    }
    size_t requests = 0;
    for (size_t beats = 0; beats < leases && requests < leases; ++requests) {
        const Attempt attempt = rig.next();
        std::string results;
        for (size_t at = 0; (at = attempt.body.find("lease_id", at + 1)) != std::string::npos;
             ++beats) {
            results += ',' + grant("any");
        }
        rig.answer(attempt, 200,
                   has(attempt.path, "batch") ? "{\"results\":[" + results.substr(1) + "]}"
                                              : grant("any"));
    }
    EXPECT_TRUE(requests <= 20) << requests;
}

} // namespace
} // namespace cloudlicenses::core
