#include "text.hpp"

#include <algorithm>
#include <array>

#include "system.hpp"

namespace cloudlicenses::core {
namespace {

bool is_control(char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; }
bool is_digit(char c) { return c >= '0' && c <= '9'; }

// The length of the character at the start of a text; 0 if it is not UTF-8 (RFC 3629, 4).
size_t character_length(std::string_view text) {
    const auto first = static_cast<unsigned char>(text[0]);
    if (first < 0x80) {
        return 1;
    }
    const size_t length = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
    if (first < 0xc2 || first > 0xf4 || text.size() < length) {
        return 0;
    }
    uint32_t point = first & (0x7fU >> length);
    for (const char c : text.substr(1, length - 1)) {
        const auto next = static_cast<unsigned char>(c);
        if ((next & 0xc0U) != 0x80) {
            return 0;
        }
        point = point << 6U | (next & 0x3fU);
    }
    const bool overlong = (length == 3 && point < 0x800) || (length == 4 && point < 0x10000);
    return overlong || point > 0x10ffff || (point >= 0xd800 && point <= 0xdfff) ? 0 : length;
}

// Whether a text has the shape of a pattern, in which 0 stands for any digit.
bool has_shape(std::string_view text, std::string_view pattern) {
    return std::equal(text.begin(), text.end(), pattern.begin(), pattern.end(),
                      [](char c, char want) { return want == '0' ? is_digit(c) : c == want; });
}

int digits_at(std::string_view text, size_t at, size_t count) {
    int value = 0;
    for (const char c : text.substr(at, count)) {
        value = value * 10 + (c - '0');
    }
    return value;
}

void append_utf8(std::string &text, uint32_t point) {
    constexpr std::array<uint32_t, 4> leads{0, 0xc0, 0xe0, 0xf0};
    unsigned following = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
    text += static_cast<char>(leads[following] | point >> 6 * following);
    while (following-- > 0) {
        text += static_cast<char>(0x80U | (point >> 6 * following & 0x3fU));
    }
}

// `high` is the place of a unit's high byte: 0 or 1.
std::string from_utf16(std::string_view bytes, size_t high) {
    const auto unit = [&](size_t at) {
        return uint32_t{static_cast<unsigned char>(bytes[at + high])} << 8U |
               static_cast<unsigned char>(bytes[at + 1 - high]);
    };
    std::string text;
    for (size_t at = 0; at + 1 < bytes.size(); at += 2) {
        uint32_t point = unit(at);
        if ((point & 0xfc00U) == 0xd800 && at + 3 < bytes.size() &&
            (unit(at + 2) & 0xfc00U) == 0xdc00) {
            at += 2;
            point = 0x10000 + ((point & 0x3ffU) << 10U | (unit(at) & 0x3ffU));
        }
        append_utf8(text, point);
    }
    return text;
}

} // namespace

bool starts_with(std::string_view text, std::string_view start) {
    return text.substr(0, start.size()) == start;
}

bool ends_with(std::string_view text, std::string_view end) {
    return text.size() >= end.size() && text.substr(text.size() - end.size()) == end;
}

std::string trimmed(std::string_view text) {
    constexpr std::string_view space = " \t\r\n";
    const size_t first = text.find_first_not_of(space);
    if (first == std::string_view::npos) {
        return {};
    }
    return std::string(text.substr(first, text.find_last_not_of(space) - first + 1));
}

std::string lowered(std::string_view text) {
    std::string lower(text);
    for (char &c : lower) {
        c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    }
    return lower;
}

bool is_utf8(std::string_view text) {
    while (!text.empty()) {
        const size_t length = character_length(text);
        if (length == 0) {
            return false;
        }
        text.remove_prefix(length);
    }
    return true;
}

bool is_plain(std::string_view text) {
    return std::all_of(text.begin(), text.end(), [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
               c == '_';
    });
}

bool has_controls(std::string_view text) { return std::any_of(text.begin(), text.end(), is_control); }

std::string file_text(std::string_view bytes) {
    std::string text = starts_with(bytes, "\xff\xfe")   ? from_utf16(bytes, 1)
                       : starts_with(bytes, "\xfe\xff") ? from_utf16(bytes, 0)
                                                        : std::string(bytes);
    // Certificates that were concatenated have a mark at the start of each part.
    constexpr std::string_view mark = "\xef\xbb\xbf";
    for (size_t at = 0; (at = text.find(mark, at)) != std::string::npos;) {
        text.erase(at, mark.size());
    }
    return text;
}

std::string excerpt(std::string_view text) {
    std::string line;
    for (text = text.substr(0, 200); !text.empty();) {
        const size_t length = character_length(text);
        if (text[0] != ' ' && !is_control(text[0])) {
            line += text.substr(0, length);
        } else if (!ends_with(line, " ")) {
            line += ' ';
        }
        text.remove_prefix(std::max<size_t>(length, 1));
    }
    return trimmed(line);
}

std::string json_string(std::string_view text) {
    std::string json = "\"";
    for (const char c : text) {
        if (is_control(c) || c == '"' || c == '\\') {
            json += "\\u00" + hex({&c, 1});
        } else {
            json += c;
        }
    }
    return json + '"';
}

std::string hex(std::string_view bytes) {
    constexpr std::string_view digits = "0123456789abcdef";
    std::string text;
    for (const char c : bytes) {
        const auto byte = static_cast<unsigned char>(c);
        text += digits[byte / 16];
        text += digits[byte % 16];
    }
    return text;
}

std::string to_base64url(std::string_view bytes) {
    constexpr std::string_view digits =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    std::string text;
    unsigned bits = 0;
    unsigned count = 0;
    for (const char byte : bytes) {
        bits = bits << 8U | static_cast<unsigned char>(byte);
        for (count += 8; count >= 6; count -= 6) {
            text += digits[bits >> (count - 6) & 63U];
        }
    }
    return count == 0 ? text : text + digits[bits << (6 - count) & 63U];
}

std::optional<std::string> from_base64url(std::string_view text) {
    constexpr std::string_view alphabet =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    std::string bytes;
    size_t pending = 0;
    unsigned bits = 0;
    for (const char c : text) {
        const size_t value = alphabet.find(c);
        if (value == std::string_view::npos) {
            return std::nullopt;
        }
        pending = pending << 6U | value;
        bits += 6;
        if (bits >= 8) {
            bits -= 8;
            bytes += static_cast<char>(pending >> bits);
            pending &= (1U << bits) - 1;
        }
    }
    if (bits == 6 || pending != 0) {
        return std::nullopt;
    }
    return bytes;
}

std::optional<Duration> parse_time(std::string_view text) {
    constexpr std::string_view shape = "0000-00-00T00:00:00";
    if (!has_shape(text.substr(0, shape.size()), shape)) {
        return std::nullopt;
    }
    std::tm parts{};
    parts.tm_year = digits_at(text, 0, 4) - 1900;
    parts.tm_mon = digits_at(text, 5, 2) - 1;
    parts.tm_mday = digits_at(text, 8, 2);
    parts.tm_hour = digits_at(text, 11, 2);
    parts.tm_min = digits_at(text, 14, 2);
    parts.tm_sec = digits_at(text, 17, 2);
    Duration time = std::chrono::seconds(utc_seconds(parts));
    text.remove_prefix(shape.size());
    if (starts_with(text, ".")) {
        text.remove_prefix(1);
        for (int unit = 100; !text.empty() && is_digit(text[0]); unit /= 10) {
            time += Duration(unit * (text[0] - '0'));
            text.remove_prefix(1);
        }
    }
    if (text == "Z") {
        return time;
    }
    if (!has_shape(text, "+00:00") && !has_shape(text, "-00:00")) {
        return std::nullopt;
    }
    const std::chrono::minutes offset(digits_at(text, 1, 2) * 60 + digits_at(text, 4, 2));
    return text[0] == '+' ? time - offset : time + offset;
}

std::string format_time(Duration time) {
    const std::tm parts = utc_parts(time / 1s);
    std::array<char, 32> text{};
    return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%SZ", &parts)};
}

} // namespace cloudlicenses::core
