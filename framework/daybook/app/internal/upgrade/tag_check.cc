#include "daybook/app/internal/upgrade/tag_check.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/upgrade/fold_record.h"
#include "daybook/app/internal/upgrade/fold_sample.h"
#include "daybook/app/internal/upgrade/log_sample.h"
#include "daybook/base/status.h"

namespace daybook::app::internal {
namespace {

constexpr std::uint64_t kTagSampleRuns = 128;
constexpr std::size_t kRepairedTagsPerWrite = 65'536;

// Collects the tags that the index lacks.
struct MissingTags {
  // An event that cannot be decoded is reported where its stream is used.
  void Visit(const store::EventView& event) {
    const std::string_view category = event.stream.substr(0, event.stream.find('/'));
    const auto aggregate = std::ranges::find(check.aggregates, category, &AggregatePart::category);
    if (aggregate == check.aggregates.end() || !aggregate->tags) return;
    const std::vector<std::string>& types = aggregate->tags->types;
    if (std::ranges::find(types, event.type) == types.end()) return;
    for (std::string& tag : aggregate->tags->tags_of(event.type, event.data).value_or(std::vector<std::string>())) {
      const absl::StatusOr<Position> last = check.index.FindTag(tag);
      error.Update(last.status());
      if (!last.ok() || *last >= event.position) continue;
      tags.insert_or_assign(std::move(tag), event.position);
      streams.emplace(event.stream, &*aggregate);
    }
  }

  absl::StatusOr<std::string> Describe() const {
    DAYBOOK_RETURN_IF_ERROR(error);
    for (const auto& [stream, aggregate] : streams) {
      const StreamId id = StreamId::Parse(stream).value_or(StreamId());
      DAYBOOK_ASSIGN_OR_RETURN(const bool is_erased, HasErasure(check.log, id, aggregate->upcasters));
      if (!is_erased) return absl::StrCat("the tags: this program's TagsOf gives ", stream, " a tag that it lacks");
    }
    return "";
  }

  const TagCheck& check;
  store::TagPositions tags = {};
  std::map<std::string, const AggregatePart*> streams = {};
  absl::Status error = {};
};

}  // namespace

absl::StatusOr<std::string> TagCheck::CompareSample() const {
  MissingTags missing = {*this};
  DAYBOOK_RETURN_IF_ERROR(SampleLog(log, kTagSampleRuns, [&](const store::EventView& event) { missing.Visit(event); }));
  return missing.Describe();
}

absl::StatusOr<std::string> TagCheck::ComparePage(Position after) const {
  MissingTags missing = {*this};
  DAYBOOK_RETURN_IF_ERROR(ReadLogPage(log, after, [&](const store::EventView& event) { missing.Visit(event); }));
  return missing.Describe();
}

absl::Status TagCheck::Repair(const std::stop_token& stop) const {
  MissingTags missing = {*this};
  const Position end = log.DurableWatermark();
  for (Position after; after < end; after = after.Plus(kLogPageEvents)) {
    if (stop.stop_requested()) return absl::CancelledError("the service is stopping");
    DAYBOOK_RETURN_IF_ERROR(ReadLogPage(log, after, [&](const store::EventView& event) { missing.Visit(event); }));
    DAYBOOK_RETURN_IF_ERROR(missing.error);
    missing.streams.clear();
    if (missing.tags.size() >= kRepairedTagsPerWrite)
      DAYBOOK_RETURN_IF_ERROR(index.AddTags(std::exchange(missing.tags, {})));
  }
  return index.AddTags(missing.tags);
}

std::vector<runtime::TaggedCategory> WithTagCorrection(std::vector<runtime::TaggedCategory> categories,
                                                       const std::string& data_dir) {
  if (data_dir.empty()) return categories;
  const std::string program = FoldRecord::Read(data_dir).corrected_by[kTagsEntry];
  if (program.empty()) return categories;
  // A type that the replica's notes lack has the log read again.
  for (runtime::TaggedCategory& category : categories) category.types.push_back("~" + program);
  return categories;
}

}  // namespace daybook::app::internal
