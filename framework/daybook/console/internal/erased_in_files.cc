#include "daybook/console/internal/erased_in_files.h"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <optional>
#include <utility>

#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/message_codec.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/process/internal/advance.h"
#include "daybook/store/internal/register_file.h"
#include "daybook/v1/process.pb.h"

namespace daybook::console::internal {
namespace {

constexpr std::size_t kCutoffsKeptMax = 100'000;
constexpr Revision kEveryRevision(std::numeric_limits<std::uint64_t>::max());

class MaskedCursor final : public store::EventCursor {
 public:
  MaskedCursor(std::unique_ptr<store::EventCursor> stored, PartitionId partition, ErasedInFiles& erased,
               ErasedInFiles::Mask mask)
      : stored_(std::move(stored)), partition_(partition), erased_(erased), mask_(std::move(mask)) {}

  absl::StatusOr<bool> Next() override {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, stored_->Next());
    if (!has_event) return false;
    event_ = stored_->event();
    if (!erased_.Has(partition_, event_)) return true;
    data_ = WithoutErasedValues(event_.type, event_.data, mask_);
    event_.data = data_;
    return true;
  }

  const store::EventView& event() const override { return event_; }

 private:
  const std::unique_ptr<store::EventCursor> stored_;
  const PartitionId partition_;
  ErasedInFiles& erased_;
  const ErasedInFiles::Mask mask_;
  std::string data_;
  store::EventView event_;
};

}  // namespace

ErasedInFiles::ErasedInFiles(Logs logs, TypeNames erasing_types)
    : logs_(std::move(logs)), erasing_types_(std::move(erasing_types)) {}

absl::StatusOr<std::unique_ptr<ErasedInFiles>> ErasedInFiles::Open(const std::filesystem::path& directory, Logs logs,
                                                                   TypeNames erasing_types) {
  std::unique_ptr<ErasedInFiles> erased(new ErasedInFiles(std::move(logs), std::move(erasing_types)));
  DAYBOOK_ASSIGN_OR_RETURN(const auto entries, store::internal::ReadRegisters(store::internal::RegistersOf(directory)));
  for (const store::internal::RegisterEntry& entry : entries) erased->registered_[entry.stream] = entry.recorded_at_us;
  return erased;
}

absl::StatusOr<ErasedInFiles::Cutoff> ErasedInFiles::ReadCutoff(const PartitionLog& log, const StreamId& stream) const {
  const auto registered = registered_.find(stream.text());
  Cutoff cutoff;
  for (const auto events = log.read_stream(stream, Revision(), store::Direction::kBackwards);;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, events->Next());
    if (!has_event) return cutoff;
    const store::EventView& event = events->event();
    if (erasing_types_.contains(event.type)) {
      cutoff.logged = event.revision;
      return cutoff;
    }
    if (registered == registered_.end() || cutoff.registered != Revision()) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const EventMetadata metadata, codec::DecodeEnvelope(event.envelope));
    if (metadata.recorded_at.micros() < registered->second) cutoff.registered = event.revision.Next();
  }
}

Revision ErasedInFiles::CutoffOfAggregate(PartitionId partition, std::string_view stream) {
  if (const auto known = cutoffs_.find(stream); known != cutoffs_.end()) return known->second;
  const Cutoff cutoff = ReadCutoff(logs_.at(partition), StreamId::Parse(stream).value_or(StreamId()))
                            .value_or(Cutoff{kEveryRevision, kEveryRevision});
  return cutoffs_[std::string(stream)] = std::max(cutoff.logged, cutoff.registered);
}

// Without the service's code, only its inputs tell which streams an instance has values from. It keeps them until it
// takes the erasure.
absl::StatusOr<Revision> ErasedInFiles::ReadCutoffOfInstance(PartitionId partition, std::string_view stream) {
  std::map<std::string, Revision> held;  // the erased streams that it has read, each with its cutoff
  Revision cutoff;
  const auto release = [&](const std::string& source, Revision erasure, Revision step) {
    const auto found = held.find(source);
    if (found != held.end() && found->second <= erasure) held.erase(found);
    cutoff = step;
  };
  const auto steps = logs_.at(partition).read_stream(StreamId::Parse(stream).value_or(StreamId()), Revision(1),
                                                     store::Direction::kForwards);
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_step, steps->Next());
    if (!has_step) return held.empty() ? cutoff : kEveryRevision;
    if (steps->event().type != codec::TypeName<v1::ProcessAdvanced>()) continue;
    v1::ProcessAdvanced step;
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(steps->event().data, step));
    if (step.has_erasure()) {
      release(step.erasure().stream(), Revision(step.erasure().revision()), steps->event().revision);
      continue;
    }
    if (step.position() == 0) continue;
    const LogPlace place = Unpack(step.position());
    if (!logs_.contains(place.partition)) return kEveryRevision;
    const auto inputs = logs_.at(place.partition).read_all(place.position);
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_input, inputs->Next());
    if (!has_input) return kEveryRevision;
    const store::EventView& input = inputs->event();
    if (input.type == codec::TypeName<v1::ProcessAdvanced>()) continue;
    const Revision erased_before = CutoffOfAggregate(place.partition, input.stream);
    if (input.revision < erased_before) held[std::string(input.stream)] = erased_before;
    if (erasing_types_.contains(input.type) && step.error().empty() && !step.ignored())
      release(std::string(input.stream), input.revision, steps->event().revision);
  }
}

bool ErasedInFiles::Has(PartitionId partition, const store::EventView& event) {
  if (erasing_types_.empty() && registered_.empty()) return false;
  if (cutoffs_.size() >= kCutoffsKeptMax) cutoffs_.clear();
  if (event.type != codec::TypeName<v1::ProcessAdvanced>()) {
    return !event.type.starts_with("daybook.v1.") && event.revision < CutoffOfAggregate(partition, event.stream);
  }
  auto known = cutoffs_.find(event.stream);
  if (known == cutoffs_.end()) {
    const Revision cutoff = ReadCutoffOfInstance(partition, event.stream).value_or(kEveryRevision);
    known = cutoffs_.emplace(event.stream, cutoff).first;
  }
  return event.revision < known->second;
}

absl::StatusOr<std::string> ErasedInFiles::FindLostErasure() const {
  for (const auto& [stream, erased_at_us] : registered_) {
    for (const auto& [partition, log] : logs_) {
      DAYBOOK_ASSIGN_OR_RETURN(const Cutoff cutoff, ReadCutoff(log, StreamId::Parse(stream).value_or(StreamId())));
      if (cutoff.registered > cutoff.logged) return stream;
    }
  }
  return std::string();
}

ErasedInFiles::Logs ErasedInFiles::Masked(const Mask& mask) {
  Logs masked;
  for (const auto& entry : logs_) {
    const auto wrap = [this, partition = entry.first, mask](auto read) {
      return [this, partition, mask, read](const auto&... from) -> std::unique_ptr<store::EventCursor> {
        return std::make_unique<MaskedCursor>(read(from...), partition, *this, mask);
      };
    };
    masked[entry.first] = {entry.second.end, wrap(entry.second.read_all), wrap(entry.second.read_stream)};
  }
  return masked;
}

std::string WithoutErasedValues(std::string_view type, std::string_view data, const ErasedInFiles::Mask& mask) {
  if (type != codec::TypeName<v1::ProcessAdvanced>()) return mask(type, data);
  v1::ProcessAdvanced step;
  if (!codec::ParseStrictly(data, step).ok()) return "";
  process::internal::ClearValues(step);
  return codec::SerializeDeterministically(step);
}

}  // namespace daybook::console::internal
