#include "daybook/admin/internal/outbox_letters.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/command_record.h"
#include "daybook/bus/internal/dead_letter_box.h"
#include "daybook/bus/internal/dead_letter_mark.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/process/internal/pending_work.h"

namespace daybook::app::internal {
namespace {

constexpr std::size_t kOutboxLettersListed = 10'000;
constexpr absl::Duration kOutboxListWait = absl::Seconds(1);

// A call keeps its id when it is resent, so the time tells its letters apart.
std::string OutboxLetterId(const v1::OutboxLetter& letter) {
  return absl::StrCat(absl::Hex(Hash64(absl::StrCat(letter.id(), letter.refused_us())) >> 16U, absl::kZeroPad12));
}

class OutboxLetterBox final : public bus::DeadLetterBox {
 public:
  OutboxLetterBox(Engine& engine, std::string category) : engine_(engine), category_(std::move(category)) {}

  absl::StatusOr<std::vector<bus::DeadLetterEntry>> List() const override {
    DAYBOOK_ASSIGN_OR_RETURN(const Rows rows, CurrentRows());
    std::vector<bus::DeadLetterEntry> all;
    all.reserve(rows.size());
    for (const auto& [id, row] : rows) {
      const v1::OutboxLetter& letter = row.letter();
      all.push_back({id, place_, StreamId(category_, row.process_key()).text(),
                     Timestamp::FromMicros(letter.refused_us()), letter.reason(),
                     letter.has_call() ? absl::StrCat("the call '", letter.call().to(), "' was refused")
                                       : absl::StrCat(letter.command().type(), " to '", letter.command().stream(),
                                                      "' was rejected")});
    }
    std::ranges::stable_sort(all, {}, &bus::DeadLetterEntry::set_aside_at);
    return all;
  }

  std::map<std::string, std::uint64_t> Counts() const override { return {{place_, StoredCount()}}; }
  bool HasMore() const override { return StoredCount() == kOutboxLettersListed; }

  absl::StatusOr<bus::DeadLetterContent> Read(std::string_view id) override {
    DAYBOOK_ASSIGN_OR_RETURN(const Rows rows, CurrentRows());
    const auto row = rows.find(std::string(id));
    if (row == rows.end()) return bus::NoSuchLetter(id);
    DAYBOOK_ASSIGN_OR_RETURN(const auto state,
                             EngineCore::Of(engine_).command_handler(category_).Load(row->second.process_key()));
    for (const v1::OutboxLetter& letter : dynamic_cast<const v1::ProcessState&>(*state).letters()) {
      if (OutboxLetterId(letter) != id) continue;
      bus::DeadLetterContent content;
      content.key = row->second.process_key();
      content.value = letter.has_call() ? letter.call().payload() : letter.command().payload();
      content.headers.Add("ce_type", letter.has_call() ? letter.call().type() : letter.command().type());
      content.headers.Add("refusal", letter.message());
      return content;
    }
    return bus::NoSuchLetter(id);
  }

  std::vector<absl::Status> Resend(const std::vector<std::string>& ids, bus::IfOvertaken /*no order*/) override {
    return End(ids, bus::LetterEnd::kSentBack);
  }
  std::vector<absl::Status> Discard(const std::vector<std::string>& ids) override {
    return End(ids, bus::LetterEnd::kDiscarded);
  }

 private:
  using Rows = std::map<std::string, v1::TodoLetter>;  // by the letter's id

  absl::StatusOr<std::vector<v1::TodoLetter>> StoredRows() const {
    DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel list, engine_.models().Model(list_));
    return process::internal::ListLetters(list, kOutboxLettersListed);
  }

  std::size_t StoredCount() const {
    const absl::StatusOr<std::vector<v1::TodoLetter>> rows = StoredRows();
    return rows.ok() ? rows->size() : 0;
  }

  // A list postpones storing its rows until somebody waits for them. One that is far behind is read as it is.
  absl::StatusOr<Rows> CurrentRows() const {
    const absl::Status reached = engine_.models().WaitUntil({list_}, engine_.LogEnds(), kOutboxListWait);
    if (!reached.ok()) Log(LogLevel::kDebug, "reading dead letters that may be behind", {{"why", reached.ToString()}});
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<v1::TodoLetter> stored, StoredRows());
    Rows rows;
    for (const v1::TodoLetter& row : stored) rows[OutboxLetterId(row.letter())] = row;
    return rows;
  }

  std::vector<absl::Status> End(const std::vector<std::string>& ids, bus::LetterEnd end) {
    const absl::StatusOr<Rows> rows = CurrentRows();
    std::vector<absl::Status> results(ids.size(), rows.status());
    for (std::size_t i = 0; rows.ok() && i < ids.size(); ++i) {
      const auto row = rows->find(ids[i]);
      results[i] = row == rows->end() ? bus::NoSuchLetter(ids[i]) : EndOne(row->second, end);
    }
    return results;
  }

  absl::Status EndOne(const v1::TodoLetter& row, bus::LetterEnd end) {
    v1::OutboxHandover decision;
    *(end == bus::LetterEnd::kSentBack ? decision.mutable_resent_letter() : decision.mutable_discarded_letter()) =
        row.letter().id();
    bus::BusCommand command;
    command.stream = StreamId(category_, row.process_key());
    command.type = decision.GetTypeName();
    command.payload = decision.SerializeAsString();
    runtime::CommandOptions options;
    options.actor = "daybook.dead-letters";
    using Outcome = absl::StatusOr<runtime::CommandOutcome>;
    const auto promised = std::make_shared<std::promise<Outcome>>();
    std::future<Outcome> future = promised->get_future();
    DAYBOOK_RETURN_IF_ERROR(engine_.router().Execute(
        command, std::move(options), [promised](Outcome outcome) { promised->set_value(std::move(outcome)); }));
    DAYBOOK_ASSIGN_OR_RETURN(const runtime::CommandOutcome outcome, future.get());
    if (outcome.result == runtime::CommandOutcome::Result::kCommitted) return absl::OkStatus();
    return absl::FailedPreconditionError(outcome.rejection
                                             ? outcome.rejection->message
                                             : "the partition's leader runs an earlier release. Upgrade it first");
  }

  Engine& engine_;
  const std::string category_;
  const std::string place_ = "outbox/" + category_;
  const std::string list_ = std::string(process::kTodoListPrefix) + category_;
};

}  // namespace

void AddOutboxLetters(Engine& engine, Host& host) {
  for (const AggregatePart& part : EngineCore::Of(engine).aggregates()) {
    if (part.fold.instance_state != &v1::OutboxState::default_instance()) continue;
    if (std::ranges::count(engine.processes().Names(), part.category) == 0) continue;
    host.AddDeadLetters(host.Keep(std::make_unique<OutboxLetterBox>(engine, part.category)));
  }
}

}  // namespace daybook::app::internal
