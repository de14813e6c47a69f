#include "daybook/projection/internal/stored_state.h"

#include <google/protobuf/util/field_comparator.h>
#include <google/protobuf/util/message_differencer.h>

#include <memory>
#include <optional>
#include <string>

#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/projection/internal/keys.h"

namespace daybook::projection::internal {
namespace {

bool AreEqualStates(google::protobuf::Message& left, google::protobuf::Message& right) {
  left.DiscardUnknownFields();
  right.DiscardUnknownFields();
  google::protobuf::util::DefaultFieldComparator fields;
  fields.set_treat_nan_as_equal(true);
  google::protobuf::util::MessageDifferencer differencer;
  differencer.set_field_comparator(&fields);
  return differencer.Compare(left, right);
}

}  // namespace

absl::StatusOr<bool> DiffersFromRefold(const ReadModel& snapshot, const ProjectionBody& body, const StreamId& stream,
                                       const google::protobuf::Message& empty, const Refold& refold) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto dropped, snapshot.Get(std::string(kDroppedPrefix).append(stream.text())));
  DAYBOOK_ASSIGN_OR_RETURN(std::optional<std::string> row, snapshot.Get(StateKey(stream.text())));
  const FoldTable::RowToState to_state = row ? nullptr : body.row_to_state();
  if (to_state != nullptr) {
    DAYBOOK_ASSIGN_OR_RETURN(row, snapshot.Get(stream.key()));
  }
  if (dropped || !row) return false;

  std::string_view rest = *row;
  std::uint64_t revision = 0;
  std::string_view memo;
  const std::unique_ptr<google::protobuf::Message> stored(empty.New());
  if (to_state == nullptr && !(ConsumeVarint(rest, revision) && ConsumeLengthPrefixed(rest, memo))) return true;
  if (!stored->ParseFromArray(rest.data(), static_cast<int>(rest.size()))) return true;
  DAYBOOK_ASSIGN_OR_RETURN(const auto folded, refold(to_state != nullptr ? to_state(*stored) : Revision(revision)));
  if (to_state != nullptr) to_state(*folded);
  try {
    body.Trim(*stored);
    body.Trim(*folded);
  } catch (...) {
    return absl::InternalError("the projection's Trim threw an exception");
  }
  return !AreEqualStates(*stored, *folded);
}

}  // namespace daybook::projection::internal
