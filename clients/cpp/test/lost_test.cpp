#include <sys/time.h>

#include "crypto.hpp"
#include "rig.hpp"

namespace cloudlicenses::core {
namespace {

struct LostLease : testing::Test {
    using Names = std::vector<std::string>;

    Wishes wishes() const {
        Wishes wishes = usual_wishes();
        wishes.lease_dir = folder.path;
        return wishes;
    }

    void put(const std::string &name, Duration age) const {
        const timeval time{(unix_time() - age) / 1s, 0};
        const timeval times[2] = {time, time};
        utimes(folder.put(name + ".lost", "").c_str(), times);
    }

    // What a next start can claim for one seat of Alice's, in order.
    Names offered() const {
        Notes next{Settings(wishes())};
        next.leftovers();
        std::vector<Continuation> claims;
        Names ids;
        for (auto lost = next.lost().claim(kind); lost && ids.size() < 9;
             lost = next.lost().claim(kind)) {
            claims.push_back(*lost);
            ids.push_back(lost->lease_id);
        }
        return ids;
    }

    Folder folder;
    Rig rig{wishes()};
    const std::string tag = hex(sha256("cad\nalice")).substr(0, 16);
    const std::string kind = tag + "-1";
    const std::string prefix =
        hex(sha256("http://acme.localhost:1\nclsk_acme_secret\nws-042")).substr(0, 16) + '-';
};

TEST_F(LostLease, ALapseLeavesAFileAndItsReturnIsACrash) {
    rig.take();
    rig.stay_offline(1h);
    rig.keeper.give_back("lease-1", nullptr);
    const Attempt back = rig.next();
    EXPECT_EQ(back.body, R"({"lease_id":"lease-1","crashed":true})");
    rig.answer(back, 200, grant("lease-1"));
    EXPECT_EQ(folder.files(), Names{folder.path + '/' + prefix + kind + "-lease-1.lost"});

    auto claimed = rig.notes.lost().claim(kind);
    EXPECT_TRUE(claimed && !rig.notes.lost().claim(kind) && offered().empty());
    claimed.reset();
    EXPECT_EQ(offered(), Names{"lease-1"});
    rig.notes.lost().remove(rig.notes.lost().claim(kind).value());
    EXPECT_TRUE(folder.files().empty());
}

TEST_F(LostLease, ARefusedRegainLeavesAFileUnlessTheLeaseWasReleased) {
    for (const char *code : {"lease_released", "overage_declined"}) {
        rig.take(code);
        rig.answer(rig.next(), 410, problem("lease_expired"));
        rig.answer(rig.next(), 409, problem(code));
    }
    EXPECT_EQ(offered(), Names{"overage_declined"});
}

TEST_F(LostLease, AProgramThatIsKilledWhileItRegainsAFallbackIsOfferedOnce) {
    Checkout request;
    request.user = "alice";
    request.fallbacks = {"lite"};
    rig.keeper.checkout(request, rig.record());
    for (const char *id : {"lease-1", "lease-2"}) {
        rig.answer(rig.next(), 201, grant(id, R"(,"product_id":"lite")"));
        rig.answer(rig.next(), 410, problem("lease_expired"));
    }
    rig.notes.close();
    EXPECT_EQ(offered(), Names{"lease-2"});
    unlink((folder.path + '/' + prefix + kind + "-lease-2.lost").c_str());
    EXPECT_TRUE(offered().empty());
    EXPECT_EQ(read_file(folder.files().at(0)), "+lease-2\n");
}

TEST_F(LostLease, TheSameCountGoesFirstThenTheNewestAndOldFilesAreDeleted) {
    put(prefix + kind + "-b", 3h);
    put(prefix + tag + "-2-c", 1h);
    put(prefix + kind + "-a", 2h);
    put(prefix + "0123456789abcdef-1-bob", 1h);
    put(prefix + kind + "-old", 25h);
    put("foreign", 25h);
    for (const std::string &id : Names{"", "../up", "with space", std::string(65, 'x')}) {
        rig.notes.lost().add(kind, id);
    }
    EXPECT_EQ(offered(), Names({"a", "b", "c"}));
    EXPECT_EQ(folder.files().size(), 4U);
}

} // namespace
} // namespace cloudlicenses::core
