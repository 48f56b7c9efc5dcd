#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "timers.hpp"

namespace cloudlicenses::core {

bool starts_with(std::string_view text, std::string_view start);
bool ends_with(std::string_view text, std::string_view end);
std::string trimmed(std::string_view text);
std::string lowered(std::string_view text); // ASCII only, whatever the host's locale
bool is_utf8(std::string_view text);
bool has_controls(std::string_view text);
// Only letters and digits of ASCII, "-" and "_": it is safe in a path.
bool is_plain(std::string_view text);
// The text of a file in UTF-8, or in UTF-16 with a byte-order mark, as UTF-8 without marks.
std::string file_text(std::string_view bytes);
// The start of a foreign text, as one line of UTF-8.
std::string excerpt(std::string_view text);
// A JSON string of a text in UTF-8.
std::string json_string(std::string_view text);
std::string hex(std::string_view bytes);
std::string to_base64url(std::string_view bytes);
// Accepts only the canonical form without padding.
std::optional<std::string> from_base64url(std::string_view text);
// An RFC 3339 time, since 1970.
std::optional<Duration> parse_time(std::string_view text);
std::string format_time(Duration time);

} // namespace cloudlicenses::core
