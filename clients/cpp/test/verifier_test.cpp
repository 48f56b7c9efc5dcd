#include "rig.hpp"
#include "verifier.hpp"

namespace cloudlicenses::core {
namespace {

// RFC 8037, A.4. The signature holds, but what it signs is no lease.
constexpr const char *example_key = "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo";
constexpr const char *example_token =
    "eyJhbGciOiJFZERTQSJ9.RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmc."
    "hgyY0il_MGCjP0JzlnLWG1PPOt7-09PGcvMg3AIbQR6dWbhijcNR4ki4iylGjg5BhVsPt9g7sVvpAr_MuM0KAg";

bool trusts_example(Verifier &verifier, Time now) {
    return has(failure_of([&] { verifier.verify(example_token, 0s, now); }).message, "jti is missing");
}

TEST(Verifier, KeysAreRefreshedHourlyAndKeptWhileTheServerIsAway) {
    int fetches = 0;
    std::optional<Keys> published = Keys{{"", *from_base64url(example_key)}};
    Verifier verifier("https://acme.example", std::nullopt, [&](Duration /*limit*/) {
        ++fetches;
        return published ? *published : throw Failure(CLOUDLICENSES_KIND_UNFINISHED, "away");
    });
    EXPECT_TRUE(trusts_example(verifier, 0s) && trusts_example(verifier, 59min));
    EXPECT_EQ(fetches, 1);
    published.reset();
    EXPECT_TRUE(trusts_example(verifier, 61min) && trusts_example(verifier, 61min + 29s));
    EXPECT_EQ(fetches, 2);
    published.emplace();
    EXPECT_FALSE(trusts_example(verifier, 62min));
    verifier.pin("", example_key);
    EXPECT_TRUE(trusts_example(verifier, 24h));
    EXPECT_EQ(fetches, 3);
}

} // namespace
} // namespace cloudlicenses::core
