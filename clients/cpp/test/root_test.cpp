#include "rig.hpp"

namespace cloudlicenses::core {
namespace {

// A client with a root key, and a job of "cad" and eight "hpc".
struct Job : testing::Test {
    Wishes wishes() const {
        Wishes wishes = usual_wishes();
        wishes.vendor_id = "vector";
        wishes.fingerprint = "here";
        wishes.root_key = to_base64url(server.public_key());
        return wishes;
    }

    // In these two, a member in `other` replaces the usual one.
    static std::string part(const std::string &other = "") {
        return R"({"jti":"lease-2","vnd":"vector","prd":"hpc","cnt":8,"ver":"3","atr":{"gpu":"no"})" +
               other + '}';
    }

    std::string claims(const std::string &with, const std::string &other = "") const {
        return R"({"jti":"lease-1","vnd":"vector","prd":"cad","cnt":1,"fpr":"here","iat":1,"exp":301,)"
               R"("atr":{"edition":"basic"},"nonce":")" +
               lease->nonce + R"(","with":[)" + with + ']' + other + '}';
    }

    // Its own attributes are not the token's.
    static std::string reply(const std::string &token) {
        return grant(
            "lease-1",
            R"(,"product_id":"cad","count":1,"attributes":{"edition":"pro"},"with":[)"
            R"({"lease_id":"lease-2","product_id":"hpc","count":8,"attributes":{"gpu":"yes"}}],)"
            R"("token":")" +
                token + '"');
    }

    bool grant_counts(const std::string &with, bool as_job = true) {
        Checkout request;
        request.user = "alice";
        if (as_job) {
            request.with = {{"", "hpc", "", "", "3", 8, 0, {}}};
        }
        lease = rig.keeper.checkout(request, rig.record());
        const Attempt checkout = rig.next();
        rig.answer(checkout, 201, reply(server.sign(claims(with, R"(,"idk":")" + checkout.key + '"'))));
        for (const Attempt &give_back : rig.sent()) {
            rig.answer(give_back, 200, grant("lease-1"));
        }
        return !rig.results.back();
    }

    bool beat_counts(const std::string &with, const std::string &other = "") {
        const Attempt beat = rig.next();
        rig.answer(beat, 200, reply(server.sign(claims(with, other))));
        return lease->trouble.empty();
    }

    bool is_certified(const std::string &agents, const std::string &certified) const {
        const Signer agent{'b'};
        const std::string agt = R"(,"agt":")" + to_base64url(agent.public_key()) + '"';
        const std::string token = agent.sign(agents, server.sign(claims(part(), agt + certified)));
        return failure_of([&] { Root(rig.settings).verify(token); }).message.empty();
    }

    Signer server{'a'};
    Rig rig{wishes()};
    LeasePtr lease;
};

TEST_F(Job, AGrantHasExactlyWhatWasAskedFor) {
    for (const std::string &with :
         {std::string(), part() + ',' + part(), part(R"(,"jti":"lease-3")"), part(R"(,"prd":"fem")"),
          part(R"(,"cnt":1)"), part(R"(,"ver":"2")"), part(R"(,"vnd":"other")")}) {
        EXPECT_FALSE(grant_counts(with)) << with;
    }
    EXPECT_FALSE(grant_counts(part(), false));
    EXPECT_TRUE(grant_counts(part()));
}

TEST_F(Job, AttributesAreThoseOfTheLastTokenThatCounted) {
    ASSERT_TRUE(grant_counts(part()));
    EXPECT_FALSE(beat_counts("", R"(,"atr":{})"));
    EXPECT_FALSE(beat_counts(part(R"(,"cnt":1,"atr":{})")));
    EXPECT_EQ(lease->grant.attributes.at("edition"), "basic");
    EXPECT_EQ(lease->grant.with.at(0).attributes.at("gpu"), "no");
    EXPECT_TRUE(beat_counts(part(R"(,"atr":{"gpu":"one"})"), R"(,"atr":null)"));
    EXPECT_TRUE(lease->grant.attributes.empty());
    EXPECT_EQ(lease->grant.with.at(0).attributes.at("gpu"), "one");
}

TEST_F(Job, AnAgentAddsNeitherProductsNorAttributes) {
    ASSERT_TRUE(grant_counts(part()));
    const std::string borrowed = R"(,"brw":true)";
    EXPECT_TRUE(is_certified(claims(part()), "") && is_certified(claims(""), borrowed));
    EXPECT_FALSE(is_certified(claims(part()), borrowed));
    for (const std::string &beyond :
         {claims(part(R"(,"cnt":9)")), claims(part() + ',' + part()),
          claims(part(R"(,"atr":{"gpu":"yes"})")), claims(part(), R"(,"atr":{"edition":"pro"})"),
          claims(part(), R"(,"atr":null)")}) {
        EXPECT_FALSE(is_certified(beyond, "")) << beyond;
    }
}

} // namespace
} // namespace cloudlicenses::core
