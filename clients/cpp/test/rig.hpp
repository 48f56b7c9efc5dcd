#pragma once

#include <dirent.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <openssl/evp.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>

#include "keeper.hpp"
#include "text.hpp"

namespace cloudlicenses::core {

inline bool has(const std::string &text, const std::string &part) {
    return text.find(part) != std::string::npos;
}

// The failure that an action throws; one of no kind if it throws none.
inline Failure failure_of(const std::function<void()> &action) {
    try {
        action();
    } catch (const Failure &failure) {
        return failure;
    }
    return {};
}

// A temporary folder of plain files.
struct Folder {
    Folder() { EXPECT_TRUE(mkdtemp(path.data()) != nullptr); }
    ~Folder() {
        for (const std::string &file : files()) {
            unlink(file.c_str());
        }
        rmdir(path.c_str());
    }

    std::vector<std::string> files() const {
        std::vector<std::string> all;
        DIR *folder = opendir(path.c_str());
        while (const dirent *entry = readdir(folder)) {
            if (!ends_with(entry->d_name, ".")) {
                all.push_back(path + '/' + entry->d_name);
            }
        }
        closedir(folder);
        return all;
    }

    std::string put(const std::string &name, const std::string &content) const {
        const File file(open((path + '/' + name).c_str(), O_WRONLY | O_CREAT | O_TRUNC, 0600));
        EXPECT_TRUE(file.write(content));
        return path + '/' + name;
    }

    std::string path = testing::TempDir() + "cloudlicenses-XXXXXX";
};

// Signs tokens with the key that follows from one letter.
class Signer {
public:
    explicit Signer(char seed)
        : key_(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, raw(std::string(32, seed)), 32),
               EVP_PKEY_free) {}

    std::string public_key() const {
        std::string key(32, '\0');
        size_t size = key.size();
        EXPECT_TRUE(EVP_PKEY_get_raw_public_key(key_.get(), raw(key), &size) == 1);
        return key;
    }

    // A token whose key is its own root key, or with a certificate an agent's.
    std::string sign(const std::string &claims, const std::string &certificate = "") const {
        const std::string key = to_base64url(public_key());
        const std::string warrant =
            certificate.empty() ? R"("root":[")" + signature_of("cloudlicenses signing key " + key)
                                : R"("crt":[")" + certificate;
        const std::string header =
            R"({"alg":"EdDSA","typ":"JWT","kid":"k1","pub":")" + key + "\"," + warrant + "\"]}";
        const std::string text = to_base64url(header) + '.' + to_base64url(claims);
        return text + '.' + signature_of(text);
    }

private:
    std::string signature_of(const std::string &text) const {
        std::string signature(64, '\0');
        size_t size = signature.size();
        EVP_MD_CTX *context = EVP_MD_CTX_new();
        EXPECT_TRUE(EVP_DigestSignInit(context, nullptr, nullptr, nullptr, key_.get()) == 1 &&
                    EVP_DigestSign(context, raw(signature), &size, raw(text), text.size()) == 1);
        EVP_MD_CTX_free(context);
        return to_base64url(signature);
    }

    static unsigned char *raw(const std::string &text) {
        return reinterpret_cast<unsigned char *>(const_cast<char *>(text.data()));
    }

    std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY *)> key_;
};

inline Wishes usual_wishes() {
    Wishes wishes;
    wishes.server_url = "http://acme.localhost:1";
    wishes.api_key = "clsk_acme_secret";
    wishes.product_id = "cad";
    wishes.hostname = "ws-042";
    wishes.lease_dir = "/dev/null";
    wishes.application = __FILE__; // quicker to hash than the tests
    return wishes;
}

// The members of a grant with a TTL of five minutes; they do for a heartbeat's answer too.
inline std::string grant(const std::string &id, const std::string &more = "") {
    return R"({"status":201,"lease_id":")" + id +
           R"(","issued_at":"2030-01-01T00:00:00Z","expires_at":"2030-01-01T00:05:00Z",)"
           R"("returned_at":"2030-01-01T00:01:00Z","heartbeat_seconds":100)" +
           more + "}";
}

inline std::string ticket(int place, const std::string &estimate = "null") {
    return R"({"ticket_id":"ticket-1","place":)" + std::to_string(place) +
           R"(,"estimated_wait_seconds":)" + estimate + "}";
}

inline std::string problem(const std::string &code) { return R"({"code":")" + code + R"("})"; }

// A client's logic, with the test in the place of its clock and its network.
struct Rig {
    explicit Rig(const Wishes &wishes = usual_wishes()) : settings(wishes) {}
    ~Rig() { caller.abort(); }

    // The requests that the client sends now.
    std::vector<Attempt> sent() {
        timers.run();
        return caller.depart();
    }

    // Lets time pass with the machine awake, until the client sends something or the limit is over.
    std::vector<Attempt> pass(Duration limit) {
        const Time end = timers.now() + limit;
        auto attempts = sent();
        while (attempts.empty() && timers.now() < end) {
            jump(std::min({timers.next(), timers.now() + Keeper::longest_rest, end}) - timers.now());
            attempts = sent();
        }
        return attempts;
    }

    Attempt next() { return pass(1h).at(0); }
    void jump(Duration by) { keeper.advance(timers.now() + by, wall_clock += by); }

    void answer(const Attempt &attempt, int status, const std::string &body,
                Duration retry_after = 0ms) {
        Response response;
        response.retry_after = retry_after;
        response.id = attempt.id;
        response.status = status;
        response.body = body;
        response.sent = true;
        caller.arrive(response);
    }

    void cut(const Attempt &attempt, bool was_sent) {
        Response response;
        response.id = attempt.id;
        response.trouble = "no network";
        response.sent = was_sent;
        caller.arrive(response);
    }

    // Fails all requests until a lease is lost or the time is over.
    void stay_offline(Duration limit) {
        for (const Time end = timers.now() + limit; losses == 0 && timers.now() < end;) {
            for (const Attempt &attempt : pass(std::min<Duration>(end - timers.now(), 10ms))) {
                cut(attempt, false);
            }
        }
    }

    Done record() {
        return [this](const std::optional<Failure> &failure) { results.push_back(failure); };
    }

    LeasePtr ask(const std::string &key = "") {
        Checkout request;
        request.user = "alice";
        request.idempotency_key = key;
        return keeper.checkout(request, record());
    }

    LeasePtr take(const std::string &id = "lease-1", const std::string &key = "") {
        LeasePtr lease = ask(key);
        answer(next(), 201, grant(id));
        results.clear();
        return lease;
    }

    Settings settings;
    Timers timers{0ms, 1};
    Duration wall_clock{0};
    Notes notes{settings};
    Caller caller{settings, timers};
    int losses = 0;
    Keeper keeper{settings, timers, caller, notes, [this](const LeasePtr &) { ++losses; }};
    std::vector<std::optional<Failure>> results;
};

} // namespace cloudlicenses::core
