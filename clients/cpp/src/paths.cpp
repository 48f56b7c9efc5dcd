#include "paths.hpp"

#include <algorithm>

namespace cloudlicenses::core {
namespace {

constexpr size_t most_failed_addresses = 256;

} // namespace

bool IdleWatch::start(uint64_t id) {
    const Duration asleep = boot_time() - awake_time();
    const bool slept = latest_ != 0 && asleep > asleep_ + 1s;
    const bool dead = std::exchange(silent_, false) || slept;
    settled_ = dead ? latest_ : settled_;
    latest_ = id;
    asleep_ = asleep;
    return dead;
}

void IdleWatch::end(const Response &response) {
    if (response.status != 0) {
        settled_ = latest_;
    } else if (response.id > settled_) {
        silent_ = true;
    }
}

void FailedAddresses::add(const std::string &address) {
    if (failed_.size() == most_failed_addresses) {
        failed_.erase(
            std::min_element(failed_.begin(), failed_.end(), [](const auto &a, const auto &b) {
                return a.second.number < b.second.number;
            }));
    }
    failed_[address] = {++count_, boot_time()};
}

void FailedAddresses::remove_older_than(Time time) {
    for (auto entry = failed_.begin(); entry != failed_.end();) {
        entry = entry->second.at < time ? failed_.erase(entry) : std::next(entry);
    }
}

std::string FailedAddresses::best_of(const std::vector<std::string> &addresses) const {
    const auto rank = [this](const std::string &address) {
        return has(address) ? failed_.at(address).number : 0;
    };
    return *std::min_element(addresses.begin(), addresses.end(),
                             [&rank](const auto &a, const auto &b) { return rank(a) < rank(b); });
}

} // namespace cloudlicenses::core
