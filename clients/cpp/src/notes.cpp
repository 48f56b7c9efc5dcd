#include "notes.hpp"

#include <dirent.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdio>
#include <memory>

#include "crypto.hpp"
#include "text.hpp"

namespace cloudlicenses::core {
namespace {

constexpr const char *notes_suffix = ".leases";
constexpr size_t long_notes = 64U << 10U;
// After this long, files about another server, key or machine are cleared away.
constexpr Duration foreign_memory = 30 * 24h;

std::vector<std::string> in_order(const std::map<std::string, size_t> &live) {
    std::map<size_t, const std::string *> by_place;
    for (const auto &[id, place] : live) {
        by_place[place] = &id;
    }
    std::vector<std::string> ids;
    ids.reserve(live.size());
    for (const auto &entry : by_place) {
        ids.push_back(*entry.second);
    }
    return ids;
}

// A last line without its end is left out: it may be the start of another lease's ID.
std::vector<std::string> noted(std::string_view text) {
    std::map<std::string, size_t> live;
    for (size_t start = 0, end = 0; (end = text.find('\n', start)) != std::string_view::npos;
         start = end + 1) {
        const std::string line = trimmed(text.substr(start, end - start));
        if (starts_with(line, "+") && is_utf8(line)) {
            live[line.substr(1)] = start;
        } else if (starts_with(line, "-")) {
            live.erase(line.substr(1));
        }
    }
    return in_order(live);
}

} // namespace

Notes::Notes(const Settings &settings) : dir_(settings.lease_dir) {
    const std::string owner =
        settings.homes.front().url + '\n' + settings.api_key + '\n' + settings.hostname;
    prefix_ = hex(sha256(owner).substr(0, 8)) + '-';
}

void Notes::add(const std::string &lease_id) {
    if (!dir_.empty() && live_.emplace(lease_id, next_place_++).second) {
        append('+' + lease_id + '\n');
    }
}

void Notes::remove(const std::string &lease_id) {
    if (live_.erase(lease_id) == 0) {
        return;
    }
    if (!live_.empty()) {
        append('-' + lease_id + '\n');
    } else if (file_) {
        unlink(path_.c_str());
        file_.close();
    }
}

void Notes::append(const std::string &lines) {
    size_ += lines.size();
    if (!file_ || size_ > limit_ || !write_whole(file_, lines)) {
        rewrite();
    }
}

// The new file is locked and complete by the time that others can see it under its name.
void Notes::rewrite() {
    if (!file_) {
        make_directories(dir_);
        path_ = dir_ + '/' + prefix_ + new_uuid() + notes_suffix;
    }
    const std::string draft = dir_ + "/.new-" + new_uuid() + notes_suffix;
    File file(draft, O_WRONLY | O_CREAT | O_EXCL);
    if (!file) {
        return;
    }
    std::string lines;
    for (const std::string &id : in_order(live_)) {
        lines += '+' + id + '\n';
    }
    if (!lock_file(file) || !write_whole(file, lines) ||
        std::rename(draft.c_str(), path_.c_str()) != 0) {
        unlink(draft.c_str());
        return;
    }
    file_ = std::move(file);
    size_ = lines.size();
    limit_ = std::max(long_notes, 2 * size_);
}

std::vector<Leftover> Notes::leftovers() const {
    std::vector<Leftover> left;
    const std::unique_ptr<DIR, int (*)(DIR *)> folder(opendir(dir_.c_str()), closedir);
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream
    for (const dirent *entry = nullptr; folder && (entry = readdir(folder.get())) != nullptr;) {
        const std::string path = dir_ + '/' + entry->d_name;
        const bool own = starts_with(entry->d_name, prefix_);
        struct stat facts {};
        if (!ends_with(path, notes_suffix) || stat(path.c_str(), &facts) != 0 ||
            (!own && unix_time() - std::chrono::seconds(facts.st_mtime) < foreign_memory)) {
            continue;
        }
        File file(path, O_RDWR);
        // A file without a name was not left: its process has just replaced or deleted it.
        if (!lock_file(file) || fstat(file.fd(), &facts) != 0 || facts.st_nlink == 0) {
            continue;
        }
        if (!own) {
            unlink(path.c_str());
        } else if (const auto text = file.content()) {
            left.push_back({std::move(file), path, noted(*text)});
        }
    }
    return left;
}

} // namespace cloudlicenses::core
