#include "daybook/capture/internal/database.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::capture {

namespace {

constexpr std::size_t kInstanceSizeMax = 32;
constexpr std::size_t kPrefixSizeMax = 100;

absl::Status CheckPrefix(const std::string& prefix) {
  const bool fits =
      !prefix.empty() && prefix.size() <= kPrefixSizeMax && std::all_of(prefix.begin(), prefix.end(), [](char c) {
        return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '-' || c == '.';
      });
  if (fits) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("the prefix of the captured topics is 1 to ", kPrefixSizeMax,
                                                 " of a-z, A-Z, 0-9, ., _ and -, not \"", prefix, "\""));
}

}  // namespace

absl::Status CheckInstance(const std::string& instance) {
  const bool fits = !instance.empty() && instance.size() <= kInstanceSizeMax &&
                    std::all_of(instance.begin(), instance.end(), [](char c) {
                      return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
                    });
  if (fits) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the name of an instance is 1 to 32 of a-z, 0-9, _ and -, not \"", instance, "\""));
}

absl::StatusOr<std::vector<Source>> ParseSources(const Database& database, std::string_view text) {
  std::vector<Source> sources;
  for (const absl::string_view item : absl::StrSplit(ToAbsl(text), ',', absl::SkipEmpty())) {
    const std::vector<std::string> parts = absl::StrSplit(item, absl::MaxSplits(':', 1));
    Source source{parts[0], parts.size() == 2 ? parts[1] : absl::StrCat(database.name, "-", parts[0])};
    DAYBOOK_RETURN_IF_ERROR(CheckInstance(source.instance));
    DAYBOOK_RETURN_IF_ERROR(CheckPrefix(source.prefix));
    for (const Source& other : sources) {
      if (other.instance != source.instance && other.prefix != source.prefix) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("two of the instances are ", source.instance, ", or have the topic prefix ", source.prefix));
    }
    sources.push_back(std::move(source));
  }
  return sources;
}

std::vector<std::string> TableTopics(const Database& database, const Source& source) {
  std::vector<std::string> topics;
  for (const cdc::Table& table : database.catalog.tables()) {
    std::string& topic = topics.emplace_back(source.prefix + ".");
    // Debezium writes an underscore for each UTF-16 code unit that Kafka does not allow.
    for (const char letter : table.name) {
      const auto byte = static_cast<unsigned char>(letter);
      if (absl::ascii_isalnum(byte) || letter == '.' || letter == '-') {
        topic += letter;
      } else if ((byte & 0xC0) != 0x80) {
        topic += byte >= 0xF0 ? "__" : "_";
      }
    }
  }
  return topics;
}

std::vector<std::string> CapturedTopics(const Database& database, const Source& source) {
  std::vector<std::string> topics = TableTopics(database, source);
  topics.push_back(absl::StrCat(source.prefix, ".transaction"));
  topics.push_back(absl::StrCat(source.prefix, ".message"));
  return topics;
}

std::string ReplayTopic(const Source& source) { return absl::StrCat(source.prefix, ".replay"); }

}  // namespace daybook::capture
