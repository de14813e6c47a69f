#ifndef DAYBOOK_MONGO_OUTBOX_SETTINGS_H_
#define DAYBOOK_MONGO_OUTBOX_SETTINGS_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/admin_protection.h"
#include "daybook/topics/client.h"
#include "mongo_outbox/client.h"
#include "mongo_outbox/event.h"

namespace mongo_outbox {

inline constexpr char kProgram[] = "daybook-mongo";

enum class Command { kServe, kBackfill, kRepublish };

// The flags in settings.cc describe the fields.
struct Settings {
  Uri uri;
  Collection collection;
  Collection outbox;
  EventFormat format;
  bool change_format = false;
  bool revert_format = false;
  bool wait_for_backfill = false;
  absl::Duration keep;
  daybook::bus::KafkaOptions kafka;
  std::string topic;
  int event_bytes_max = 0;
  absl::Duration session_timeout;
  daybook::app::EdgeSettings edges;  // of the admin address
  std::string name;
  daybook::Timestamp since;
  std::string reason;

  // Dead letters go to this name plus ".dlq". "<topic>.dlq" belongs to the topic's consumers.
  std::string dead_letter_prefix() const { return topic + ".mongo"; }
};

// kInvalidArgument names the setting that is wrong.
absl::StatusOr<Settings> ReadSettings(Command command);

}  // namespace mongo_outbox

#endif  // DAYBOOK_MONGO_OUTBOX_SETTINGS_H_
