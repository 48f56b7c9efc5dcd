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
    remove(address);
    if (failed_.size() == most_failed_addresses) {
        failed_.erase(failed_.begin());
    }
    failed_.push_back(address);
}

void FailedAddresses::remove(const std::string &address) {
    failed_.erase(std::remove(failed_.begin(), failed_.end(), address), failed_.end());
}

bool FailedAddresses::has(const std::string &address) const {
    return std::find(failed_.begin(), failed_.end(), address) != failed_.end();
}

std::string FailedAddresses::best_of(const std::vector<std::string> &addresses) const {
    for (const std::string &address : addresses) {
        if (!has(address)) {
            return address;
        }
    }
    return *std::find_first_of(failed_.begin(), failed_.end(), addresses.begin(), addresses.end());
}

} // namespace cloudlicenses::core
