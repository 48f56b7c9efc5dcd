// The public interfaces, and what the library must never do to the program that it is in.
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <array>
#include <cloudlicenses/cloudlicenses.hpp>
#include <condition_variable>
#include <csignal>
#include <mutex>
#include <thread>

#include "crypto.hpp"
#include "rig.hpp"

namespace cloudlicenses::core {
namespace {

// Counts events, and lets a test wait for them.
class Count {
public:
    void add() {
        const std::lock_guard guard(mutex_);
        ++count_;
        changed_.notify_all();
    }
    bool reaches(int want, Duration limit = 60s) {
        std::unique_lock lock(mutex_);
        return changed_.wait_for(lock, limit, [&] { return count_ >= want; });
    }

private:
    std::mutex mutex_;
    std::condition_variable changed_;
    int count_ = 0;
};

// A server on loopback that grants everything but to those who wait, and refuses heartbeats.
class Server {
public:
    Server() {
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        socklen_t size = sizeof address;
        auto *generic = reinterpret_cast<sockaddr *>(&address);
        EXPECT_TRUE(bind(socket_, generic, size) == 0 && listen(socket_, 16) == 0 &&
                    getsockname(socket_, generic, &size) == 0);
        options.server_url = "http://acme.localhost:" + std::to_string(ntohs(address.sin_port));
        options.api_key = "clsk_acme_secret";
        options.product_id = "cad";
        options.lease_dir = folder.path;
        options.application = __FILE__;
        thread_ = std::thread([this] {
            for (int peer = -1; (peer = accept(socket_, nullptr, nullptr)) >= 0; close(peer)) {
                serve(peer);
            }
        });
    }
    ~Server() {
        shutdown(socket_, SHUT_RDWR);
        thread_.join();
        close(socket_);
    }

    Folder folder;
    Options options;
    Count checkouts, returns, crashes, leaves;

private:
    void serve(int peer) {
        std::string request;
        const auto end = [&request] { return starts_with(request, "DELETE") ? "\r\n\r\n" : "}"; };
        for (char c = 0; !ends_with(request, end()) && read(peer, &c, 1) == 1;) {
            request += c;
        }
        std::string head = "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n";
        std::string body = grant("lease-1");
        if (has(request, "/heartbeat")) {
            head.replace(9, 6, "410 Gone");
            body = problem("lease_released");
        } else if (has(request, "/return")) {
            (has(request, "crashed") ? crashes : returns).add();
        } else if (starts_with(request, "DELETE /api/v1/queue/ticket-1 ")) {
            head.replace(9, 6, "204 No Content");
            body.clear();
            leaves.add();
        } else if (has(request, "wait_seconds")) {
            head.replace(9, 6, "202 Accepted");
            body = ticket(3, "840");
        } else {
            checkouts.add();
            if (has(request, "doomed")) { // a replayed grant gets a heartbeat at once
                head.insert(head.size() - 2, "Idempotency-Replayed: true\r\n");
            }
        }
        send(peer, (head + body).data(), head.size() + body.size(), MSG_NOSIGNAL);
    }

    int socket_ = socket(AF_INET, SOCK_STREAM, 0);
    std::thread thread_;
};

std::string message_of(cloudlicenses_error *error) {
    std::string message = cloudlicenses_error_message(error);
    cloudlicenses_error_free(error);
    return message;
}

int exit_code_of(const std::function<int()> &child) {
    std::fflush(nullptr);
    const pid_t pid = fork();
    if (pid == 0) {
        alarm(60);
        std::exit(child());
    }
    int status = -1;
    waitpid(pid, &status, 0);
    return status;
}

TEST(Host, NullIsAnError) {
    cloudlicenses_client *client = nullptr;
    cloudlicenses_lease *lease = nullptr;
    cloudlicenses_verifier *verifier = nullptr;
    cloudlicenses_claims *claims = nullptr;
    cloudlicenses_borrowed *seat = nullptr;
    cloudlicenses_options *options = cloudlicenses_options_new();
    cloudlicenses_options_set_hostname(options, nullptr);
    cloudlicenses_options_set_hostname(nullptr, "ws-042");
    EXPECT_TRUE(has(message_of(cloudlicenses_client_new(options, &client)), "hostname is NULL"));
    for (cloudlicenses_error *error :
         {cloudlicenses_client_new(nullptr, &client), cloudlicenses_client_new(options, nullptr),
          cloudlicenses_checkout(nullptr, nullptr, &lease), cloudlicenses_return(nullptr, nullptr),
          cloudlicenses_lease_return(nullptr), cloudlicenses_lease_loss(nullptr),
          cloudlicenses_lease_on_lost(nullptr, nullptr, nullptr),
          cloudlicenses_lease_set_idle(nullptr, 1), cloudlicenses_borrow(nullptr, nullptr, 60, &seat),
          cloudlicenses_find_borrowed(nullptr, "", &seat), cloudlicenses_return_borrowed(nullptr, ""),
          cloudlicenses_borrowed_extend(nullptr, 60), cloudlicenses_borrowed_return(nullptr),
          cloudlicenses_verifier_new(nullptr, nullptr, &verifier),
          cloudlicenses_verifier_pin_key(nullptr, "", ""),
          cloudlicenses_verify(nullptr, "", &claims)}) {
        EXPECT_TRUE(cloudlicenses_error_kind(error) == CLOUDLICENSES_KIND_CONFIG);
        cloudlicenses_error_free(error);
    }
    cloudlicenses_options_free(options);
    cloudlicenses_client_free(client);
    cloudlicenses_lease_free(lease);
    EXPECT_TRUE(!cloudlicenses::Lease().held() && cloudlicenses::Lease().id().empty());
    EXPECT_TRUE(BorrowedSeat().remaining() == 0ms && BorrowedSeat().id().empty());
    EXPECT_TRUE(cloudlicenses::Lease().with().empty() && BorrowedSeat().attributes().empty());
    EXPECT_STREQ(cloudlicenses_attributes_get(nullptr, nullptr),
                 cloudlicenses_parts_lease_id(nullptr, 1));
}

TEST(Host, ALeaseMayOutliveItsClientInC) {
    Server server;
    cloudlicenses_options *options = cloudlicenses_options_new();
    cloudlicenses_options_set_server_url(options, server.options.server_url.c_str());
    cloudlicenses_options_set_api_key(options, "clsk_acme_secret");
    cloudlicenses_options_set_product_id(options, "cad");
    cloudlicenses_options_set_lease_dir(options, "/dev/null");
    cloudlicenses_request *request = cloudlicenses_request_new("alice");
    cloudlicenses_client *client = nullptr;
    cloudlicenses_lease *lease = nullptr;
    EXPECT_EQ(message_of(cloudlicenses_client_new(options, &client)), "");
    EXPECT_EQ(message_of(cloudlicenses_checkout(client, request, &lease)), "");
    cloudlicenses_client_free(client);
    EXPECT_TRUE(server.returns.reaches(1, 0s) && cloudlicenses_lease_held(lease) == 0);
    char id[4] = "xxx";
    EXPECT_TRUE(cloudlicenses_lease_id(lease, id, sizeof id) == 7 && std::string(id) == "lea");
    EXPECT_EQ(message_of(cloudlicenses_lease_return(lease)), "");
    cloudlicenses_lease_free(lease);
    cloudlicenses_request_free(request);
    cloudlicenses_options_free(options);
}

TEST(Host, ALeaseKeepsItsClientUntilTheEndOfItsScope) {
    Server server;
    {
        const auto lease = cloudlicenses::Client(server.options).checkout("alice");
        EXPECT_TRUE(lease.held() && !server.returns.reaches(1, 0s));
    }
    EXPECT_TRUE(server.returns.reaches(1, 0s) && server.folder.files().empty());
}

TEST(Host, AnExceptionThatLeavesALeasesBlockIsACrash) {
    Server server;
    const cloudlicenses::Client client(server.options);
    const auto work = [&client](void (*fail)()) {
        const auto lease = client.checkout("alice");
        fail();
    };
    EXPECT_THROW(work([] { throw CanceledError("canceled"); }), CanceledError);
    EXPECT_TRUE(server.returns.reaches(1) && !server.crashes.reaches(1, 0s));
    EXPECT_THROW(work([] { throw 7; }), int);
    EXPECT_TRUE(server.crashes.reaches(1) && !server.returns.reaches(2, 0s));
}

std::exception_ptr kept_cancellation() try { throw CanceledError("canceled"); } catch (...) {
    return std::current_exception();
}

// Whether a block in which `first` runs, and then an error is thrown, is left by an error.
bool is_crash_after(const std::function<void()> &first) {
    bool crashed = false;
    try {
        const detail::Block block;
        const std::shared_ptr<void> end(
            nullptr, [&](void * /*nothing*/) { crashed = block.is_left_by_error(); });
        first();
        throw 7;
    } catch (int) {
    }
    return crashed;
}

TEST(Host, ACancellationThatIsNotPassingHidesNoCrash) {
    std::exception_ptr kept = kept_cancellation();
    EXPECT_TRUE(is_crash_after([] {}));
    EXPECT_TRUE(is_crash_after([&] { std::thread([&] { kept = kept_cancellation(); }).join(); }));
    EXPECT_TRUE(is_crash_after([] { kept_cancellation(); }));
    std::vector<CanceledError> copies;
    EXPECT_TRUE(is_crash_after([&] { copies.push_back(CanceledError("canceled")); }));
    EXPECT_TRUE(is_crash_after([&] {
        const std::shared_ptr<void> end(nullptr,
                                        [&](void * /*nothing*/) { kept = kept_cancellation(); });
        throw 7;
    }));
    try {
        throw CanceledError("canceled");
    } catch (const CanceledError &) {
        EXPECT_TRUE(is_crash_after([] {}));
    }
}

TEST(Host, OnlyWhatIsOlderThanAnExceptionCrashesWithIt) {
    Server server;
    const cloudlicenses::Client client(server.options);
    cloudlicenses::Lease lease;
    const auto work = [&] {
        const std::shared_ptr<void> cleanup(nullptr, [&](void * /*nothing*/) {
            (void)client.checkout("bob");
            lease = client.checkout("alice");
            client.close();
        });
        throw 7;
    };
    EXPECT_THROW(work(), int);
    EXPECT_TRUE(server.returns.reaches(1) && server.crashes.reaches(1));
}

TEST(Host, BadTextIsNeverSent) {
    Server server;
    const cloudlicenses::Client client(server.options);
    EXPECT_THROW((void)client.checkout("M\xfcller"), ConfigError);
    EXPECT_THROW((void)client.checkout(std::string("a\0b", 3)), ConfigError);
    EXPECT_THROW(client.give_back("\xff"), ConfigError);
    client.close();
    EXPECT_THROW((void)client.checkout("alice"), ConfigError);
    EXPECT_FALSE(server.checkouts.reaches(1, 0s) || server.returns.reaches(1, 0s));
}

TEST(Host, ACallbackMayDestroyItsLeaseAndClientAndThrow) {
    Server server;
    Count destroyed;
    auto *lease = new cloudlicenses::Lease(cloudlicenses::Client(server.options).checkout("doomed"));
    lease->on_lost([lease, &destroyed](const Error &why) {
        EXPECT_TRUE(dynamic_cast<const LeaseReleasedError *>(&why) != nullptr);
        delete lease;
        destroyed.add();
        throw 7;
    });
    EXPECT_TRUE(destroyed.reaches(1));
}

Request patient_request(std::function<void(const Waiting &)> on_waiting) {
    Request request;
    request.user = "alice";
    request.wait = 1min;
    request.on_waiting = std::move(on_waiting);
    return request;
}

TEST(Host, AnotherThreadCancelsAWait) {
    Server server;
    const cloudlicenses::Client client(server.options);
    Count told;
    Request request = patient_request([&told](const Waiting &waiting) {
        EXPECT_TRUE(waiting.place == 3 && waiting.estimate == 14min);
        told.add();
    });
    std::thread other([&told, canceler = request.canceler.emplace()] {
        EXPECT_TRUE(told.reaches(1));
        canceler.cancel();
    });
    EXPECT_THROW((void)client.checkout(request), CanceledError);
    other.join();
    EXPECT_TRUE(server.leaves.reaches(1));
    EXPECT_THROW((void)client.checkout(request), CanceledError);
    EXPECT_FALSE(server.leaves.reaches(2, 0s));
}

TEST(Host, TheCallbackOfAWaitMayUseTheClientAndThrow) {
    Server server;
    const cloudlicenses::Client client(server.options);
    const Request request = patient_request([&client](const Waiting & /*waiting*/) {
        EXPECT_TRUE(client.checkout("bob").held());
        throw 7;
    });
    EXPECT_THROW((void)client.checkout(request), int);
    EXPECT_TRUE(server.leaves.reaches(1));
}

TEST(Host, ClosingTheClientLeavesTheQueue) {
    Server server;
    const cloudlicenses::Client client(server.options);
    const Request request = patient_request([&client](const Waiting & /*waiting*/) { client.close(); });
    EXPECT_THROW((void)client.checkout(request), ConfigError);
    EXPECT_TRUE(server.leaves.reaches(1));
}

TEST(Host, AChildLeavesItsParentsSeatsAlone) {
    Server server;
    const cloudlicenses::Client client(server.options);
    auto lease = client.checkout("alice");
    EXPECT_EQ(exit_code_of([&] {
                  const bool held = lease.held();
                  lease = {};
                  try {
                      (void)client.checkout("bob");
                  } catch (const ConfigError &) {
                      return held ? 1 : 0;
                  }
                  return 2;
              }),
              0);
    EXPECT_TRUE(lease.held() && !server.returns.reaches(1, 0s) && server.folder.files().size() == 1);
}

TEST(Host, AChildDoesNotKeepTheLostLeaseThatItsParentHasClaimed) {
    Server server;
    Wishes wishes = usual_wishes();
    wishes.server_url = server.options.server_url;
    wishes.lease_dir = server.folder.path;
    server.options.hostname = wishes.hostname;
    Notes notes{Settings(wishes)};
    const std::string kind = hex(sha256("cad\nalice")).substr(0, 16) + "-1";
    notes.lost().add(kind, "lease-0");
    pid_t child = -1;
    cloudlicenses::Request request;
    request.user = "alice";
    request.wait = 1h;
    request.on_waiting = [&](const auto & /*waiting*/) {
        EXPECT_FALSE(notes.lost().claim(kind));
        std::array<int, 2> started{};
        char none = 0;
        EXPECT_EQ(pipe(started.data()), 0);
        if ((child = fork()) == 0) {
            close(started[1]);
            sleep(60);
            _exit(0);
        }
        close(started[1]);
        EXPECT_EQ(read(started[0], &none, 1), 0);
        close(started[0]);
        throw std::runtime_error("enough");
    };
    EXPECT_THROW((void)cloudlicenses::Client(server.options).checkout(request), std::runtime_error);
    EXPECT_TRUE(server.crashes.reaches(1, 0s) && notes.lost().claim(kind));
    ASSERT_GT(child, 0);
    kill(child, SIGKILL);
    waitpid(child, nullptr, 0);
}

TEST(Host, ARetryUnderTheKeyOfAnErrorUsesUpTheLostLease) {
    Server server;
    Wishes wishes = usual_wishes();
    wishes.server_url = server.options.server_url;
    wishes.lease_dir = server.folder.path;
    server.options.hostname = wishes.hostname;
    Notes notes{Settings(wishes)};
    const std::string kind = hex(sha256("cad\nalice")).substr(0, 16) + "-1";
    notes.lost().add(kind, "lease-20");
    notes.lost().add(kind, "lease-2");
    cloudlicenses::Request request;
    request.user = "alice";
    for (const char *key : {"job-1", "replaces:lease-20:0:first"}) {
        request.idempotency_key = key;
        EXPECT_TRUE(cloudlicenses::Client(server.options).checkout(request).held());
    }
    const auto left = notes.lost().claim(kind);
    EXPECT_TRUE(left && left->lease_id == "lease-2" && !notes.lost().claim(kind));
    EXPECT_FALSE(server.crashes.reaches(1, 0s));
}

TEST(Host, AChildMakesAClientOfItsOwn) {
    Server server;
    const auto lease = cloudlicenses::Client(server.options).checkout("alice");
    const auto child = [&] {
        return cloudlicenses::Client(server.options).checkout("bob").held() ? 0 : 1;
    };
    EXPECT_EQ(exit_code_of(child), 0);
    EXPECT_TRUE(server.returns.reaches(1, 0s) && !server.returns.reaches(2, 0s));
}

// Made before any client, so it is destroyed after the exit handlers of the library and of OpenSSL.
cloudlicenses::Lease static_lease;

TEST(Host, StaticObjectsMayOutliveTheExitHandler) {
    Server server;
    EXPECT_EQ(exit_code_of([&] {
                  static_lease = cloudlicenses::Client(server.options).checkout("alice");
                  return 0;
              }),
              0);
    EXPECT_TRUE(server.returns.reaches(1, 0s) && server.folder.files().empty());
}

// Runs before the tests, so this handler is older than the library's.
void (*last_words)() = nullptr;
const std::terminate_handler usual_handler =
    std::set_terminate([] { (last_words != nullptr ? last_words : usual_handler)(); });

TEST(Host, TerminationIsACrashAndReachesTheProgramsHandler) {
    for (const bool return_at_exit : {true, false}) {
        Server server;
        server.options.return_at_exit = return_at_exit;
        const int status = exit_code_of([&]() -> int {
            static const cloudlicenses::Client client(server.options);
            static const auto lease = client.checkout("alice");
            last_words = [] {
                const bool held = lease.held();
                client.close();
                _exit(held ? 1 : 2);
            };
            std::terminate();
        });
        EXPECT_EQ(WEXITSTATUS(status), return_at_exit ? 2 : 1);
        EXPECT_TRUE(server.crashes.reaches(1, 0s) && !server.returns.reaches(1, 0s));
    }
}

TEST(Host, TerminationIsNoCrashOnlyIfACancellationCausesIt) {
    for (const bool canceled : {true, false}) {
        Server server;
        const int status = exit_code_of([&] {
            const auto lease = cloudlicenses::Client(server.options).checkout("alice");
            const std::exception_ptr kept = kept_cancellation();
            last_words = [] { _exit(2); };
            std::thread([&] {
                std::rethrow_exception(canceled ? kept : std::make_exception_ptr(7));
            }).join();
            return 0;
        });
        EXPECT_EQ(WEXITSTATUS(status), 2);
        EXPECT_EQ(server.returns.reaches(1, 0s), canceled);
        EXPECT_EQ(server.crashes.reaches(1, 0s), !canceled);
    }
}

TEST(Host, ASecondPlugInSetsNoFurtherHandlerOfTermination) {
    detail::watch_termination();
    cloudlicenses_watch_termination([](cloudlicenses_terminate_fn handler) {
        ADD_FAILURE();
        return handler;
    });
}

TEST(Host, ACanceledThreadFinishesItsCallAndLeavesNoSeat) {
    Server server;
    const cloudlicenses::Client client(server.options);
    std::thread([&client] {
        pthread_cancel(pthread_self());
        const auto lease = client.checkout("alice");
        pthread_testcancel();
    }).join();
    EXPECT_TRUE(server.returns.reaches(1, 0s));
}

} // namespace
} // namespace cloudlicenses::core
