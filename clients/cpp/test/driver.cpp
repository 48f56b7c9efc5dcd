// The application that the conformance suite runs: see clients/conformance/README.md.
#include <cxxabi.h>
#ifndef _WIN32
#include <sys/wait.h>
#include <unistd.h>
#endif

#include <cloudlicenses/cloudlicenses.hpp>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <iostream>
#include <list>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <thread>

namespace {

namespace cl = cloudlicenses;
using Json = nlohmann::json;
using std::chrono::milliseconds;

std::string text(const Json &command, const char *name) {
    return command.contains(name) && !command[name].is_null() ? command[name].get<std::string>() : "";
}

template <class T> bool is(const cl::Error &error) {
    return dynamic_cast<const T *>(&error) != nullptr;
}

std::string class_of(const cl::Error &error) {
    const std::unique_ptr<char, void (*)(void *)> name(
        abi::__cxa_demangle(typeid(error).name(), nullptr, nullptr, nullptr), std::free);
    const std::string full = name.get();
    return full.substr(full.rfind(':') + 1);
}

Json describe(const cl::Error &error) {
    Json json{{"message", error.what()}};
    if (const auto *refusal = dynamic_cast<const cl::RefusedError *>(&error)) {
        json["kind"] = "refused";
        json["type"] = class_of(error);
        json["code"] = refusal->code();
        json["status"] = refusal->status();
        json["detail"] = refusal->detail();
        json["request_id"] = refusal->request_id();
        json["retryable"] = refusal->retryable();
        json["product_id"] = refusal->product_id();
    } else if (const auto *unfinished = dynamic_cast<const cl::UnfinishedError *>(&error)) {
        json["kind"] = "unfinished";
        json["unknown"] = unfinished->unknown();
        json["idempotency_key"] = unfinished->idempotency_key();
    } else {
        json["kind"] = is<cl::LapsedError>(error)         ? "lapsed"
                       : is<cl::ConfigError>(error)       ? "config"
                       : is<cl::NotBorrowedError>(error)  ? "not_borrowed"
                       : is<cl::TokenExpiredError>(error) ? "token_expired"
                       : is<cl::TokenNotYetError>(error)  ? "token_not_yet"
                       : is<cl::TokenIssuerError>(error)  ? "token_issuer"
                       : is<cl::TokenError>(error)        ? "token"
                                                          : "system";
    }
    return json;
}

void say(const Json &line) {
    const std::string written = line.dump() + '\n';
    std::fputs(written.c_str(), stdout); // locks the stream
    std::fflush(stdout);
}

bool is_lost(const cl::Lease &lease) try {
    lease.throw_if_lost();
    return false;
} catch (const cl::Error &) {
    return true;
}

std::string stamp(const std::optional<cl::Lease::Time> &time) {
    static std::mutex mutex; // for gmtime
    char written[32] = "";
    if (const std::lock_guard guard(mutex); time) {
        const std::time_t seconds = time->time_since_epoch().count() / 1000;
        std::strftime(written, sizeof written, "%Y-%m-%dT%H:%M:%SZ", std::gmtime(&seconds));
    }
    return written;
}

Json state_of(const cl::Lease &lease) {
    Json state{{"id", lease.id()}};
    state["attributes"] = lease.attributes();
    if (!lease.token().empty()) {
        state["token"] = lease.token();
    }
    return state;
}

Json state_of(const cl::BorrowedSeat &seat) {
    Json state{{"id", seat.id()}};
    state["product_id"] = seat.product_id();
    state["user"] = seat.user();
    state["count"] = seat.count();
    state["attributes"] = seat.attributes();
    state["remaining_seconds"] = seat.remaining().count() / 1000;
    return state;
}

Json state_of(const std::vector<cl::JobPart> &parts, bool of_claims) {
    Json states = Json::array();
    for (const cl::JobPart &part : parts) {
        Json state{{of_claims ? "lease_id" : "id", part.lease_id}};
        state["product_id"] = part.product_id;
        state["count"] = part.count;
        state["attributes"] = part.attributes;
        if (!of_claims) {
            state["license_id"] = part.license_id;
            state["overage_count"] = part.overage_count;
        }
        states.push_back(state);
    }
    return states;
}

cl::Request request_of(const Json &command) {
    cl::Request request;
    request.user = command.contains("user") ? text(command, "user") : cl::login_name();
    request.no_borrowed = command.value("no_borrowed", false);
    request.product_id = text(command, "product_id");
    request.vendor_id = text(command, "vendor_id");
    request.count = command.value("count", 1);
    request.version = text(command, "version");
    request.ttl = std::chrono::seconds(command.value("ttl_seconds", 0));
    request.allow_overage = command.value("allow_overage", true);
    request.token = command.value("token", false);
    request.metadata = command.contains("metadata") ? command["metadata"].dump() : "";
    request.idempotency_key = text(command, "idempotency_key");
    request.overage_when_waiting = command.value("allow_overage", false);
    request.wait = milliseconds(command.value("wait_ms", 0));
    request.fallbacks = command.value("fallbacks", std::vector<std::string>());
    request.project = text(command, "project");
    for (const Json &item : command.value("with", Json::array())) {
        request.with.push_back(
            {text(item, "product_id"), item.value("count", 1), text(item, "version")});
    }
    return request;
}

class Driver {
public:
    void answer(const Json &command) {
        Json line{{"id", command.at("id")}};
        try {
            line["ok"] = perform(command);
        } catch (const cl::Error &error) {
            line["error"] = describe(error);
        }
        say(line);
    }

    void shut_down() {
        if (closes_itself_) {
            std::this_thread::sleep_for(std::chrono::seconds(2)); // the work
            client().close();
        }
    }

private:
    Json perform(const Json &command) {
        const std::string op = text(command, "op");
        if (op == "open") {
            return open(command);
        }
        if (op == "checkout") {
            return checkout(command);
        }
        if (op == "verify") {
            return verify(command);
        }
        if (op == "state") {
            return state(*lease(command));
        }
#ifndef _WIN32
        if (op == "fork") {
            const auto inherited = lease(command);
            const pid_t child = fork();
            if (child == 0) {
                std::exit(!inherited->held() && is_lost(*inherited) ? 0 : 1);
            }
            int status = -1;
            waitpid(child, &status, 0);
            return {{"lost", status == 0}};
        }
#endif
        const std::chrono::seconds duration(command.value("seconds", 0));
        if (op == "borrow") {
            return state_of(client().borrow(request_of(command), duration));
        }
        if (op == "borrowed" || op == "extend") {
            cl::BorrowedSeat seat = client().borrowed(text(command, "product_id"));
            if (op == "extend") {
                seat.extend(duration);
            }
            return state_of(seat);
        }
        if (op == "return") {
            lease(command)->give_back();
        } else if (op == "cancel") {
            canceler(command.at("lease")).cancel();
        } else if (op == "idle") {
            lease(command)->set_idle(command.at("idle"));
        } else if (op == "return_borrowed") {
            client().give_back_borrowed(text(command, "product_id"));
        } else if (op == "return_id") {
            client().give_back(text(command, "lease_id"));
        } else {
            throw cl::Error("no such op: " + op);
        }
        return Json::object();
    }

    Json open(const Json &command) {
        cl::Options options;
        options.server_url = text(command, "server_url");
        options.api_key = text(command, "api_key");
        options.lease_dir = text(command, "lease_dir");
        options.product_id = text(command, "product_id");
        options.vendor_id = text(command, "vendor_id");
        options.version = text(command, "version");
        options.root_key = text(command, "root_key");
        options.endpoints = command.value("endpoints", std::vector<std::string>());
        options.hostname = text(command, "hostname");
        options.lib_version = text(command, "lib_version");
        options.separate = command.value("separate", false);
        options.return_at_exit = command.value("return_at_exit", true);
        options.timeout = milliseconds(command.value("timeout_ms", 0));
        options.attempt_timeout = milliseconds(command.value("attempt_timeout_ms", 0));
        options.grace = milliseconds(command.value("grace_ms", 0));
        options.ca_file = text(command, "ca_file");
        options.client_cert = text(command, "client_cert");
        options.client_key = text(command, "client_key");
        const cl::Client opened(options);
        const std::lock_guard guard(mutex_);
        client_ = opened;
        closes_itself_ = !options.return_at_exit;
        verifier_ = std::make_shared<cl::Verifier>(opened);
        return {{"application", opened.application()}};
    }

    Json checkout(const Json &command) {
        cl::Request request = request_of(command);
        request.canceler = canceler(command.at("id"));
        std::vector<int> places;
        request.on_waiting = [&places](const cl::Waiting &waiting) {
            if (places.empty() || places.back() != waiting.place) {
                places.push_back(waiting.place);
            }
        };
        const auto lease = std::make_shared<cl::Lease>(client().checkout(request));

        const int id = command.at("id");
        lease->on_lost([id](const cl::Error &why) { say({{"lost", id}, {"error", describe(why)}}); });
        Json granted = state_of(*lease);
        granted["license_id"] = lease->license_id();
        granted["product_id"] = lease->product_id();
        granted["user"] = lease->user();
        granted["type"] = lease->type();
        granted["count"] = lease->count();
        granted["overage_count"] = lease->overage_count();
        granted["shared_count"] = lease->shared_count();
        granted["units"] = lease->units();
        granted["pool_product_id"] = lease->pool_product_id();
        granted["with"] = state_of(lease->with(), false);
        granted["places"] = places;
        granted["borrowed"] = lease->borrowed();
        granted["borrowed_skipped"] = lease->borrowed_skipped();
        granted["replayed"] = lease->replayed();
        const std::lock_guard guard(mutex_);
        leases_[id] = lease;
        return granted;
    }

    static Json state(const cl::Lease &lease) {
        Json state = state_of(lease);
        state["lost"] = is_lost(lease);
        const auto refusal = lease.refusal();
        state["refusal"] = refusal ? refusal->code() : "";
        state["license_ends_at"] = stamp(lease.license_ends_at());
        state["grace_ends_at"] = stamp(lease.grace_ends_at());
        return state;
    }

    Json verify(const Json &command) {
        std::shared_ptr<cl::Verifier> verifier;
        const auto keys = command.value("keys", std::map<std::string, std::string>());
        if (command.contains("root_key")) {
            verifier = std::make_shared<cl::Verifier>(cl::Verifier::with_root_key(
                text(command, "root_key"), text(command, "vendor_id"), text(command, "issuer")));
            for (const auto &[id, key] : keys) {
                verifier->pin_key(id, key);
            }
        } else if (command.contains("keys")) {
            verifier = std::make_shared<cl::Verifier>(text(command, "issuer"), keys);
        } else if (command.contains("issuer")) {
            verifier = std::make_shared<cl::Verifier>(client(), text(command, "issuer"));
        } else {
            const std::lock_guard guard(mutex_);
            verifier = verifier_;
        }
        const cl::Claims claims = verifier->verify(text(command, "token"));
        Json json{{"count", claims.count}};
        json["lease_id"] = claims.lease_id;
        json["user"] = claims.user;
        json["issuer"] = claims.issuer;
        json["license_id"] = claims.license_id;
        json["product_id"] = claims.product_id;
        json["type"] = claims.type;
        json["fingerprint"] = claims.fingerprint;
        json["attributes"] = claims.attributes;
        json["with"] = state_of(claims.with, true);
        return json;
    }

    cl::Client client() {
        const std::lock_guard guard(mutex_);
        return client_.value();
    }

    std::shared_ptr<cl::Lease> lease(const Json &command) {
        const std::lock_guard guard(mutex_);
        return leases_.at(command.at("lease"));
    }

    cl::Canceler canceler(int checkout) {
        const std::lock_guard guard(mutex_);
        return cancelers_[checkout];
    }

    std::mutex mutex_;
    std::map<int, cl::Canceler> cancelers_;
    std::optional<cl::Client> client_;
    bool closes_itself_ = false;
    std::shared_ptr<cl::Verifier> verifier_;
    std::map<int, std::shared_ptr<cl::Lease>> leases_;
};

} // namespace

int main() { // NOLINT(bugprone-exception-escape): a command that is no JSON ends the driver
    // Never destroyed, so that it is the library's exit handler that returns the seats.
    static auto *const driver = new Driver;
    std::atexit([] { driver->shut_down(); }); // runs after the library's
    std::list<std::thread> threads;
    for (std::string line; std::getline(std::cin, line);) {
        const Json command = Json::parse(line);
        if (text(command, "op") != "end") {
            threads.emplace_back([command] { driver->answer(command); });
        } else if (text(command, "by") == "error") {
            throw std::runtime_error("the application has failed");
        } else {
            std::exit(3);
        }
    }
    for (std::thread &thread : threads) {
        thread.join();
    }
}
