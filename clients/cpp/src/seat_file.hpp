#pragma once

#include <optional>
#include <string>

#include "file.hpp"
#include "wire.hpp"

namespace cloudlicenses::core {

// The file of a product's borrowed seat:
//
//     001772442000\n     the latest time that this machine's clock has shown, in seconds since 1970
//     {"product_id":…}   a SeatRecord
//
// A change replaces the whole file, under the lock. Only the time is written in place and without
// it: if the file was replaced meanwhile, that goes to the old one and brings no returned seat back.
class SeatFile {
public:
    struct Content {
        SeatRecord record;
        Duration noted{0};
    };

    // Keeps other threads and programs from changing the file.
    class Lock {
    public:
        // Waits for them no longer than `limit`.
        Lock(const SeatFile &file, Duration limit);
        // A child of the host may have a copy of the descriptor, so closing it is not enough.
        ~Lock() { flock(file_.fd(), LOCK_UN); }

    private:
        File file_;
    };

    // Throws if the client has no lease folder.
    SeatFile(const Settings &settings, std::string product_id);
    // The product whose file is about this lease, if there is one.
    static std::optional<std::string> product_with(const Settings &settings,
                                                   const std::string &lease_id);

    const std::string &product_id() const { return product_id_; }
    // Nothing if there is no file, or it is damaged. `now` is noted if it is later than the time there.
    std::optional<Content> read(Duration now) const;
    // After a loss of power, the old or the new file is there.
    void write(SeatRecord record, Duration now) const;
    void remove() const;

private:
    void sync_folder() const;

    std::string product_id_, dir_, path_;
};

} // namespace cloudlicenses::core
