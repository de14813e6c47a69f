#ifndef DAYBOOK_MONGO_OUTBOX_EVENT_H_
#define DAYBOOK_MONGO_OUTBOX_EVENT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "mongo_outbox/document.h"
#include "mongo_outbox/json.h"

namespace mongo_outbox {

// Larger data is not stored, so that a batch always fits into a MongoDB document.
inline constexpr int kDataBytesMax = 12'000'000;

// The settings that determine what an event looks like.
struct EventFormat {
  std::string source;
  std::string entity;
  std::string type_field;         // a dotted path; "" = none
  std::vector<std::string> omit;  // dotted paths, sorted
  JsonMode json = JsonMode::kRelaxed;

  // Returns the flags in which a backfill must agree with the sidecar.
  std::string ToString() const;
};

// Returns "<entity>/<key>". Different keys have different subjects, also the number 1 and the string "1".
std::string SubjectOf(const EventFormat& format, Value key);

// Returns the $project stage that keeps what EventOfChange reads. It leaves one image of the document, because two
// could exceed the 16 MB that MongoDB allows for a change event.
Document ChangeProjection(const EventFormat& format);

// Converts a change to an event as the outbox stores it. An event that must become a dead letter has `reason` and
// `error` instead of `data`. kDataLoss: the change ends the stream, or its images are gone.
absl::StatusOr<Document> EventOfChange(const EventFormat& format, Value change);

// Converts a document that the backfill `name` has read after `cluster_time`.
Document EventOfBackfill(const EventFormat& format, const std::string& name, Value cluster_time, Value document);

// Returns a cluster time as 20 digits, which sort as text.
std::string SequenceOf(Value cluster_time);

}  // namespace mongo_outbox

#endif  // DAYBOOK_MONGO_OUTBOX_EVENT_H_
