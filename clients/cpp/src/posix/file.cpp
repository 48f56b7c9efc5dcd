#include "file.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <filesystem>
#include <memory>

#include "crypto.hpp"

namespace cloudlicenses::core {
namespace {

// O_NONBLOCK, so that a named pipe in a file's place does not hang the host.
int open_descriptor(const std::string &path, int flags) {
    return open(path.c_str(), flags | O_CLOEXEC | O_NOCTTY | O_NONBLOCK, 0600);
}

int descriptor(const File &file) { return static_cast<int>(file.handle()); }

bool lock_file(const File &file) { return file && flock(descriptor(file), LOCK_EX | LOCK_NB) == 0; }

bool is_missing(int error) { return error == ENOENT || error == ENOTDIR; }

// Not every file system can, so a failure is none.
void sync_folder(const std::string &dir) { fsync(descriptor(File::to_read(dir))); }

void make_directories(const std::string &path) {
    for (size_t end = 0; end != std::string::npos;) {
        end = path.find('/', end + 1);
        mkdir(path.substr(0, end).c_str(), 0700);
    }
}

} // namespace

File File::to_read(const std::string &path) { return File(open_descriptor(path, O_RDONLY)); }

File File::create_locked(const std::string &dir, const std::string &name, const std::string &text) {
    make_directories(dir);
    const std::string draft = dir + "/.new-" + name;
    File file(open_descriptor(draft, O_WRONLY | O_CREAT | O_EXCL));
    if (file && (!lock_file(file) || !file.write(text) ||
                 std::rename(draft.c_str(), (dir + '/' + name).c_str()) != 0)) {
        unlink(draft.c_str());
        file.close();
    }
    return file;
}

File File::lock_existing(const std::string &path) {
    File file(open_descriptor(path, O_RDWR));
    struct stat facts {};
    // A file without a name has just been deleted by the process that had the lock.
    if (!lock_file(file) || fstat(descriptor(file), &facts) != 0 || facts.st_nlink == 0) {
        file.close();
    }
    return file;
}

void File::close() noexcept {
    if (const auto fd = static_cast<int>(handle_.exchange(-1)); fd >= 0) {
        ::close(fd);
    }
}

bool File::is_regular() const {
    struct stat facts {};
    return fstat(descriptor(*this), &facts) == 0 && S_ISREG(facts.st_mode);
}

bool File::read(const std::function<bool(std::string_view)> &take) const {
    std::string piece(64U << 10U, '\0');
    for (;;) {
        const ssize_t size = ::read(descriptor(*this), piece.data(), piece.size());
        if (size == 0) {
            return true;
        }
        if (size < 0 ? errno != EINTR : !take({piece.data(), static_cast<size_t>(size)})) {
            return false;
        }
    }
}

bool File::write(const std::string &text) const {
    return ::write(descriptor(*this), text.data(), text.size()) == static_cast<ssize_t>(text.size());
}

bool File::overwrite(const std::string &text) const {
    return ftruncate(descriptor(*this), 0) == 0 && lseek(descriptor(*this), 0, SEEK_SET) == 0 &&
           write(text);
}

void File::remove(const std::string &path) const {
    if (*this) {
        unlink(path.c_str());
    }
}

std::string absolute(const std::string &path) {
    std::array<char, PATH_MAX> here{};
    if (path.empty() || path[0] == '/' || getcwd(here.data(), here.size()) == nullptr) {
        return path;
    }
    return here.data() + ('/' + path);
}

std::string normal_path(const std::string &path) {
    return std::filesystem::path(absolute(path)).lexically_normal().string();
}

bool is_null_device(const std::string &path) { return path == "/dev/null"; }

std::optional<std::string> read_file(const std::string &path) {
    const File file = File::to_read(path);
    if (!file && is_missing(errno)) {
        return std::nullopt;
    }
    errno = file ? EFBIG : errno; // a file that is too long sets none
    if (auto text = file ? file.content() : std::nullopt) {
        return text;
    }
    throw std::system_error(errno, std::generic_category());
}

void remove_file(const std::string &dir, const std::string &name) {
    if (unlink((dir + '/' + name).c_str()) == 0) {
        sync_folder(dir);
    } else if (!is_missing(errno)) {
        throw std::system_error(errno, std::generic_category());
    }
}

void replace_file(const std::string &dir, const std::string &name, const std::string &text) {
    make_directories(dir);
    const std::string draft = dir + '/' + new_uuid() + ".new";
    const File file(open_descriptor(draft, O_WRONLY | O_CREAT | O_EXCL));
    errno = file ? ENOSPC : errno; // a short write sets none
    if (!file || !file.write(text) || fsync(descriptor(file)) != 0 ||
        std::rename(draft.c_str(), (dir + '/' + name).c_str()) != 0) {
        const int error = errno;
        unlink(draft.c_str());
        throw std::system_error(error, std::generic_category());
    }
    sync_folder(dir);
}

std::string real_path(const std::string &path) {
    std::array<char, PATH_MAX> resolved{};
    if (!File::to_read(path) || realpath(path.c_str(), resolved.data()) == nullptr) {
        throw std::system_error(errno, std::generic_category());
    }
    return resolved.data();
}

void create_empty(const std::string &dir, const std::string &name) {
    make_directories(dir);
    File(open_descriptor(dir + '/' + name, O_WRONLY | O_CREAT | O_EXCL)).close();
}

std::vector<std::string> names_in(const std::string &dir) {
    std::vector<std::string> names;
    const std::unique_ptr<DIR, int (*)(DIR *)> folder(opendir(dir.c_str()), closedir);
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream
    for (const dirent *entry = nullptr; folder && (entry = readdir(folder.get())) != nullptr;) {
        names.emplace_back(entry->d_name);
    }
    return names;
}

std::optional<Duration> modified_at(const std::string &path) {
    struct stat facts {};
    if (stat(path.c_str(), &facts) != 0) {
        return std::nullopt;
    }
    return std::chrono::seconds(facts.st_mtim.tv_sec) + Duration(facts.st_mtim.tv_nsec / 1000000);
}

} // namespace cloudlicenses::core
