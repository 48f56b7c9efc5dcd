#include "seat_file.hpp"

#include <dirent.h>

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <memory>
#include <system_error>
#include <thread>

#include "crypto.hpp"
#include "text.hpp"

namespace cloudlicenses::core {
namespace {

// The clients of other languages lock in other ways, so each has files of its own.
constexpr const char *seat_suffix = ".c-seat";
constexpr size_t stamp_digits = 12;
constexpr Duration lock_pause = 20ms;

std::string short_hash(const std::string &text) { return hex(sha256(text).substr(0, 8)); }

// Not by key or fingerprint, which may change while a seat is away. Machines may share a home folder.
std::string seat_prefix(const Settings &settings) {
    return "borrowed-" + short_hash(settings.homes.front().host + ' ' + settings.machine) + '-';
}

std::string stamp(Duration time) {
    const std::string digits = std::to_string(std::max(time, 0ms) / 1s);
    return std::string(stamp_digits - std::min(digits.size(), stamp_digits), '0') + digits;
}

std::optional<SeatFile::Content> parse_seat_file(std::string_view text) {
    uint64_t seconds = 0;
    if (text.size() < stamp_digits ||
        std::from_chars(text.data(), text.data() + stamp_digits, seconds).ptr !=
            text.data() + stamp_digits) {
        return std::nullopt;
    }
    const auto record = parse_seat_record(text.substr(stamp_digits));
    if (!record) {
        return std::nullopt;
    }
    return SeatFile::Content{*record, std::chrono::seconds(seconds)};
}

Failure unusable(const std::string &dir, int error) {
    return bad_config("lease_dir " + json_string(excerpt(dir)) +
                      " cannot keep a borrowed seat: " + std::generic_category().message(error));
}

} // namespace

SeatFile::Lock::Lock(const SeatFile &file, Duration limit) {
    make_directories(file.dir_);
    file_ = File(file.path_ + ".lock", O_RDWR | O_CREAT | O_NOFOLLOW);
    for (const Time end = boot_time() + limit; !lock_file(file_);) {
        if (!file_ || errno != EWOULDBLOCK) {
            throw unusable(file.dir_, errno);
        }
        if (boot_time() >= end) {
            throw Failure(CLOUDLICENSES_KIND_UNFINISHED,
                          "not done: another call is busy with the borrowed seat of " +
                              excerpt(file.product_id_));
        }
        std::this_thread::sleep_for(lock_pause);
    }
}

SeatFile::SeatFile(const Settings &settings, std::string product_id)
    : product_id_(std::move(product_id)), dir_(settings.lease_dir),
      path_(dir_ + '/' + seat_prefix(settings) + short_hash(product_id_) + seat_suffix) {
    if (dir_.empty()) {
        throw bad_config("a borrowed seat needs a lease_dir to be kept in");
    }
}

std::optional<std::string> SeatFile::product_with(const Settings &settings,
                                                  const std::string &lease_id) {
    const std::string prefix = seat_prefix(settings);
    const std::unique_ptr<DIR, int (*)(DIR *)> folder(opendir(settings.lease_dir.c_str()), closedir);
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream
    for (const dirent *entry = nullptr; folder && (entry = readdir(folder.get())) != nullptr;) {
        if (!starts_with(entry->d_name, prefix) || !ends_with(entry->d_name, seat_suffix)) {
            continue;
        }
        const File file(settings.lease_dir + '/' + entry->d_name, O_RDONLY);
        const auto found = parse_seat_file(file.content().value_or(""));
        if (found && !lease_id.empty() && found->record.lease_id == lease_id) {
            return found->record.product_id;
        }
    }
    return std::nullopt;
}

std::optional<SeatFile::Content> SeatFile::read(Duration now) const {
    // A disk that is full or read-only must not cost the seat.
    File file(path_, O_RDWR);
    if (!file) {
        file = File(path_, O_RDONLY);
    }
    if (!file && (errno == ENOENT || errno == ENOTDIR)) {
        return std::nullopt;
    }
    const auto text = file ? file.content() : std::nullopt;
    if (!text) { // it may be about a seat, and must not be taken for none
        throw unusable(dir_, errno);
    }
    auto found = parse_seat_file(*text);
    if (found && now >= found->noted + 1s && lseek(file.fd(), 0, SEEK_SET) == 0) {
        write_whole(file, stamp(now));
    }
    return found;
}

void SeatFile::write(SeatRecord record, Duration now) const {
    record.product_id = product_id_;
    const std::string text = stamp(now) + '\n' + to_json(record) + '\n';
    const std::string draft = path_ + ".new";
    unlink(draft.c_str()); // that of a crash
    const File file(draft, O_WRONLY | O_CREAT | O_EXCL);
    errno = file ? ENOSPC : errno; // a short write sets none
    if (!file || !write_whole(file, text) || fsync(file.fd()) != 0 ||
        std::rename(draft.c_str(), path_.c_str()) != 0) {
        const int error = errno;
        unlink(draft.c_str());
        throw unusable(dir_, error);
    }
    sync_folder();
}

void SeatFile::remove() const {
    if (unlink(path_.c_str()) != 0 && errno != ENOENT) {
        throw unusable(dir_, errno);
    }
    sync_folder();
}

// Not every file system can, so a failure is none.
void SeatFile::sync_folder() const { fsync(File(dir_, O_RDONLY | O_DIRECTORY).fd()); }

} // namespace cloudlicenses::core
