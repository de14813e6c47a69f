#include "daybook/base/secret_file.h"

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/config.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook {

absl::StatusOr<std::string> ReadSecretFile(const std::string& path) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string text, internal::ReadTextFile(path));
  // A secret may start with '#' if the file holds nothing else.
  const std::string_view all = internal::StripBlanks(text);
  const bool is_one_word = all.starts_with('#') && all.find_first_of(" \t\n") == std::string_view::npos;
  int number = 0;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    std::string_view secret = internal::StripBlanks(ToStd(line));
    DAYBOOK_RETURN_IF_ERROR(
        internal::CheckTypedValue(internal::WithoutComment(secret), absl::StrCat(path, ":", number)));
    if (!is_one_word) secret = internal::Unquote(secret).value_or(internal::WithoutComment(secret));
    if (secret.empty()) continue;
    if (std::any_of(secret.begin(), secret.end(), [](unsigned char c) { return absl::ascii_iscntrl(c); })) {
      return absl::InvalidArgumentError(
          absl::StrCat(path, ":", number, ": contains a control character; put only the secret on this line"));
    }
    return std::string(secret);
  }
  return absl::InvalidArgumentError(absl::StrCat(path, ": is empty; put the secret on its first line"));
}

static bool CanBeReadAgain(const std::string& path) {
  std::error_code error;
  return std::filesystem::is_regular_file(path, error);
}

RenewedSecret::RenewedSecret(const std::string& path, std::string secret, std::string setting)
    : path_(CanBeReadAgain(path) ? path : ""),
      setting_(std::move(setting)),
      status_(path),
      secret_(std::move(secret)) {}

std::string RenewedSecret::Get() {
  const absl::MutexLock lock(&mu_);
  if (path_.empty()) return secret_;
  const absl::StatusOr<std::string> read = ReadSecretFile(path_);
  if (read.ok()) secret_ = *read;
  if (status_.NoteReload(read.status())) {
    Log(LogLevel::kWarning, "cannot read " + setting_ + " again, so the last token is sent",
        {{"error", std::string(read.status().message())}});
  }
  return secret_;
}

}  // namespace daybook
