#ifndef DAYBOOK_ACCOUNTS_INPUT_H_
#define DAYBOOK_ACCOUNTS_INPUT_H_

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "daybook/core/decision.h"

namespace accounts {

// Normalizes the fields of a command, and collects their violations so that one response reports them all.
struct Input {
  std::string ClientId(const std::string& id) {
    const auto is_allowed = [](char c) { return absl::ascii_isalnum(c) || absl::StrContains("-_.:@|+", c); };
    if (id.empty() || id.size() > 64 || !std::all_of(id.begin(), id.end(), is_allowed)) {
      rejection.violations.push_back(
          {"/client_id", "CLIENT_ID_FORMAT", "Use 1 to 64 ASCII letters, digits and -_.:@|+"});
    }
    return id;
  }
  // Only ASCII has a letter case that can be folded without tables. The length leaves room for the tag's prefix.
  std::string Email(const std::string& text) {
    std::string email = absl::AsciiStrToLower(absl::StripAsciiWhitespace(text));
    const bool has_parts = std::count(email.begin(), email.end(), '@') == 1 && email[0] != '@' && email.back() != '@';
    if (!has_parts || email.size() > 240 || !std::all_of(email.begin(), email.end(), absl::ascii_isgraph)) {
      rejection.violations.push_back({"/email", "EMAIL_FORMAT", "Use name@domain, in up to 240 ASCII characters."});
    }
    return email;
  }
  std::string Text(const std::string& pointer, const std::string& text) {
    std::string trimmed(absl::StripAsciiWhitespace(text));
    if (trimmed.empty() || trimmed.size() > 200) {
      rejection.violations.push_back({pointer, "TEXT_LENGTH", "Use 1 to 200 bytes."});
    }
    return trimmed;
  }

  bool ok() const { return rejection.violations.empty(); }
  daybook::Reject rejection{daybook::Code::kInvalidArgument, "VALIDATION_FAILED", "Correct the listed fields."};
};

}  // namespace accounts

#endif  // DAYBOOK_ACCOUNTS_INPUT_H_
