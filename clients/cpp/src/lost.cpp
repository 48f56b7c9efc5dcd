#include "lost.hpp"

#include <algorithm>

#include "crypto.hpp"
#include "text.hpp"

namespace cloudlicenses::core {
namespace {

constexpr std::string_view lost_suffix = ".lost";
// How long the server remembers a lease that has ended.
constexpr Duration lost_memory = 24h;

std::string tag_of(const std::string &kind) { return kind.substr(0, kind.find('-')); }

} // namespace

std::string kind_of(const Checkout &request) {
    return hex(sha256(request.product_id + '\n' + request.user).substr(0, 8)) + '-' +
           std::to_string(std::max(request.count, 1));
}

// Its parts become a path and a header, so they must be plain.
std::optional<LostLeases::Lost> LostLeases::named(const std::string &name) const {
    if (dir_.empty() || !starts_with(name, prefix_) || !ends_with(name, lost_suffix)) {
        return std::nullopt;
    }
    const std::string parts =
        name.substr(prefix_.size(), name.size() - prefix_.size() - lost_suffix.size());
    const size_t end_of_kind = parts.find('-', parts.find('-') + 1);
    const std::string id = end_of_kind == std::string::npos ? "" : parts.substr(end_of_kind + 1);
    if (!is_plain(parts) || id.empty() || id.size() > 64) {
        return std::nullopt;
    }
    return Lost{parts.substr(0, end_of_kind), id, dir_ + '/' + name, {}};
}

void LostLeases::add(const std::string &kind, const std::string &lease_id) {
    const std::string name = prefix_ + kind + '-' + lease_id + std::string(lost_suffix);
    if (const auto lost = named(name); lost && lost->kind == kind) {
        create_empty(dir_, name);
        known_[tag_of(kind)].push_back(*lost);
    }
}

void LostLeases::list(const std::vector<std::string> &names) {
    std::multimap<Duration, Lost> found;
    for (const std::string &name : names) {
        const std::string path = dir_ + '/' + name;
        const auto made = ends_with(name, lost_suffix) ? modified_at(path) : std::nullopt;
        if (made && unix_time() - *made > lost_memory) {
            File::lock_existing(path).remove(path);
        } else if (const auto lost = made ? named(name) : std::nullopt) {
            found.emplace(*made, *lost);
        }
    }
    known_.clear();
    for (const auto &[made, lost] : found) {
        known_[tag_of(lost.kind)].push_back(lost);
    }
}

std::optional<Continuation> LostLeases::claim(const std::string &kind, const std::string &key) {
    const auto tagged = known_.find(tag_of(kind));
    if (tagged == known_.end()) {
        return std::nullopt;
    }
    std::vector<Lost> &known = tagged->second;
    for (const bool same_count : {true, false}) {
        for (auto lost = known.end(); lost != known.begin();) {
            if (--lost; !lost->claim.expired() || (lost->kind == kind) != same_count) {
                continue;
            }
            if (!key.empty() && !starts_with(key, "replaces:" + lost->lease_id + ':')) {
                continue;
            }
            if (const auto file = std::make_shared<File>(File::lock_existing(lost->path)); *file) {
                lost->claim = file;
                return Continuation{lost->kind, lost->lease_id, lost->path, file};
            }
            if (!modified_at(lost->path)) {
                lost = known.erase(lost);
            }
        }
    }
    return std::nullopt;
}

void LostLeases::remove(const Continuation &claimed) {
    claimed.file->remove(claimed.path);
    std::vector<Lost> &known = known_[tag_of(claimed.kind)];
    const auto is_claimed = [&claimed](const Lost &lost) { return lost.path == claimed.path; };
    known.erase(std::remove_if(known.begin(), known.end(), is_claimed), known.end());
}

} // namespace cloudlicenses::core
