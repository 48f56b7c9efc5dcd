#include "notes.hpp"

#include <algorithm>
#include <utility>

#include "crypto.hpp"
#include "text.hpp"

namespace cloudlicenses::core {
namespace {

constexpr const char *notes_suffix = ".leases";
constexpr size_t long_notes = 64U << 10U;
// After this long, files about another server, key or machine are cleared away.
constexpr Duration foreign_memory = 30 * 24h;

std::vector<Note> in_order(const std::map<std::string, Note> &live) {
    std::vector<Note> notes;
    notes.reserve(live.size());
    for (const auto &entry : live) {
        notes.push_back(entry.second);
    }
    std::sort(notes.begin(), notes.end(),
              [](const Note &a, const Note &b) { return a.place < b.place; });
    return notes;
}

std::string lines_of(const Note &note) { return '+' + note.lease_id + "\n=" + note.kind + '\n'; }

// A last line without its end is left out: it may be the start of another lease's ID.
std::vector<Note> noted(std::string_view text) {
    std::map<std::string, Note> live;
    Note *added = nullptr; // by the line before
    for (size_t start = 0, end = 0; (end = text.find('\n', start)) != std::string_view::npos;
         start = end + 1) {
        const std::string line = trimmed(text.substr(start, end - start));
        Note *const previous = std::exchange(added, nullptr);
        if (starts_with(line, "+") && is_utf8(line)) {
            added = &live[line.substr(1)];
            *added = {line.substr(1), "", start};
        } else if (starts_with(line, "=") && previous != nullptr) {
            previous->kind = line.substr(1);
        } else if (starts_with(line, "-")) {
            live.erase(line.substr(1));
        }
    }
    return in_order(live);
}

std::string prefix_of(const Settings &settings) {
    // A key in a file may be rotated between a crash and the next start.
    const std::string &key = settings.config_file.empty() ? settings.api_key : settings.config_file;
    const std::string owner = settings.homes.front().url + '\n' + key + '\n' + settings.hostname;
    return hex(sha256(owner).substr(0, 8)) + '-';
}

} // namespace

Notes::Notes(const Settings &settings) : dir_(settings.lease_dir), prefix_(prefix_of(settings)) {}

void Notes::add(const std::string &lease_id, const std::string &kind) {
    const Note note{lease_id, kind, next_place_++};
    if (!dir_.empty() && live_.emplace(lease_id, note).second) {
        append(lines_of(note));
    }
}

void Notes::remove(const std::string &lease_id) {
    if (live_.erase(lease_id) == 0) {
        return;
    }
    if (!live_.empty()) {
        append('-' + lease_id + '\n');
    } else if (file_) {
        file_.remove(path_);
        file_.close();
    }
}

void Notes::append(const std::string &lines) {
    size_ += lines.size();
    if (!file_ || size_ > limit_ || !file_.write(lines)) {
        rewrite();
    }
}

// The new file has a name of its own, as Windows cannot replace one that is locked.
void Notes::rewrite() {
    std::string lines;
    for (const Note &note : in_order(live_)) {
        lines += lines_of(note);
    }
    const std::string name = prefix_ + new_uuid() + notes_suffix;
    File file = File::create_locked(dir_, name, lines);
    if (!file) {
        return;
    }
    file_.remove(path_);
    file_ = std::move(file);
    path_ = dir_ + '/' + name;
    size_ = lines.size();
    limit_ = std::max(long_notes, 2 * size_);
}

// The file may stay. With its kinds, it would offer leases again that have been continued.
std::vector<std::string> Notes::take_over(const File &file, std::string_view text) {
    std::vector<std::string> ids;
    std::string lines;
    for (const Note &note : noted(text)) {
        lost_.add(note.kind, note.lease_id);
        ids.push_back(note.lease_id);
        lines += '+' + note.lease_id + '\n';
    }
    file.overwrite(lines);
    return ids;
}

std::vector<Leftover> Notes::leftovers() {
    std::vector<Leftover> left;
    const std::vector<std::string> names = names_in(dir_);
    for (const std::string &name : names) {
        const std::string path = dir_ + '/' + name;
        const bool own = starts_with(name, prefix_);
        const auto modified = ends_with(path, notes_suffix) ? modified_at(path) : std::nullopt;
        if (!modified || (!own && unix_time() - *modified < foreign_memory)) {
            continue;
        }
        File file = File::lock_existing(path);
        if (!file) {
            continue;
        }
        if (!own) {
            file.remove(path);
        } else if (const auto text = file.content()) {
            std::vector<std::string> ids = take_over(file, *text);
            left.push_back({std::move(file), path, std::move(ids)});
        }
    }
    // One that is locked or gone may have been taken over by another process meanwhile.
    const bool met_own = std::any_of(names.begin(), names.end(), [this](const std::string &name) {
        return starts_with(name, prefix_) && ends_with(name, notes_suffix);
    });
    lost_.list(met_own ? names_in(dir_) : names);
    return left;
}

} // namespace cloudlicenses::core
