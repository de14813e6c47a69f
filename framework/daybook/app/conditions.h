#ifndef DAYBOOK_APP_CONDITIONS_H_
#define DAYBOOK_APP_CONDITIONS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/core/strong.h"

namespace daybook::app {

// The entity tag of a revision: "7" with its quotes.
std::string EntityTag(Revision revision);
// That of an answer from a read model. From the second version of the model on, it names the version: "7.v2" for
// directory.v2. So an answer of one version is never taken for that of another. `first` is the version without a name.
std::string EntityTag(Revision revision, std::string_view model, std::uint64_t first = 1);

// What an entity tag names. A change made after a restore has its timeline in the tag: "7.t1f00ba5e2" (history.h).
struct TaggedRevision {
  Revision revision;
  std::uint64_t timeline = 0;  // 0 = the original one

  // As EntityTag.
  std::string Encode(std::string_view model = "", std::uint64_t first = 1) const;
  // `tag` has its quotes. nullopt: no revision has this tag.
  static std::optional<TaggedRevision> Parse(std::string_view tag);
};

// What If-Match and If-None-Match hold (RFC 9110 sections 13.1.1 and 13.1.2): * or a list of entity tags.
struct EntityTags {
  bool anything = false;  // *
  // Ascending, without duplicates. Tags that no revision ever has are left out.
  std::vector<Revision> strong;
  std::vector<Revision> weak;
  std::vector<std::string> all;  // with their quotes; weak ones without W/

  // Several headers are one list. kInvalidArgument: neither entity tags in quotes nor *.
  static absl::StatusOr<EntityTags> Parse(const std::vector<std::string_view>& headers);
};

// When a write may be done.
struct Preconditions {
  std::optional<EntityTags> if_match;
  std::optional<EntityTags> if_none_match;

  // Whether something at this revision meets them; 0 = it does not exist.
  bool AllowRevision(Revision revision) const;
  // If no revision can meet them: why, for people.
  std::optional<std::string> WhyNever() const;
};

// True if If-None-Match names `tag`. A malformed header matches nothing.
bool NoneMatchNames(const std::vector<std::string_view>& headers, std::string_view tag);

// What `Prefer: wait=5, models="list.v1"` asks for (RFC 7240).
struct Prefer {
  std::optional<absl::Duration> wait;  // absent: answer as soon as the command is accepted
  std::vector<std::string> models;     // empty: all

  // Ignores what cannot be met, as the RFC demands, and cuts a longer wait to kWaitSecondsMax.
  // kInvalidArgument: a quotation mark is not closed, so the preferences cannot be told apart.
  static absl::StatusOr<Prefer> Parse(const std::vector<std::string_view>& headers);

  // The header Preference-Applied of an answer that has waited.
  std::string Applied() const;
};

inline constexpr int kWaitSecondsMax = 60;

// OK for 1 to 128 printable ASCII characters (0x21 to 0x7e, and blanks inside); else kInvalidArgument.
absl::Status CheckIdempotencyKey(std::string_view key);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_CONDITIONS_H_
