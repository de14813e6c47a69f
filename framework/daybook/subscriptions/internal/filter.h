#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_FILTER_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_FILTER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/subscriptions/internal/candidates.h"
#include "daybook/subscriptions/internal/catalog.h"

namespace daybook::v1 {
class FollowRequest;
}  // namespace daybook::v1

namespace daybook::subscriptions::internal {

// Returns kInvalidArgument with the reason BAD_PARAMETER.
absl::Status BadParameter(std::string_view name, const std::string& problem);

// Returns whether a subscriber or a listener may have this name, which becomes the label of its metrics.
bool IsSubscriberName(std::string_view name);
inline constexpr char kNameRule[] = "1 to 64 letters, digits, -, _ or dots";

// A trailing * matches any suffix.
inline bool MatchesPattern(std::string_view pattern, std::string_view text) {
  return pattern.ends_with('*') ? text.starts_with(pattern.substr(0, pattern.size() - 1)) : text == pattern;
}

// Selects a subscriber's events by type, subject, source, time and slice.
//
// Thread safety: a value type.
class Filter {
 public:
  // BAD_PARAMETER: a pattern or the slice is malformed, or a pattern cannot match any event of the service.
  static absl::StatusOr<Filter> Parse(const v1::FollowRequest& request, const Catalog& catalog);

  // Returns whether the subscriber may get a stored event. `type` is null if it is unknown. A public event's type is
  // known only after the mapping, so check it with MatchesType.
  bool MayMatch(const Catalog::StoredType* type, std::string_view stream) const {
    return Wants(type) && MatchesSubject(stream);
  }
  // Returns whether an event after `after` may match.
  bool MayMatchAny(Candidates& events, Position after) const;
  bool MatchesType(std::string_view type) const;
  bool MatchesTime(Timestamp time) const { return !since_ || time >= *since_; }
  bool MatchesPresented(const PresentedEvent& event) const;
  // Returns "2/8", or "1/1" if there is no slice.
  std::string SliceText() const;

 private:
  bool Wants(const Catalog::StoredType* type) const { return type == nullptr || wanted_[type->index] != 0; }
  bool MatchesSubject(std::string_view stream) const;
  absl::Status ParseSlice(const std::string& text);

  std::vector<std::string> types_;
  std::vector<std::string> sources_;
  std::optional<Timestamp> since_;
  std::vector<std::string> subjects_;
  std::vector<std::string> presented_subjects_;  // instead of subjects_, if the catalog has a presenter
  std::vector<std::uint8_t> wanted_;             // indexed like Catalog::stored_types()
  std::uint32_t slice_ = 0;                      // from 0
  std::uint32_t slices_ = 1;
};

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_FILTER_H_
