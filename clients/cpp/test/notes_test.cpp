#include <sys/time.h>

#include "crypto.hpp"
#include "rig.hpp"

namespace cloudlicenses::core {
namespace {

Settings noting_in(const Folder &folder) {
    Wishes wishes = usual_wishes();
    wishes.lease_dir = folder.path;
    return Settings(wishes);
}

TEST(Notes, AFileIsLeftOverOnlyOnceItIsUnlocked) {
    const Folder folder;
    Notes notes(noting_in(folder));
    Notes next(noting_in(folder));
    notes.add("lease-b", "");
    notes.add("lease-a", "");
    for (int i = 0; i < 5000; ++i) {
        notes.add("passing-" + std::to_string(i), "");
        notes.remove("passing-" + std::to_string(i));
    }
    EXPECT_TRUE(next.leftovers().empty());
    EXPECT_TRUE(File::to_read(folder.files().at(0)).content()->size() <= 64U << 10U);
    notes.close();
    EXPECT_TRUE(next.leftovers().at(0).lease_ids == std::vector<std::string>({"lease-b", "lease-a"}));
}

TEST(Notes, TheFileGoesWithTheLastLease) {
    const Folder folder;
    Notes notes(noting_in(folder));
    notes.add("lease-1", "");
    EXPECT_TRUE(folder.files().size() == 1);
    notes.remove("lease-1");
    EXPECT_TRUE(folder.files().empty());
}

TEST(Notes, FilesOfOtherClientsAreUnderstood) {
    const Folder folder;
    const std::string prefix =
        hex(sha256("http://acme.localhost:1\nclsk_acme_secret\nws-042")).substr(0, 16);
    folder.put(prefix + "-1.leases", "+lease-1\n+lease-2\n-lease-1\n+lease-3");
    folder.put(prefix + "-2.pid-leases", "+lease-4\n");
    folder.put("recent.leases", "+lease-5\n");
    const timeval long_ago[2] = {};
    utimes(folder.put("old.leases", "+lease-6\n").c_str(), long_ago);
    const auto left = Notes(noting_in(folder)).leftovers();
    EXPECT_TRUE(left.size() == 1 && left[0].lease_ids == std::vector<std::string>({"lease-2"}));
    EXPECT_TRUE(folder.files().size() == 3);
}

TEST(File, IsNotInheritedByOtherPrograms) {
    EXPECT_EQ(fcntl(static_cast<int>(File::to_read(__FILE__).handle()), F_GETFD), FD_CLOEXEC);
}

} // namespace
} // namespace cloudlicenses::core
