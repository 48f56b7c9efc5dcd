#include "windows/names.hpp"

#include "windows/win32.hpp"

#include <ws2tcpip.h>

#include <algorithm>

#include "system.hpp"
#include "text.hpp"

namespace cloudlicenses::core {
namespace {

constexpr Duration name_memory = 1min;
// A chosen address is reached without the system's proxy, which the next network may have.
constexpr Duration failure_memory = 5min;
constexpr size_t most_names = 64; // hints can name any number

std::vector<std::string> addresses_of(const std::string &host) {
    std::vector<std::string> addresses;
    if (WSADATA started{}; WSAStartup(MAKEWORD(2, 2), &started) != 0) {
        return addresses;
    }
    addrinfo wanted{};
    wanted.ai_socktype = SOCK_STREAM;
    if (addrinfo *found = nullptr; getaddrinfo(host.c_str(), nullptr, &wanted, &found) == 0) {
        const std::shared_ptr<addrinfo> owned(found, freeaddrinfo);
        for (const addrinfo *entry = found; entry != nullptr; entry = entry->ai_next) {
            std::array<char, NI_MAXHOST> text{};
            if (getnameinfo(entry->ai_addr, static_cast<socklen_t>(entry->ai_addrlen), text.data(),
                            NI_MAXHOST, nullptr, 0, NI_NUMERICHOST) == 0) {
                addresses.emplace_back(text.data());
            }
        }
    }
    WSACleanup();
    return addresses;
}

} // namespace

void Names::look_up(const std::string &host, const std::shared_ptr<Name> &name) {
    if (std::exchange(name->looking, true)) {
        return;
    }
    start_thread([host, name] {
        std::vector<std::string> addresses;
        try {
            addresses = addresses_of(host);
        } catch (const std::exception &) { // the choice is WinHTTP's
        }
        const std::lock_guard guard(name->mutex);
        name->addresses = std::move(addresses);
        name->looked_up_at = boot_time();
        name->looking = false;
    }).detach();
}

std::string Names::address_for(const Origin &origin) {
    if (origin.has_loopback_name() || starts_with(origin.host, "[") || parse_ipv4(origin.host)) {
        return {};
    }
    failed_.remove_older_than(boot_time() - failure_memory);
    if (names_.size() > most_names) {
        names_.clear();
    }
    std::shared_ptr<Name> &name = names_[origin.host];
    name = name ? name : std::make_shared<Name>();
    const std::lock_guard guard(name->mutex);
    const std::vector<std::string> &all = name->addresses;
    const auto has_failed = [this](const std::string &address) { return failed_.has(address); };
    if (std::all_of(all.begin(), all.end(), has_failed)) {
        for (const std::string &address : all) {
            failed_.remove(address);
        }
    }
    const bool chooses = std::any_of(all.begin(), all.end(), has_failed);
    if (!name->looked_up_at || (chooses && boot_time() > *name->looked_up_at + name_memory)) {
        look_up(origin.host, name);
    }
    return chooses ? failed_.best_of(all) : "";
}

void Names::failed(const Origin &origin, const std::vector<std::string> &addresses) {
    for (const std::string &address : addresses) {
        failed_.add(address);
    }
    if (const auto found = names_.find(origin.host); found != names_.end()) {
        const std::lock_guard guard(found->second->mutex);
        look_up(origin.host, found->second);
    }
}

void Names::forget_failures(const Origin &origin) {
    if (const auto found = names_.find(origin.host); found != names_.end()) {
        const std::lock_guard guard(found->second->mutex);
        for (const std::string &address : found->second->addresses) {
            failed_.remove(address);
        }
    }
}

} // namespace cloudlicenses::core
