#include "beneficiary/migration/conflicts/conflicts.h"

#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/checks.h"
#include "beneficiary/migration/conflicts/conflict_page.h"
#include "daybook/base/status.h"
#include "daybook/core/key.h"

namespace beneficiary {
namespace {

using conflicts::v1::Conflict;
using conflicts::v1::ConflictCount;
using daybook::Key;
using daybook::Recorded;
using daybook::ViewWriter;

constexpr std::string_view kMaskedChange = "beneficiary.masked";  // the label of BOS's transaction

google::protobuf::Timestamp ConflictTime(std::int64_t micros) {
  return google::protobuf::util::TimeUtil::MicrosecondsToTimestamp(std::clamp(micros, kFirstTime, kLastTime));
}

// Returns "hard_delete" for CONFLICT_RULE_HARD_DELETE.
std::string RuleName(types::v1::ConflictRule rule) {
  return absl::AsciiStrToLower(absl::StripPrefix(types::v1::ConflictRule_Name(rule), "CONFLICT_RULE_"));
}

Key CountKey(types::v1::ConflictRule rule) { return Key("", RuleName(rule)); }

void EraseValues(std::string_view beneficiary, ViewWriter& out) {
  for (const auto& [key, bytes] : out.ScanPrefix(daybook::KeyPrefix(beneficiary))) {
    out.Update<Conflict>(key, [](Conflict& conflict) {
      conflict.set_erased(true);
      conflict.clear_bos_value();
      conflict.clear_daybook_value();
    });
  }
}

daybook::ListFilters NewestFirst(const conflicts::v1::ListConflictsRequest& request) {
  daybook::ListFilters filters = {{"sort", "-resolved_at"}};
  if (!request.client_id().empty()) filters.emplace_back("client_id", request.client_id());
  return filters;
}

double CountOf(const daybook::projection::ReadModel& model, types::v1::ConflictRule rule) {
  const absl::StatusOr<std::optional<std::string>> bytes = model.Get(CountKey(rule));
  ConflictCount row;
  return bytes.ok() && row.ParseFromString(bytes->value_or("")) ? static_cast<double>(row.count()) : std::nan("");
}

class ConflictMetric final : public daybook::app::Extension {
 public:
  absl::Status Start(daybook::app::Engine& engine, daybook::app::Host& host) override {
    DAYBOOK_ASSIGN_OR_RETURN(const auto model, engine.models().Model(ConflictProjection::kName));
    for (int number = types::v1::CONFLICT_RULE_LATER; number <= types::v1::ConflictRule_MAX; ++number) {
      const auto rule = static_cast<types::v1::ConflictRule>(number);
      host.metrics().AddCallback("conflicts_resolved",
                                 "Write conflicts between BOS and Daybook that overwrote a value, by rule",
                                 {{"rule", RuleName(rule)}}, [model, rule] { return CountOf(model, rule); });
    }
    return absl::OkStatus();
  }
};

}  // namespace

void ConflictProjection::On(const Recorded<events::v1::ConflictResolved>& recorded, ViewWriter& out) {
  const events::v1::ConflictResolved& event = recorded.event;
  Conflict row;
  *row.mutable_resolved_at() = ConflictTime(recorded.metadata.recorded_at.micros());
  row.set_client_id(event.client_id());
  row.set_beneficiary_id(std::string(recorded.stream.key()));
  row.set_field(event.field());
  row.set_bos_value(event.value_at_bos());
  row.set_daybook_value(event.value_here());
  row.set_winner(event.winner() == types::v1::SIDE_DAYBOOK ? types::v1::SIDE_DAYBOOK : types::v1::SIDE_BOS);
  row.set_rule(event.rule());
  if (event.changed_at_bos_us() != 0) *row.mutable_bos_changed_at() = ConflictTime(event.changed_at_bos_us());
  if (event.changed_here_at_us() != 0) *row.mutable_daybook_changed_at() = ConflictTime(event.changed_here_at_us());
  // Rows with the same time are listed by key, so the later ones get smaller keys.
  out.Put(Key(recorded.stream.key(), absl::StrCat(absl::Hex(~recorded.revision.value(), absl::kZeroPad16))), row);

  ConflictCount count = out.Get<ConflictCount>(CountKey(event.rule())).value_or(ConflictCount());
  count.set_count(count.count() + 1);
  out.Put(CountKey(event.rule()), count);
}

void ConflictProjection::On(const Recorded<events::v1::BeneficiaryPurged>& recorded, ViewWriter& out) {
  EraseValues(recorded.stream.key(), out);
}

void ConflictProjection::On(const Recorded<events::v1::BeneficiaryMasked>& recorded, ViewWriter& out) {
  EraseValues(recorded.stream.key(), out);
}

// Without --erase_masked, only the label shows that BOS has masked the beneficiary.
void ConflictProjection::On(const Recorded<events::v1::SyncedFromBos>& recorded, ViewWriter& out) {
  if (recorded.metadata.source_change == kMaskedChange) EraseValues(recorded.stream.key(), out);
}

void AddConflicts(daybook::App& app) {
  app.Project<ConflictProjection, Beneficiary>().Replaced("conflicts.v1");
  app.List<ConflictProjection, Conflict>("/v1/conflicts")
      .SortedBy("resolved_at")
      .FilteredBy(NewestFirst)
      .WithPage(ConflictsPage);
  app.With(std::make_unique<ConflictMetric>());
}

}  // namespace beneficiary
