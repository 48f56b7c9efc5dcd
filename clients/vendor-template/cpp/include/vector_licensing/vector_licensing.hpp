// Licensing for Vector's applications.
#pragma once

#include <cloudlicenses/cloudlicenses.hpp>
#include <string>

namespace vector_licensing {

using cloudlicenses::Error;
using cloudlicenses::Lease;
using cloudlicenses::LicenseUnavailableError;
using cloudlicenses::OverageMaxExceededError;
using cloudlicenses::Request;
using cloudlicenses::UnfinishedError;

/// A client that knows the product. See cloudlicenses::Client for checkout and the rest.
class LicenseClient : public cloudlicenses::Client {
public:
    /// The customer provides both; empty means $LICENSE_SERVER_URL and $LICENSE_API_KEY.
    explicit LicenseClient(const std::string &server_url = {}, const std::string &api_key = {});

    /// Returns a seat before the end of its lease's scope.
    void return_license(const std::string &lease_id) const { give_back(lease_id); }
};

/// What to tell the user. error.what() is for the log.
std::string user_message(const Error &error);

} // namespace vector_licensing
