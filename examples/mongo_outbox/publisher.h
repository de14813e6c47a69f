#ifndef DAYBOOK_MONGO_OUTBOX_PUBLISHER_H_
#define DAYBOOK_MONGO_OUTBOX_PUBLISHER_H_

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "daybook/topics/client.h"
#include "mongo_outbox/document.h"
#include "mongo_outbox/settings.h"

namespace mongo_outbox {

// Creates a missing topic with one partition, and checks that the topic accepts records of --event_bytes_max.
absl::Status PrepareTopic(const Settings& settings, daybook::bus::Bus& bus, const std::string& topic);

// Sends outbox batches to Kafka as CloudEvents in binary mode. Use it from one thread, and replace it after an error.
class Publisher {
 public:
  struct Counts {
    int events = 0;
    int dead_letters = 0;
  };

  // `pause` waits briefly before a record is sent again. Its error ends the call.
  Publisher(const Settings& settings, daybook::bus::Bus& bus, std::function<absl::Status()> pause)
      : settings_(settings), bus_(bus), pause_(std::move(pause)) {}

  // Fences the previous publisher with this id, and aborts its open transaction.
  absl::Status Init(const std::string& id);
  // Sends the pending events of the batches in one transaction.
  absl::StatusOr<Counts> Publish(const Document& batches);

 private:
  absl::Status Send(std::string_view topic, std::string_view source, std::string_view origin, Value event,
                    Counts& counts);
  absl::Status SendWithRetries(const daybook::bus::OutgoingRecord& record);

  const Settings& settings_;
  daybook::bus::Bus& bus_;
  const std::function<absl::Status()> pause_;
  std::unique_ptr<daybook::bus::TransactionalProducer> producer_;
  std::set<std::string> prepared_topics_;
};

}  // namespace mongo_outbox

#endif  // DAYBOOK_MONGO_OUTBOX_PUBLISHER_H_
