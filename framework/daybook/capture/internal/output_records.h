#ifndef DAYBOOK_CAPTURE_INTERNAL_OUTPUT_RECORDS_H_
#define DAYBOOK_CAPTURE_INTERNAL_OUTPUT_RECORDS_H_

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/bus/internal/command_record.h"
#include "daybook/bus/internal/record.h"
#include "daybook/capture/internal/database.h"
#include "daybook/cdc/internal/command_sink.h"
#include "daybook/cdc/internal/gateway.h"

namespace daybook::capture {

// What the gateway writes to topics, and reads back. A command is a bus/internal/command_record.h with four extensions
// more:
// bosinstance (after the database's name), gatewaywriter (Gateway::writer), gatewayaggregate (Command::aggregate, in
// hexadecimal digits) and gatewayemission. A dead letter is the record as it was read, under the header names of Kafka
// Connect. docs/internals/formats/gateway.md has every header.
//
// Thread safety: free functions.

// Who makes the record.
struct OutputWriter {
  const Database* database = nullptr;
  std::string instance;
  std::string writer;  // Gateway::writer
};

bus::BusCommand ToBusCommand(const cdc::Command& command, const OutputWriter& by);

// Says whose the command is, if that is known. `owner_of` may be empty.
void AddOwner(const Database::OwnerOf& owner_of, const cdc::Command& command, bus::BusCommand& out);

// A record of a command topic, as its gateway takes it in. `bytes` owns what `published` refers to besides the record.
struct ReadBack {
  std::string instance;
  std::string writer;
  std::string aggregate;
  std::string type;
  std::string payload;
  std::uint64_t emission = 0;
  Uuid id;
  std::string stream;

  cdc::Published View() const { return {writer, aggregate, emission, id, type, payload, stream}; }
};

// nullopt: no record of a gateway (of the API, say). kInvalidArgument: one whose extensions are malformed.
absl::StatusOr<std::optional<ReadBack>> ReadBackCommand(const Database& database, const bus::Record& record);

// A dead letter as a record of bus::DeadLetterTopic(original topic). `topic` and `headers` own what it refers to. A
// letter that was read from a replay topic keeps the place where it was first read.
bus::OutgoingRecord ToDeadLetterRecord(const cdc::DeadLetter& letter, const OutputWriter& by, std::string& topic,
                                       bus::HeaderList& headers);

// nullopt: not one of ToDeadLetterRecord.
std::optional<ReadBack> ReadBackDeadLetter(const bus::Record& record);

// The topic of the record that a letter was made of: that of `letter`, or of the letter that was sent back.
std::string OriginalTopic(const cdc::DeadLetter& letter);

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_OUTPUT_RECORDS_H_
