// The jobs and attributes of the C++ interface. Include cloudlicenses.hpp instead.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "errors.hpp"

namespace cloudlicenses {

/// A further product of a checkout.
struct JobItem {
    std::string product_id;
    int count = 1;
    std::string version{}; ///< which its license must cover
};

/// A further lease of a job.
struct JobPart {
    std::string lease_id, product_id, license_id;
    int count = 0;
    int overage_count = 0;          ///< only in a Lease
    std::string vendor_id, version; ///< only in Claims
    std::map<std::string, std::string> attributes;
};

namespace detail {

/// Calls a C function that copies attributes. A null owner has none.
template <class Copy, class Owner, class... Index>
inline std::map<std::string, std::string> attributes_of(Copy copy, const Owner *owner, Index... index) {
    cloudlicenses_attributes *a = nullptr;
    check(owner != nullptr ? copy(owner, index..., &a) : nullptr);
    const Handle<cloudlicenses_attributes> owned{a, cloudlicenses_attributes_free};
    std::map<std::string, std::string> attributes;
    for (size_t i = 0; i < cloudlicenses_attributes_size(a); ++i) {
        const char *name = cloudlicenses_attributes_name(a, i);
        attributes.emplace(name, cloudlicenses_attributes_get(a, name));
    }
    return attributes;
}

/// Likewise for the further leases of a job.
template <class Copy, class Owner> inline std::vector<JobPart> parts_of(Copy copy, const Owner *owner) {
    cloudlicenses_parts *p = nullptr;
    check(owner != nullptr ? copy(owner, &p) : nullptr);
    const Handle<cloudlicenses_parts> owned{p, cloudlicenses_parts_free};
    std::vector<JobPart> parts;
    for (size_t i = 0; i < cloudlicenses_parts_size(p); ++i) {
        parts.push_back({cloudlicenses_parts_lease_id(p, i), cloudlicenses_parts_product_id(p, i),
                         cloudlicenses_parts_license_id(p, i), cloudlicenses_parts_count(p, i),
                         cloudlicenses_parts_overage_count(p, i), cloudlicenses_parts_vendor_id(p, i),
                         cloudlicenses_parts_version(p, i),
                         attributes_of(cloudlicenses_parts_attributes, p, i)});
    }
    return parts;
}

} // namespace detail
} // namespace cloudlicenses
