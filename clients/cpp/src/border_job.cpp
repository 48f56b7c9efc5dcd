// The C functions for attributes, and the further leases of a job.
#include <iterator>

#include "border.hpp"

using namespace cloudlicenses::core;

namespace {

const Part *part_at(const cloudlicenses_parts *parts, size_t index) {
    return index < cloudlicenses_parts_size(parts) ? &parts->values[index] : nullptr;
}

const char *part_text(const cloudlicenses_parts *parts, size_t index, std::string Part::*member) {
    const Part *part = part_at(parts, index);
    return part != nullptr ? (part->*member).c_str() : "";
}

int part_number(const cloudlicenses_parts *parts, size_t index, int Part::*member) {
    const Part *part = part_at(parts, index);
    return part != nullptr ? part->*member : 0;
}

} // namespace

cloudlicenses_error *cloudlicenses_lease_attributes(const cloudlicenses_lease *lease,
                                                    cloudlicenses_attributes **attributes) {
    return make_handle(attributes, "attributes", [&] {
        const auto held = required(lease, "lease")->client->lock();
        return new cloudlicenses_attributes{lease->lease->grant.attributes};
    });
}

cloudlicenses_error *cloudlicenses_claims_attributes(const cloudlicenses_claims *claims,
                                                     cloudlicenses_attributes **attributes) {
    return make_handle(attributes, "attributes", [&] {
        return new cloudlicenses_attributes{required(claims, "claims")->attributes};
    });
}

cloudlicenses_error *cloudlicenses_lease_with(const cloudlicenses_lease *lease,
                                              cloudlicenses_parts **parts) {
    return make_handle(parts, "parts", [&] {
        const auto held = required(lease, "lease")->client->lock();
        return new cloudlicenses_parts{lease->lease->grant.with};
    });
}

cloudlicenses_error *cloudlicenses_claims_with(const cloudlicenses_claims *claims,
                                               cloudlicenses_parts **parts) {
    return make_handle(parts, "parts",
                       [&] { return new cloudlicenses_parts{required(claims, "claims")->with}; });
}

const char *cloudlicenses_attributes_get(const cloudlicenses_attributes *attributes, const char *name) {
    if (attributes == nullptr || name == nullptr) {
        return "";
    }
    const auto found = attributes->values.find(name);
    return found != attributes->values.end() ? found->second.c_str() : "";
}

size_t cloudlicenses_attributes_size(const cloudlicenses_attributes *attributes) {
    return attributes != nullptr ? attributes->values.size() : 0;
}

const char *cloudlicenses_attributes_name(const cloudlicenses_attributes *attributes, size_t index) {
    if (index >= cloudlicenses_attributes_size(attributes)) {
        return "";
    }
    return std::next(attributes->values.begin(), static_cast<ptrdiff_t>(index))->first.c_str();
}

void cloudlicenses_attributes_free(cloudlicenses_attributes *attributes) { delete attributes; }

size_t cloudlicenses_parts_size(const cloudlicenses_parts *parts) {
    return parts != nullptr ? parts->values.size() : 0;
}

const char *cloudlicenses_parts_lease_id(const cloudlicenses_parts *parts, size_t index) {
    return part_text(parts, index, &Part::lease_id);
}

const char *cloudlicenses_parts_product_id(const cloudlicenses_parts *parts, size_t index) {
    return part_text(parts, index, &Part::product_id);
}

const char *cloudlicenses_parts_license_id(const cloudlicenses_parts *parts, size_t index) {
    return part_text(parts, index, &Part::license_id);
}

const char *cloudlicenses_parts_vendor_id(const cloudlicenses_parts *parts, size_t index) {
    return part_text(parts, index, &Part::vendor_id);
}

const char *cloudlicenses_parts_version(const cloudlicenses_parts *parts, size_t index) {
    return part_text(parts, index, &Part::version);
}

int cloudlicenses_parts_count(const cloudlicenses_parts *parts, size_t index) {
    return part_number(parts, index, &Part::count);
}

int cloudlicenses_parts_overage_count(const cloudlicenses_parts *parts, size_t index) {
    return part_number(parts, index, &Part::overage_count);
}

cloudlicenses_error *cloudlicenses_parts_attributes(const cloudlicenses_parts *parts, size_t index,
                                                    cloudlicenses_attributes **attributes) {
    return make_handle(attributes, "attributes", [&] {
        return new cloudlicenses_attributes{
            required(part_at(parts, index), "the part at this index")->attributes};
    });
}

void cloudlicenses_parts_free(cloudlicenses_parts *parts) { delete parts; }
