// Reads a journal from outside, and says what counts in it. It has the rules of the journal's readers once more, in
// fewer words, so that a mistake in cluster/internal/journal_rules.cc shows.
//
// usage: journal_witness BROKERS TOPIC
//
// Its output: "command ID" for each outcome that is in the log, in order, and then one line about the whole log of each
// partition.
#include <cstdint>
#include <iostream>
#include <map>
#include <memory>
#include <string>
#include <variant>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/cluster/internal/journal_batch.h"
#include "daybook/cluster/internal/journal_record.h"
#include "daybook/kafka/internal/kafka_bus.h"
#include "tests/system/cluster/log_digest.h"

namespace daybook::cluster {
namespace {

class Witness {
 public:
  absl::Status Read(const bus::Record& read) {
    DAYBOOK_ASSIGN_OR_RETURN(const JournalRecord record, DecodeRecord(read.value.value_or("")));
    ++records_;
    if (const auto* open = std::get_if<OpenRecord>(&record)) {
      if (open->epoch <= owner_.epoch) return absl::OkStatus();
      owner_ = *open;
      next_ = 1;
      pieces_.clear();
      ++terms_;
      return absl::OkStatus();
    }
    const auto& piece = std::get<BatchRecord>(record);
    if (piece.epoch != owner_.epoch || piece.writer != owner_.writer || piece.number.value() != next_) {
      ++void_;
      return absl::OkStatus();
    }
    ++next_;
    pieces_ += piece.bytes;
    if (!piece.is_last) return absl::OkStatus();
    const absl::Status counted = Count();
    pieces_.clear();
    return counted;
  }

  std::string ToString() const {
    return absl::StrCat(log_.ToString(), ", ", records_, " records, ", void_, " void, ", terms_, " terms");
  }

 private:
  absl::Status Count() {
    DAYBOOK_ASSIGN_OR_RETURN(const store::Batch batch, DecodeBatch(pieces_));
    if (batch.first_position.value() != log_.events() + 1) {
      return absl::DataLossError(absl::StrCat("a batch that counts begins at position ", batch.first_position.value(),
                                              ", and the log ends at ", log_.events()));
    }
    for (const store::StreamAppend& append : batch.appends) {
      for (const store::EventData& event : append.events) log_.Add(append.stream.text(), event.type, event.data);
    }
    for (const store::OutcomeRow& outcome : batch.outcomes) {
      std::cout << "command " << outcome.command_id.uuid().ToString() << "\n";
    }
    return absl::OkStatus();
  }

  OpenRecord owner_;
  std::uint64_t next_ = 1;
  std::string pieces_;
  LogDigest log_;
  std::uint64_t records_ = 0;
  std::uint64_t void_ = 0;
  std::uint64_t terms_ = 0;
};

absl::Status Run(const std::string& brokers, const std::string& topic) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<bus::Bus> bus, bus::OpenKafkaBus({.brokers = brokers}));
  std::map<std::int32_t, Witness> witnesses;  // by partition
  DAYBOOK_RETURN_IF_ERROR(bus::ForEachRecord(*bus, topic, absl::Minutes(2), [&](const bus::Record& record) {
    return Annotate(witnesses[record.partition.value()].Read(record), absl::StrCat("offset ", record.offset.value()));
  }));
  for (const auto& [partition, witness] : witnesses) std::cout << witness.ToString() << std::endl;
  return absl::OkStatus();
}

}  // namespace
}  // namespace daybook::cluster

int main(int argc, char** argv) {
  if (argc != 3) {
    std::cerr << "usage: journal_witness BROKERS TOPIC\n";
    return 2;
  }
  const absl::Status status = daybook::cluster::Run(argv[1], argv[2]);
  if (!status.ok()) std::cerr << status << std::endl;
  return status.ok() ? 0 : 1;
}
