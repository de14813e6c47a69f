#ifndef DAYBOOK_TESTS_FUZZ_SAMPLES_H_
#define DAYBOOK_TESTS_FUZZ_SAMPLES_H_

#include <string>
#include <string_view>

#include "daybook/codec/internal/envelope.h"
#include "daybook/store/event_store.h"

// Values that several parsers encode as their seeds.
namespace daybook::fuzz {

inline Uuid SampleId() { return Uuid::Parse("018f0000-0000-7000-8000-000000000001").value(); }
inline Timestamp SampleTime() { return Timestamp::FromMicros(1'700'000'000'000'000); }
inline StreamId SampleStream() { return StreamId("parcel", "7"); }

// An envelope with every field.
inline std::string SampleEnvelope() {
  std::string bytes;
  codec::EncodeEnvelope(codec::EnvelopeFields{SampleId(), CommandId(SampleId()), "order-1", SampleId().ToString(),
                                              "Zoë", "00-0123456789abcdef0123456789abcdef-0123456789abcdef-01",
                                              SampleTime(), Timestamp::FromMicros(-1), 1, 2, 3, "70:5"},
                        bytes);
  return bytes;
}

// A log's first batch, with every kind of row.
inline store::Batch SampleBatch() {
  return {.first_position = Position(1),
          .appends = {{.stream = SampleStream(), .events = {{"Sent", "envelope", "data", {"to:Riga"}}}}},
          .outcomes = {{CommandId(SampleId()), SampleTime(), "outcome"}},
          .snapshots = {{SampleStream(), Revision(1), Position(1), 5, "state"}},
          .deadlines_set = {{SampleTime(), "parcel/7", "late", "payload"}},
          .deadlines_cleared = {{SampleTime(), "parcel/7", "early", ""}},
          .inputs = {{"commands/0", "17"}}};
}

inline std::string InUtf16(std::string_view ascii) {
  std::string bytes = "\xFF\xFE";
  for (const char c : ascii) bytes.append({c, '\0'});
  return bytes;
}

}  // namespace daybook::fuzz

#endif  // DAYBOOK_TESTS_FUZZ_SAMPLES_H_
