#include "daybook/erasure/internal/stream_search.h"

#include <string>
#include <string_view>

#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/erasure/internal/filtered_log.h"

namespace daybook::erasure::internal {
namespace {

class StreamSearch final : public app::internal::ErasedData {
 public:
  StreamSearch(const std::vector<AggregatePart>& aggregates, store::EventStore& streams)
      : rules_(aggregates), streams_(streams) {}

  std::unique_ptr<store::EventStore> Filter(store::EventStore& log) override {
    if (!rules_.has_erasing_types()) return nullptr;
    return NewFilteredLog(log, rules_, [this](ReadOf /*read*/) {
      return Cutoffs(
          [this, known = StringMap<Revision>()](std::string_view stream) mutable -> absl::StatusOr<Revision> {
            if (const auto found = known.find(stream); found != known.end()) return found->second;
            DAYBOOK_ASSIGN_OR_RETURN(const Revision last, LastErasure(streams_, rules_, stream));
            known.emplace(std::string(stream), last);
            return last;
          });
    });
  }

  absl::StatusOr<bool> Filters(const StreamId& stream) override {
    DAYBOOK_ASSIGN_OR_RETURN(const Revision last, LastErasure(streams_, rules_, stream.text()));
    return last != Revision();
  }

 private:
  const Rules rules_;
  store::EventStore& streams_;
};

}  // namespace

absl::StatusOr<Revision> LastErasure(store::EventStore& log, const Rules& rules, std::string_view stream) {
  if (!rules.IsErasable(stream)) return Revision();
  const StreamId id = StreamId::Parse(stream).value_or(StreamId());
  for (const auto events = log.ReadStream(id, Revision(), store::Direction::kBackwards);;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, events->Next());
    if (!has_event) return Revision();
    if (rules.Erases(events->event())) return events->event().revision;
  }
}

std::unique_ptr<app::internal::ErasedData> NewStreamSearch(const std::vector<AggregatePart>& aggregates,
                                                           store::EventStore& streams) {
  return std::make_unique<StreamSearch>(aggregates, streams);
}

}  // namespace daybook::erasure::internal
