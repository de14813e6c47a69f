#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_SOURCE_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_SOURCE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/subscriptions/listen.h"

// The interface between a listener and its source, which is a subscription or a set of topics.
namespace daybook::subscriptions::internal {

// How soon a listener notices that it must stop.
inline constexpr absl::Duration kListenerPoll = absl::Milliseconds(100);

struct ReceivedEvent {
  std::string origin;  // where it was read, for operators; unique within the source
  std::string type;
  StreamId stream;
  Revision revision;
  Position position;
  PartitionId partition;
  EventMetadata metadata;
  std::string data;
  absl::Status malformed;  // why it is not an event; only `origin`, `data` and a unique event id are then set
  // Set for another producer's event. `position` and `recorded_at` are then those of its record in `lane`, which is a
  // partition of a topic or of an archive.
  std::optional<CloudEventContext> foreign;
  std::string lane;   // also set for a Daybook event that its publisher sent; positions rise within it
  Position previous;  // of the event that its publisher sent to the topic before it
  // It stands for a private event. Its `lane` has no category.
  bool is_placeholder = false;
  bool is_repeat = false;  // set by SourceReader::MarkRepeats
};

// Sets what follows from the event itself, and is therefore equal on a topic and in an archive.
void SetForeign(CloudEventContext context, std::string data, ReceivedEvent& event);

struct ReceivedBatch {
  std::vector<ReceivedEvent> events;
  std::string cursor;  // resumes after these events
  bool is_caught_up = false;
  std::uint32_t partitions = 0;  // of the source's log; 0 = unknown
  std::string warning;           // for operators; "" = none
  // An error if the source has lost events that this connection should have begun with. The batch is then refused,
  // unless an operator has just resumed the listener.
  absl::Status expired;
  // Those of the listener's inputs that the source publishes. Topics do not say.
  std::optional<std::vector<std::string>> offered_types;

  // Returns false if the source has neither sent anything after this cursor, nor confirmed that there is nothing.
  bool Advances(const std::string& previous) const { return is_caught_up || !events.empty() || cursor != previous; }
};

// One connection to a source. Thread safety: one thread at a time.
class SourceReader {
 public:
  virtual ~SourceReader() = default;

  // Returns the next batch, which may be empty, or nullopt if none arrives within kListenerPoll. An error ends the
  // connection. Its reason is LOG_REPLACED if the source cannot continue from the cursor.
  virtual absl::StatusOr<std::optional<ReceivedBatch>> Read() = 0;

  // Sets `is_repeat` for the events at these indexes that the source also has at an earlier place. `batch` is the last
  // one that was read. It may read the whole source. An error ends the connection.
  virtual absl::Status MarkRepeats(std::span<const std::size_t> /*indexes*/, ReceivedBatch& /*batch*/,
                                   const std::stop_token& /*stop*/) {
    return absl::OkStatus();
  }
};

// A probe gives up after kListenerProbeTimeout, and leaves the source's metrics alone.
enum class Purpose : std::uint8_t { kListen, kProbe };
inline constexpr absl::Duration kListenerProbeTimeout = absl::Seconds(3);

// Opens a connection after a cursor; "" is the beginning. Errors as SourceReader::Read. Thread safety: any thread.
using Connector =
    std::function<absl::StatusOr<std::unique_ptr<SourceReader>>(const std::string& cursor, Purpose purpose)>;

// Called when the service starts. Returns an empty connector if the listener is turned off.
using ConnectorFactory = std::function<absl::StatusOr<Connector>(const ListenerPart& listener, app::Host& host)>;

// Called when the settings are read, so that an invalid one is a usage error, before any file is created.
using SettingsCheck = absl::Status (*)(const ListenerPart& listener);
using RoleDeclaration = void (*)(app::internal::ProcessRoles& roles);

std::unique_ptr<app::Extension> MakeListenerExtension(ListenerPart listener, ConnectorFactory factory,
                                                      SettingsCheck check = nullptr, RoleDeclaration declare = nullptr);

// kInvalidArgument: an address, a file or the metadata is invalid.
absl::StatusOr<Connector> SubscriptionConnector(const ListenerPart& listener, Source source);

// Returns the connector that the setting `listen` describes. kInvalidArgument: it names no source for the listener.
absl::StatusOr<Connector> ConnectorBySettings(const ListenerPart& listener);

// Checks the values that are set. A source may be missing, because tasks such as --verify need none.
absl::Status CheckListenSettings(const ListenerPart& listener);
void DeclareListenRoles(app::internal::ProcessRoles& roles);

// Returns a listener's values in a setting of the form LISTENER=VALUE,LISTENER=VALUE.
absl::StatusOr<std::vector<std::string>> ValuesForListener(std::string_view setting, const std::string& listener);

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_SOURCE_H_
