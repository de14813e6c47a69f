#ifndef DAYBOOK_APP_INTERNAL_CONDITIONS_H_
#define DAYBOOK_APP_INTERNAL_CONDITIONS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/core/strong.h"

namespace daybook::app {

// Returns the entity tag of a response from a read model, with its quotes: "7". From the model's second version on, it
// includes the version, such as "7.v2" for directory.v2, so that responses of different versions never share a tag.
// `first` is the version that has no suffix.
std::string EntityTag(Revision revision, std::string_view model, std::uint64_t first = 1);

// The contents of an entity tag. A change made after a restore has its timeline in the tag: "7.t1f00ba5e2" (history.h).
struct TaggedRevision {
  Revision revision;
  std::uint64_t timeline = 0;  // 0 = the original timeline

  // Formats the tag as EntityTag does.
  std::string Encode(std::string_view model = "", std::uint64_t first = 1) const;
  // Parses a tag, including its quotes. Returns nullopt if no revision can have this tag.
  static std::optional<TaggedRevision> Parse(std::string_view tag);
};

// The value of If-Match or If-None-Match (RFC 9110 sections 13.1.1 and 13.1.2): * or a list of entity tags.
struct EntityTags {
  bool anything = false;  // *
  // The revisions are sorted and unique. Tags that no revision can have are omitted.
  std::vector<Revision> strong;
  std::vector<Revision> weak;
  std::vector<std::string> all;  // with their quotes; weak ones without W/

  // Parses repeated headers as one list. kInvalidArgument: the value is neither * nor a list of quoted entity tags.
  static absl::StatusOr<EntityTags> Parse(const std::vector<std::string_view>& headers);

  // Compares as If-None-Match does.
  bool MatchesWeakly(std::string_view tag) const;
};

// The preconditions of a write, for optimistic concurrency.
struct Preconditions {
  std::optional<EntityTags> if_match;
  std::optional<EntityTags> if_none_match;

  // Returns whether a resource at this revision meets them. Revision 0 means that the resource does not exist.
  bool AllowRevision(Revision revision) const;
  // Returns a human-readable explanation if no revision can meet them.
  std::optional<std::string> WhyNever() const;
};

// A parsed Prefer header (RFC 7240), such as `Prefer: wait=5, models="list.v1"`.
struct Prefer {
  std::optional<absl::Duration> wait;  // absent: respond as soon as the command is accepted
  std::vector<std::string> models;     // empty: all
  bool is_lenient = false;             // handling=lenient: a read accepts partial results

  // Ignores preferences that cannot be met, as the RFC requires, and caps the wait at kWaitSecondsMax.
  // kInvalidArgument: a quotation mark is not closed, so the preferences cannot be separated.
  static absl::StatusOr<Prefer> Parse(const std::vector<std::string_view>& headers);

  // Returns the Preference-Applied header for a response that has waited.
  std::string Applied() const;
};

inline constexpr int kWaitSecondsMax = 60;

// Returns OK for 1 to 128 printable ASCII characters (0x21 to 0x7e, and inner spaces), and otherwise kInvalidArgument.
absl::Status CheckIdempotencyKey(std::string_view key);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_CONDITIONS_H_
