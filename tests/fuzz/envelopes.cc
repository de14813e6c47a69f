// An event's metadata, as the log stores it and as CloudEvents headers carry it.
#include <string>
#include <string_view>
#include <vector>

#include "daybook/bus/internal/command_record.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/cloudevents/internal/binary_mode.h"
#include "daybook/codec/internal/envelope.h"
#include "tests/fuzz/input.h"
#include "tests/fuzz/parsers.h"
#include "tests/fuzz/samples.h"

namespace daybook::fuzz {
namespace {

std::string EnvelopeOf(const EventMetadata& metadata) {
  std::string bytes;
  codec::EncodeEnvelope(metadata, bytes);
  return bytes;
}

bool ParseEnvelope(std::string_view input) {
  const auto metadata = codec::DecodeEnvelope(input);
  if (!metadata.ok()) return false;
  codec::LeadCommandOf(*metadata);
  const std::string bytes = EnvelopeOf(*metadata);
  DAYBOOK_CHECK(EnvelopeOf(codec::DecodeEnvelope(bytes).value()) == bytes, "an envelope round-trips");
  return true;
}

// The lines are the record's key, and then each header's name and value.
bool ParseCloudEvent(std::string_view input) {
  const std::string_view key = TakeLine(input);
  std::vector<cloudevents::Header> headers;
  while (!input.empty()) {
    headers.push_back({TakeLine(input), TakeLine(input)});
    if (headers.back().value == "null") headers.back().value.reset();
  }
  const bus::Record record = {.topic = "events", .key = key, .value = "data", .headers = headers};
  const auto context = cloudevents::DecodeBinary(headers);
  if (cloudevents::HeaderList written; context.ok() && cloudevents::EncodeBinary(*context, written).ok()) {
    const auto again = cloudevents::DecodeBinary(written.view());
    DAYBOOK_CHECK(again.ok(), again.status().ToString());
  }
  const auto event = bus::DecodeEvent(record);
  DAYBOOK_CHECK(!event.ok() || ParseEnvelope(EnvelopeOf(event->metadata)), "an event's envelope can be read");
  return bus::DecodeCommand(record).ok() || event.ok();
}

std::string LinesOf(const bus::OutgoingRecord& record) {
  std::string lines(record.key.value());
  for (const auto& [name, value] : record.headers) lines.append("\n").append(name).append("\n").append(value.value());
  return lines;
}

}  // namespace

std::vector<Entry> Envelopes() {
  const std::string envelope = SampleEnvelope();
  const store::EventView event = {"parcel/7", Revision(2), Position(9), 1, 2, "test.Sent", envelope, "data"};
  const bus::EventToSend to_send = {&event, PartitionId(), Position(8), 2, true, true};
  const bus::BusCommand command = {CommandId(SampleId()), SampleStream(), "test.Send", "data", "/test"};
  cloudevents::HeaderList headers;
  return {{"envelope", ParseEnvelope, {envelope, EnvelopeOf({})}},
          {"CloudEvent",
           ParseCloudEvent,
           {LinesOf(bus::EncodeEvent("events", to_send, headers).value()),
            LinesOf(bus::EncodeCommand("commands", command, headers).value())}}};
}

}  // namespace daybook::fuzz
