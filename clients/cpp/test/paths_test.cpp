#include "paths.hpp"
#include "rig.hpp"

namespace cloudlicenses::core {
namespace {

Response ending(uint64_t id, int status) {
    Response response;
    response.id = id;
    response.status = status;
    return response;
}

TEST(IdleWatch, SilenceEndsTheIdleConnectionsOnce) {
    IdleWatch watch;
    EXPECT_FALSE(watch.start(1));
    EXPECT_FALSE(watch.start(2));
    watch.end(ending(1, 0));
    EXPECT_TRUE(watch.start(3));
    watch.end(ending(2, 0));
    EXPECT_FALSE(watch.start(4));
    watch.end(ending(3, 0));
    EXPECT_TRUE(watch.start(5));
}

TEST(IdleWatch, AReplySinceTheAttemptKeepsThem) {
    IdleWatch watch;
    watch.start(1);
    watch.start(2);
    watch.end(ending(1, 503));
    watch.end(ending(2, 0));
    EXPECT_FALSE(watch.start(3));
}

TEST(FailedAddresses, AnAddressThatHasFailedGoesLast) {
    FailedAddresses failed;
    const std::vector<std::string> all{"::1", "127.0.0.2"};
    EXPECT_EQ(failed.best_of(all), "::1");
    for (const char *next : {"127.0.0.2", "::1", "127.0.0.2"}) {
        failed.add(failed.best_of(all));
        EXPECT_EQ(failed.best_of(all), next);
    }
    failed.remove("::1");
    EXPECT_EQ(failed.best_of(all), "::1");
}

TEST(FailedAddresses, OldFailuresCanBeForgotten) {
    FailedAddresses failed;
    const Time before = boot_time();
    failed.add("::1");
    failed.remove_older_than(before);
    EXPECT_TRUE(failed.has("::1"));
    failed.remove_older_than(boot_time() + 1ms);
    EXPECT_FALSE(failed.has("::1"));
}

} // namespace
} // namespace cloudlicenses::core
