#include <openssl/evp.h>

#include <cloudlicenses/cloudlicenses.hpp>

#include "borrower.hpp"
#include "rig.hpp"

namespace cloudlicenses::core {
namespace {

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

    std::string sign(const std::string &claims) const {
        const std::string text =
            to_base64url(R"({"alg":"EdDSA","kid":"k1"})") + '.' + to_base64url(claims);
        std::string signature(64, '\0');
        size_t size = signature.size();
        EVP_MD_CTX *context = EVP_MD_CTX_new();
        EXPECT_TRUE(EVP_DigestSignInit(context, nullptr, nullptr, nullptr, key_.get()) == 1 &&
                    EVP_DigestSign(context, raw(signature), &size, raw(text), text.size()) == 1);
        EVP_MD_CTX_free(context);
        return text + '.' + to_base64url(signature);
    }

private:
    static unsigned char *raw(const std::string &text) {
        return reinterpret_cast<unsigned char *>(const_cast<char *>(text.data()));
    }

    std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY *)> key_;
};

// A Borrower with real files, and the test in the place of its clock and its server.
struct Borrowing : testing::Test {
    Borrowing() {
        settings.lease_dir = folder.path;
        settings.fingerprint = "here";
    }

    // Of a seat for a day. A member in `other` replaces the usual one.
    std::string claims(const std::string &other = "") const {
        return R"({"jti":"lease-1","iss":"http://acme.localhost:2","prd":"cad","fpr":"here","brw":true,"iat":)" +
               std::to_string(now / 1s) + ",\"exp\":" + std::to_string((now + 24h) / 1s) + other + '}';
    }

    Outcome serve(const Call &call) {
        calls.push_back(call);
        before_answer(call);
        Outcome outcome;
        outcome.grant.lease_id = "lease-1";
        outcome.grant.token = signer.sign(claims());
        outcome.keys["k1"] = signer.public_key();
        return outcome;
    }

    Proof borrow() const {
        Checkout request;
        request.user = "alice";
        return borrower.borrow(request, 86400);
    }

    // Why the seat cannot be proved; empty if it can.
    std::string doubt() const {
        const Failure failure = failure_of([this] { borrower.prove(""); });
        EXPECT_TRUE(failure.message.empty() || failure.kind == CLOUDLICENSES_KIND_NOT_BORROWED);
        return failure.message;
    }

    void forge(const std::string &token, const Signer &by) const {
        const SeatFile file(settings, "cad");
        SeatRecord record = file.read(now).value().record;
        record.token = token;
        record.public_key = to_base64url(by.public_key());
        file.write(record, now);
    }

    std::string path() const {
        const auto files = folder.files();
        return ends_with(files.at(0), ".lock") ? files.at(1) : files.at(0);
    }

    Folder folder;
    Settings settings{usual_wishes()};
    Duration now = 1'900'000'000s;
    Signer signer{'a'};
    std::vector<Call> calls;
    std::function<void(const Call &)> before_answer = [](const Call & /*call*/) {};
    Borrower borrower{settings, [this](const Call &call) { return serve(call); },
                      [this] { return now; }};
};

TEST_F(Borrowing, ItCountsDownToItsExpiryWithoutARequest) {
    const Proof proof = borrow();
    struct stat facts {};
    EXPECT_TRUE(stat(path().c_str(), &facts) == 0 && (facts.st_mode & 0777U) == 0600);
    calls.clear();
    now += 24h - 1s;
    EXPECT_TRUE(borrower.remaining(proof, 0s) == 1s);
    now += 1s;
    EXPECT_TRUE(has(doubt(), "expired") && borrower.remaining(proof, 0s) == 0s);
    now -= 30min; // within what is tolerated, but the expiry has been seen
    EXPECT_TRUE(has(doubt(), "expired") && calls.empty());
}

TEST_F(Borrowing, AClockThatIsSetBackGainsNothing) {
    const Proof proof = borrow();
    now += 10h;
    EXPECT_EQ(doubt(), "");
    now -= 1h;
    EXPECT_TRUE(borrower.remaining(proof, 0s) == 14h && borrower.remaining(proof, 20h) == 4h);
    now -= 1s;
    EXPECT_TRUE(has(doubt(), "clock is 60 minutes behind"));
    now += 1h;
    EXPECT_EQ(doubt(), "");
}

TEST_F(Borrowing, AnExtensionMendsTheFileOfAClockThatWasAhead) {
    borrow();
    now += 1000h;
    EXPECT_TRUE(has(doubt(), "expired"));
    now -= 1000h;
    calls.clear();
    borrow();
    EXPECT_TRUE(calls.at(0).op == Op::heartbeat && doubt().empty());
}

TEST_F(Borrowing, AnotherFingerprintProvesNothingButMayReturnTheSeat) {
    borrow();
    settings.fingerprint = "elsewhere";
    EXPECT_TRUE(has(doubt(), "fingerprint"));
    borrower.give_back("");
    EXPECT_TRUE(calls.back().op == Op::give_back && has(calls.back().members, "lease-1"));
}

TEST_F(Borrowing, OnlyTheTokenOfThisSeatProvesIt) {
    borrow();
    for (const char *other : {R"(,"brw":false)", R"(,"prd":"cam")", R"(,"jti":"lease-2")",
                              R"(,"iss":"http://other.localhost")", R"(,"iat":1900003601)"}) {
        forge(signer.sign(claims(other)), signer);
        EXPECT_NE(doubt(), "") << other;
    }
    forge(signer.sign(claims()), signer);
    EXPECT_EQ(doubt(), "");
}

TEST_F(Borrowing, AFileThatWasTamperedWithProvesNothing) {
    borrow();
    const std::string real = signer.sign(claims());
    const std::string longer = signer.sign(claims(R"(,"exp":2000000000)"));
    forge(longer.substr(0, longer.rfind('.')) + real.substr(real.rfind('.')), signer);
    EXPECT_TRUE(has(doubt(), "signature"));
    for (const off_t size : {100, 13, 5, 0}) {
        EXPECT_TRUE(truncate(path().c_str(), size) == 0 && !doubt().empty()) << size;
    }
    borrow();
    EXPECT_EQ(doubt(), "");
}

TEST_F(Borrowing, PinnedKeysWinOverTheSavedOne) {
    settings.pinned["k1"] = signer.public_key();
    borrow();
    EXPECT_TRUE(calls.size() == 1 && doubt().empty());
    const Signer stranger('b');
    forge(stranger.sign(claims()), stranger);
    EXPECT_TRUE(has(doubt(), "signature"));
}

TEST_F(Borrowing, TheOptionsSayWhomSeatsAndVerifiersTrust) {
    now = unix_time();
    borrow();
    Options options;
    options.server_url = settings.server_url;
    options.api_key = "clsk_acme_another";
    options.lease_dir = folder.path;
    options.application = __FILE__;
    options.fingerprint = "here";
    options.pinned_keys = {{"k1", to_base64url(signer.public_key())}};
    const cloudlicenses::Client client(options);
    EXPECT_TRUE(client.borrowed("cad").remaining() > 23h);
    EXPECT_TRUE(cloudlicenses::Verifier(client).verify(signer.sign(claims())).borrowed);
    options.issuer = "https://other.example";
    EXPECT_THROW(cloudlicenses::Client(options).borrowed("cad"), NotBorrowedError);
    options.pinned_keys["k2"] = "short";
    EXPECT_THROW(cloudlicenses::Client{options}, ConfigError);
}

TEST_F(Borrowing, TheProofEndsBeforeTheReturnIsSent) {
    const Proof proof = borrow();
    before_answer = [this](const Call & /*call*/) {
        EXPECT_NE(doubt(), "");
        throw Failure(CLOUDLICENSES_KIND_UNFINISHED, "away");
    };
    EXPECT_EQ(failure_of([&] { borrower.give_back_if_borrowed("lease-1"); }).message, "away");
    EXPECT_TRUE(failure_of([&] { borrower.extend(proof.claims, 60); }).kind ==
                CLOUDLICENSES_KIND_NOT_BORROWED);
    before_answer = [](const Call & /*call*/) {};
    borrower.give_back("cad", "lease-1");
    borrower.give_back("cad", "lease-1");
    EXPECT_TRUE(calls.size() == 4 && !borrower.give_back_if_borrowed("lease-1"));
}

TEST_F(Borrowing, ASeatWhoseAnswerWasLostIsFoundAndReturned) {
    before_answer = [](const Call & /*call*/) {
        Failure failure(CLOUDLICENSES_KIND_UNFINISHED, "away");
        failure.unknown = true;
        throw failure;
    };
    EXPECT_TRUE(failure_of([this] { borrow(); }).unknown && has(doubt(), "not finished"));
    before_answer = [](const Call & /*call*/) {};
    borrow();
    EXPECT_TRUE(calls.at(1).key == calls.at(0).key && calls.at(1).members == calls.at(0).members);
    EXPECT_TRUE(calls.at(2).op == Op::give_back && calls.at(3).key != calls.at(0).key);
}

TEST_F(Borrowing, NothingIsAskedForThatCouldNotBeKept) {
    EXPECT_TRUE(has(failure_of([this] { borrower.borrow({}, 59); }).message, "a minute to 30 days"));
    {
        const SeatFile::Lock other(SeatFile(settings, "cad"), 0s);
        settings.timeout = 1ms;
        EXPECT_TRUE(has(failure_of([this] { borrow(); }).message, "busy"));
    }
    for (const std::string &dir : {folder.put("plain", "") + "/leases", std::string()}) {
        settings.lease_dir = dir;
        EXPECT_TRUE(has(failure_of([this] { borrow(); }).message, "lease_dir") && !doubt().empty());
    }
    EXPECT_TRUE(calls.empty());
}

} // namespace
} // namespace cloudlicenses::core
