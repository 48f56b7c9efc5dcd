// Files and folders. Each system has its file.cpp. On Windows, paths are in UTF-8.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "timers.hpp"

namespace cloudlicenses::core {

// An open file that the programs which the host starts do not inherit. It is false after a failure.
class File {
public:
    File() = default;
    // Takes a descriptor, or on Windows a handle; -1 is none.
    explicit File(intptr_t handle) : handle_(handle) {}
    static File to_read(const std::string &path);
    // These two lock the file until it is closed, however the process ends. Nobody finds a new file
    // unlocked or without its text. Its folder is made if need be.
    static File create_locked(const std::string &dir, const std::string &name, const std::string &text);
    static File lock_existing(const std::string &path);

    File(const File &) = delete;
    File(File &&other) noexcept : handle_(other.handle_.exchange(-1)) {}
    File &operator=(const File &) = delete;
    File &operator=(File &&other) noexcept {
        close();
        handle_ = other.handle_.exchange(-1);
        return *this;
    }
    ~File() { close(); }

    explicit operator bool() const { return handle_ != -1; }
    intptr_t handle() const { return handle_; }
    // May be called in the child of a fork, whatever other threads were doing.
    void close() noexcept;

    bool is_regular() const;
    // Passes the content on piece by piece. False if it cannot be read, or `take` has had enough.
    bool read(const std::function<bool(std::string_view)> &take) const;
    bool write(const std::string &text) const;
    // Writes the text in place of the content.
    bool overwrite(const std::string &text) const;
    // Deletes a locked file, which nobody else can lock meanwhile.
    void remove(const std::string &path) const;

    // The content of a file that is expected to be small.
    std::optional<std::string> content() const {
        std::string all;
        const bool whole = read([&all](std::string_view piece) {
            all += piece;
            return all.size() <= 64U << 20U;
        });
        return whole ? std::optional(std::move(all)) : std::nullopt;
    }

private:
    std::atomic<intptr_t> handle_{-1};
};

// The host may change its working directory while the client lives.
std::string absolute(const std::string &path);
// Absolute, and without "." and "..".
std::string normal_path(const std::string &path);
bool is_null_device(const std::string &path);

// These four throw std::system_error. A file that is not there is nothing to read or to remove.
std::optional<std::string> read_file(const std::string &path);
void remove_file(const std::string &dir, const std::string &name);
// Makes the folder if need be. Readers, and a loss of power, find the old or the new file.
void replace_file(const std::string &dir, const std::string &name, const std::string &text);
// The path of a file that may be read, as the system would name it if it were the executable.
std::string real_path(const std::string &path);

// Leaves a file that is there as it is. Makes the folder if need be, and ignores errors.
void create_empty(const std::string &dir, const std::string &name);
// Empty if the folder cannot be read.
std::vector<std::string> names_in(const std::string &dir);
// Since 1970.
std::optional<Duration> modified_at(const std::string &path);

} // namespace cloudlicenses::core
