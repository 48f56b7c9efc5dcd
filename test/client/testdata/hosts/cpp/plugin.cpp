// Another vendor's plug-in is built from this too, with another release of the library.
#include <cloudlicenses/cloudlicenses.hpp>
#include <cstdlib>
#include <iostream>

extern "C" const char *library_version() { return cloudlicenses_version(); }

extern "C" void *inline_function() { return reinterpret_cast<void *>(&cloudlicenses::login_name); }

extern "C" int work() try {
    cloudlicenses::Options options;
    options.product_id = "davinci-configurator-se";
    cloudlicenses::Client client(options);
    std::cout << "Unchanged after " << client.checkout("alice@mercedes.com").id() << '\n';
    return 0;
} catch (const cloudlicenses::ConfigError &error) {
    std::cout << error.what() << '\n';
    return 1;
}
