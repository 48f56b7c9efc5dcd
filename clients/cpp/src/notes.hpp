#pragma once

#include <map>
#include <string>
#include <vector>

#include "file.hpp"
#include "lost.hpp"
#include "settings.hpp"

namespace cloudlicenses::core {

// The file of a process that has ended without returning its leases. It is locked while this lives.
struct Leftover {
    File file;
    std::string path;
    std::vector<std::string> lease_ids; // oldest first
};

struct Note {
    std::string lease_id;
    std::string kind; // empty in the files of release 1.1.0
    size_t place = 0; // in the order of taking
};

// A file with the lines "+ID" and "=KIND" for each lease that was taken and "-ID" for each that has
// ended. The process holds a lock on it, which the system frees however the process ends, so whoever
// starts next knows which leases were left. The clients of other languages share these files.
//
// All errors are ignored: without the file, those leases expire.
class Notes {
public:
    explicit Notes(const Settings &settings);

    void add(const std::string &lease_id, const std::string &kind);
    void remove(const std::string &lease_id);
    // Leaves the file, if there is one, to the next program.
    void close() noexcept { file_.close(); }
    // The files about the same server, key and machine whose process has ended. Their leases are lost
    // ones from now on, and lost() learns of all others.
    std::vector<Leftover> leftovers();
    LostLeases &lost() { return lost_; }

private:
    std::vector<std::string> take_over(const File &file, std::string_view text);
    void rewrite();
    void append(const std::string &lines);

    std::string dir_;
    std::string prefix_;
    LostLeases lost_{dir_, prefix_};
    std::map<std::string, Note> live_;
    size_t next_place_ = 0;
    File file_;
    std::string path_;
    size_t size_ = 0;
    size_t limit_ = 0; // the size at which the file is written anew, with the live leases alone
};

} // namespace cloudlicenses::core
