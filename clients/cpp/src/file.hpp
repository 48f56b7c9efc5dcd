#pragma once

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace cloudlicenses::core {

// A descriptor that the programs which the host starts do not inherit.
class File {
public:
    File() = default;
    // O_NONBLOCK, so that a named pipe in a file's place does not hang the host.
    File(const std::string &path, int flags)
        : fd_(::open(path.c_str(), flags | O_CLOEXEC | O_NOCTTY | O_NONBLOCK, 0600)) {}
    File(const File &) = delete;
    File(File &&other) noexcept : fd_(other.fd_.exchange(-1)) {}
    File &operator=(const File &) = delete;
    File &operator=(File &&other) noexcept {
        close();
        fd_ = other.fd_.exchange(-1);
        return *this;
    }
    ~File() { close(); }

    explicit operator bool() const { return fd_ >= 0; }
    int fd() const { return fd_; }

    // May be called in the child of a fork, whatever other threads were doing.
    void close() noexcept {
        if (const int fd = fd_.exchange(-1); fd >= 0) {
            ::close(fd);
        }
    }

    // Passes the content on piece by piece. False if it cannot be read, or `take` has had enough.
    bool read(const std::function<bool(std::string_view)> &take) const {
        std::string piece(64U << 10U, '\0');
        for (;;) {
            const ssize_t size = ::read(fd_, piece.data(), piece.size());
            if (size == 0) {
                return true;
            }
            if (size < 0 ? errno != EINTR : !take({piece.data(), static_cast<size_t>(size)})) {
                return false;
            }
        }
    }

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
    std::atomic<int> fd_{-1};
};

inline void make_directories(const std::string &path) {
    for (size_t end = 0; end != std::string::npos;) {
        end = path.find('/', end + 1);
        mkdir(path.substr(0, end).c_str(), 0700);
    }
}

inline bool lock_file(const File &file) { return file && flock(file.fd(), LOCK_EX | LOCK_NB) == 0; }

inline bool write_whole(const File &file, const std::string &text) {
    return write(file.fd(), text.data(), text.size()) == static_cast<ssize_t>(text.size());
}

} // namespace cloudlicenses::core
