#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "file.hpp"
#include "settings.hpp"

namespace cloudlicenses::core {

// A tag of the product and user that a completed request asks for, a hyphen, and its count.
std::string kind_of(const Checkout &request);

// A lost lease that one checkout has to itself. Destroying this leaves it to the next.
struct Continuation {
    std::string kind, lease_id, path;
    std::shared_ptr<File> file; // locked
};

// The files by which a later checkout continues the use that a lost lease has paid for. Each is
// empty, lies beside the Notes, and is named "PREFIX-KIND-ID.lost". A checkout claims one by locking
// it. The clients of other languages share them. All errors are ignored.
class LostLeases {
public:
    LostLeases(std::string dir, std::string prefix)
        : dir_(std::move(dir)), prefix_(std::move(prefix)) {}

    // Makes a lease's file, unless it has one.
    void add(const std::string &kind, const std::string &lease_id);
    // Knows from now on the files of its prefix among these, and deletes old ones of any.
    void list(const std::vector<std::string> &names);
    // The newest lease of this kind that is free, or else the newest with its tag. If the
    // caller has chosen a key, only the lease that it names, as the key of a failure may.
    std::optional<Continuation> claim(const std::string &kind, const std::string &key = "");
    // Deletes the file of a checkout that has been granted.
    void remove(const Continuation &claimed);

private:
    struct Lost {
        std::string kind, lease_id, path;
        std::weak_ptr<File> claim;
    };
    std::optional<Lost> named(const std::string &name) const;

    std::string dir_;
    std::string prefix_;
    std::map<std::string, std::vector<Lost>> known_; // by tag, the oldest first
};

} // namespace cloudlicenses::core
