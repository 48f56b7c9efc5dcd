#include "file.hpp"

#include "windows/win32.hpp"

#include "crypto.hpp"
#include "text.hpp"

namespace cloudlicenses::core {
namespace {

std::wstring full_path(const std::string &path) {
    return filled([&path](wchar_t *to, DWORD size) {
        return path.empty() ? 0 : GetFullPathNameW(wide(path).c_str(), size, to, nullptr);
    });
}

// A long path needs a prefix, whatever the host's manifest says.
std::wstring native(const std::string &path) {
    std::wstring full = full_path(path);
    if (full.size() < MAX_PATH - 12 || full.rfind(LR"(\\?\)", 0) == 0) {
        return full;
    }
    return full.rfind(LR"(\\)", 0) == 0 ? LR"(\\?\UNC)" + full.substr(1) : LR"(\\?\)" + full;
}

HANDLE handle_of(const File &file) { return reinterpret_cast<HANDLE>(file.handle()); }

File open_file(const std::string &path, DWORD access, DWORD sharing, DWORD how) {
    return File(reinterpret_cast<intptr_t>(CreateFileW(native(path).c_str(), access, sharing, nullptr,
                                                       how, FILE_ATTRIBUTE_NORMAL, nullptr)));
}

// The lock is that nobody else can open the file, as in the clients of other languages.
File open_alone(const std::string &path, DWORD how) {
    return open_file(path, GENERIC_READ | GENERIC_WRITE | DELETE, 0, how);
}

bool is_missing(DWORD error) { return error == ERROR_FILE_NOT_FOUND || error == ERROR_PATH_NOT_FOUND; }

// A file cannot be replaced while a program or a virus scanner reads it, nor read while it is replaced.
template <class Action> DWORD while_busy(int tries, const Action &action) {
    for (; !action(); Sleep(20)) {
        const DWORD error = GetLastError();
        if (--tries == 0 || (error != ERROR_SHARING_VIOLATION && error != ERROR_ACCESS_DENIED)) {
            return error;
        }
    }
    return ERROR_SUCCESS;
}

void make_directories(const std::string &path) {
    const std::wstring full = native(path);
    if (CreateDirectoryW(full.c_str(), nullptr) != 0 || GetLastError() != ERROR_PATH_NOT_FOUND) {
        return;
    }
    for (size_t end = 0; end != std::wstring::npos;) {
        end = full.find(L'\\', end + 1);
        CreateDirectoryW(full.substr(0, end).c_str(), nullptr);
    }
}

} // namespace

File File::to_read(const std::string &path) {
    return open_file(path, GENERIC_READ, FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE,
                     OPEN_EXISTING);
}

File File::create_locked(const std::string &dir, const std::string &name, const std::string &text) {
    make_directories(dir);
    const std::string path = dir + '/' + name;
    File file = open_alone(path, CREATE_NEW);
    if (file && !file.write(text)) {
        file.remove(path);
        file.close();
    }
    return file;
}

File File::lock_existing(const std::string &path) { return open_alone(path, OPEN_EXISTING); }

void File::close() noexcept {
    if (const intptr_t handle = handle_.exchange(-1); handle != -1) {
        CloseHandle(reinterpret_cast<HANDLE>(handle));
    }
}

bool File::is_regular() const { return *this && GetFileType(handle_of(*this)) == FILE_TYPE_DISK; }

bool File::read(const std::function<bool(std::string_view)> &take) const {
    std::string piece(64U << 10U, '\0');
    const auto most = static_cast<DWORD>(piece.size());
    for (DWORD size = 0;
         *this && ReadFile(handle_of(*this), piece.data(), most, &size, nullptr) != 0;) {
        if (size == 0 || !take({piece.data(), size})) {
            return size == 0;
        }
    }
    return false;
}

bool File::write(const std::string &text) const {
    DWORD size = 0;
    return WriteFile(handle_of(*this), text.data(), static_cast<DWORD>(text.size()), &size, nullptr) !=
               0 &&
           size == text.size();
}

bool File::overwrite(const std::string &text) const {
    return SetFilePointerEx(handle_of(*this), {}, nullptr, FILE_BEGIN) != 0 &&
           SetEndOfFile(handle_of(*this)) != 0 && write(text);
}

// It goes when it is closed.
void File::remove(const std::string & /*path*/) const {
    if (FILE_DISPOSITION_INFO doomed{TRUE}; *this) {
        SetFileInformationByHandle(handle_of(*this), FileDispositionInfo, &doomed, sizeof doomed);
    }
}

std::string absolute(const std::string &path) { return narrow(full_path(path)); }
std::string normal_path(const std::string &path) { return absolute(path); }
bool is_null_device(const std::string &path) { return path == "/dev/null" || lowered(path) == "nul"; }

std::optional<std::string> read_file(const std::string &path) {
    File file;
    const DWORD error = path.empty() ? ERROR_FILE_NOT_FOUND
                                     : while_busy(5, [&] { return bool(file = File::to_read(path)); });
    if (is_missing(error)) {
        return std::nullopt;
    }
    SetLastError(file ? ERROR_FILE_TOO_LARGE : error); // a file that is too long sets none
    if (auto text = file.content()) {
        return text;
    }
    throw std::system_error(windows_error(GetLastError()));
}

void remove_file(const std::string &dir, const std::string &name) {
    const std::wstring path = native(dir + '/' + name);
    const DWORD error = while_busy(50, [&path] { return DeleteFileW(path.c_str()) != 0; });
    if (error != ERROR_SUCCESS && !is_missing(error)) {
        throw std::system_error(windows_error(error));
    }
}

void replace_file(const std::string &dir, const std::string &name, const std::string &text) {
    make_directories(dir);
    const std::string draft = dir + '/' + new_uuid() + ".new";
    const std::wstring from = native(draft);
    const std::wstring to = native(dir + '/' + name);
    File file = open_alone(draft, CREATE_NEW);
    const bool written = file && file.write(text) && FlushFileBuffers(handle_of(file)) != 0;
    DWORD error = GetLastError();
    file.close(); // or it could not be renamed
    if (written) {
        error = while_busy(50, [&] {
            return MoveFileExW(from.c_str(), to.c_str(),
                               MOVEFILE_REPLACE_EXISTING | MOVEFILE_WRITE_THROUGH) != 0;
        });
    }
    if (!written || error != ERROR_SUCCESS) {
        DeleteFileW(from.c_str());
        throw std::system_error(windows_error(error));
    }
}

std::string real_path(const std::string &path) {
    if (!File::to_read(path)) {
        throw std::system_error(windows_error(GetLastError()));
    }
    return absolute(path);
}

void create_empty(const std::string &dir, const std::string &name) {
    make_directories(dir);
    open_alone(dir + '/' + name, CREATE_NEW).close();
}

std::vector<std::string> names_in(const std::string &dir) {
    std::vector<std::string> names;
    WIN32_FIND_DATAW entry{};
    const HANDLE search =
        dir.empty() ? INVALID_HANDLE_VALUE : FindFirstFileW(native(dir + "/*").c_str(), &entry);
    if (search != INVALID_HANDLE_VALUE) {
        const std::shared_ptr<void> closing(search, FindClose);
        do {
            names.push_back(narrow(entry.cFileName));
        } while (FindNextFileW(search, &entry) != 0);
    }
    return names;
}

std::optional<Duration> modified_at(const std::string &path) {
    WIN32_FILE_ATTRIBUTE_DATA facts{};
    if (GetFileAttributesExW(native(path).c_str(), GetFileExInfoStandard, &facts) == 0) {
        return std::nullopt;
    }
    return time_of(facts.ftLastWriteTime);
}

} // namespace cloudlicenses::core
