#include "daybook/runtime/internal/partition_set.h"

#include <cstdint>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/internal/answer.h"
#include "daybook/runtime/internal/leader_input.h"
#include "daybook/runtime/internal/request_without_tags.h"
#include "daybook/runtime/internal/stream_reader.h"

namespace daybook::runtime {
namespace {

absl::Status InputOfSeveral() {
  return WithReason(absl::FailedPreconditionError(
                        "the position of an input is stored in one partition: read it into one of Partition::parts"),
                    "INPUT_NEEDS_ONE_PARTITION");
}

}  // namespace

absl::StatusOr<std::unique_ptr<PartitionSet>> PartitionSet::Join(std::vector<std::unique_ptr<Partition>> parts) {
  if (parts.empty() || parts.size() > kPartitionsMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("there can be 1 to ", kPartitionsMax, " partitions, not ", parts.size()));
  }
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const std::uint32_t number = parts[i]->options().partition.value();
    if (number == i) continue;
    return absl::InvalidArgumentError(absl::StrCat("partition ", i, " was started as number ", number));
  }
  return std::unique_ptr<PartitionSet>(new PartitionSet(std::move(parts)));
}

PartitionSet::PartitionSet(std::vector<std::unique_ptr<Partition>> parts) : parts_(std::move(parts)) {
  std::vector<store::EventStore*> stores;
  for (const auto& part : parts_) stores.push_back(&part->store());
  streams_ = std::make_unique<internal::StreamReader>(std::move(stores),
                                                      [this](const StreamId& stream) { return PartitionOf(stream); });
}

// The first partition owns the operations that all of them use.
PartitionSet::~PartitionSet() { Stop(absl::InfiniteDuration()); }

std::vector<Partition*> PartitionSet::parts() {
  std::vector<Partition*> all;
  for (const auto& part : parts_) all.push_back(part.get());
  return all;
}

void PartitionSet::Stop(absl::Duration grace) {
  std::vector<std::jthread> stopping;
  for (const auto& part : parts_) {
    stopping.push_back(daybook::internal::StartThread("stop", [&part, grace] { part->Stop(grace); }));
  }
}

absl::Status PartitionSet::AtEachTerm(Prepare prepare) {
  for (const auto& part : parts_) DAYBOOK_RETURN_IF_ERROR(part->AtEachTerm(prepare));
  return absl::OkStatus();
}

absl::StatusOr<PartitionId> PartitionSet::PartitionOf(const StreamId& stream) const {
  Placement placement;
  {
    const absl::ReaderMutexLock lock(&mu_);
    const auto found = placements_.find(stream.category());
    if (found != placements_.end()) placement = found->second;
  }
  return runtime::PartitionOf(stream, placement, parts_.size());
}

std::string PartitionSet::LacksPlacement(std::string_view category) const {
  const absl::ReaderMutexLock lock(&mu_);
  std::string spread;
  bool any_tags = false;
  for (const auto& [name, placement] : placements_) {
    any_tags = any_tags || placement.has_tags;
    const bool matters = placement.has_tags || name == category;
    if (matters && placement.key_of == nullptr && (spread.empty() || name == category)) spread = name;
  }
  return any_tags ? spread : std::string();
}

std::optional<std::size_t> PartitionSet::Direct(std::unique_ptr<internal::Request>& request) const {
  if (!request->stream.IsValid()) return 0;  // where it is refused, as by every partition
  absl::StatusOr<PartitionId> to = PartitionOf(request->stream);
  if (to.ok() && request->options.input.has_value()) {
    const internal::LeaderInput* const input = internal::LeaderInput::Of(request->options);
    if (input == nullptr || input->partition() != *to) to = InputOfSeveral();
  }
  if (!to.ok()) {
    internal::Answer(std::move(request), to.status());
    return std::nullopt;
  }
  if (parts_.size() > 1) {
    std::string spread = LacksPlacement(request->stream.category());
    if (!spread.empty()) request = internal::WithoutTags(std::move(request), std::move(spread));
  }
  return to->value();
}

void PartitionSet::Submit(std::unique_ptr<internal::Request> request) {
  const std::optional<std::size_t> to = Direct(request);
  if (to) parts_[*to]->Submit(std::move(request));
}

void PartitionSet::SubmitTogether(std::vector<std::unique_ptr<internal::Request>> requests) {
  std::vector<std::vector<std::unique_ptr<internal::Request>>> of_each(parts_.size());
  for (std::unique_ptr<internal::Request>& request : requests) {
    const std::optional<std::size_t> to = Direct(request);
    if (to) of_each[*to].push_back(std::move(request));
  }
  for (std::size_t i = 0; i < parts_.size(); ++i) {
    if (!of_each[i].empty()) parts_[i]->SubmitTogether(std::move(of_each[i]));
  }
}

void PartitionSet::StoreInput(std::shared_ptr<InputProgress>, OutcomeHandler done) { done(InputOfSeveral()); }

const internal::AggregateOps& PartitionSet::Register(std::unique_ptr<internal::AggregateOps> ops) {
  const internal::AggregateOps& registered = parts_.front()->Register(std::move(ops));
  registered.registry->partitions = parts_.size();
  return registered;
}

void PartitionSet::Place(std::string_view category, const Placement& placement) {
  const absl::MutexLock lock(&mu_);
  placements_.try_emplace(std::string(category), placement);
}

absl::StatusOr<CommandOutcome> PartitionSet::FindOutcome(CommandId id) {
  absl::StatusOr<CommandOutcome> found = absl::NotFoundError("there are no partitions");
  for (const auto& part : parts_) {
    found = part->FindOutcome(id);
    if (!absl::IsNotFound(found.status())) break;
  }
  return found;
}

absl::Status PartitionSet::health() const {
  for (std::size_t i = 0; i < parts_.size(); ++i) {
    const absl::Status health = parts_[i]->health();
    if (!health.ok()) return Annotate(health, absl::StrCat("partition ", i));
  }
  return absl::OkStatus();
}

PartitionStats PartitionSet::stats() const {
  using Stats = PartitionStats;
  static constexpr std::uint64_t Stats::* kSums[] = {
      &Stats::commands_committed,
      &Stats::commands_unchanged,
      &Stats::commands_rejected,
      &Stats::commands_duplicate,
      &Stats::commands_failed,
      &Stats::events,
      &Stats::batches,
      &Stats::snapshots_written,
      &Stats::snapshots_ignored,
      &Stats::snapshots_skipped,
      &Stats::states_loaded,
      &Stats::cache_bytes,
      &Stats::queue_commands,
  };
  Stats all;
  for (const auto& part : parts_) {
    const Stats one = part->stats();
    for (std::uint64_t Stats::* const field : kSums) all.*field += one.*field;
    all.durable = all.durable.Plus(one.durable.value());
  }
  return all;
}

}  // namespace daybook::runtime
