#include "daybook/admin/internal/parked_letters.h"

#include <algorithm>
#include <future>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "daybook/app/message_json.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/dead_letter_mark.h"
#include "daybook/projection/internal/external_model.h"
#include "daybook/projection/internal/parked_messages.h"
#include "daybook/projection/internal/runner_access.h"

namespace daybook::app {

namespace {

constexpr std::size_t kKeysAtOnce = 1000;

std::string PlaceOf(const std::string& model) { return absl::StrCat("read-models/", model); }

absl::StatusOr<std::vector<projection::ParkedMessage>> OldestParkedIn(const projection::ProjectionRunner& runner,
                                                                      const std::string& model,
                                                                      const projection::ParkedKey& parked) {
  if (const auto* const external = projection::internal::RunnerAccess::External(runner, model))
    return external->OldestParked(parked);
  DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel rows, runner.Model(model));
  return projection::OldestParked(rows, parked.key);
}

}  // namespace

struct ParkedLetters::Letter {
  std::string model;
  projection::ParkedKey parked;

  std::string Id() const {
    return absl::StrFormat("%012x", Hash64(absl::StrCat(model, "\n", parked.key, "\n", parked.partition.value(), "\n",
                                                        parked.first.value())) >>
                                        16);
  }
  bus::DeadLetterEntry Entry() const {
    return {.id = Id(),
            .kept_in = PlaceOf(model),
            .record = absl::StrCat(parked.key, " in ", model, ", ", parked.events,
                                   parked.events == 1 ? " event at position " : " events from position ",
                                   parked.first.value()),
            .set_aside_at = parked.recorded_at.value_or(Timestamp()),
            .error = "PARKED",
            .message = parked.why,
            .if_discarded = absl::StrCat(parked.events, parked.events == 1 ? " parked event of " : " parked events of ",
                                         parked.key, parked.events == 1 ? " is" : " are", " dropped. ", model,
                                         " lacks ", parked.events == 1 ? "it" : "them", " until a rebuild.")};
  }
};

std::vector<ParkedLetters::Letter> ParkedLetters::Letters() const {
  std::vector<Letter> letters;
  for (const projection::ProjectionStatus& status : runner_.Status()) {
    if (status.parked.events == 0) continue;
    std::string after;
    while (true) {
      absl::StatusOr<std::vector<projection::ParkedKey>> keys = runner_.Parked(status.name, after, kKeysAtOnce);
      if (!keys.ok() || keys->empty()) break;  // the version was removed meanwhile
      after = keys->back().key;
      for (projection::ParkedKey& key : *keys) letters.push_back({status.name, std::move(key)});
    }
  }
  return letters;
}

absl::StatusOr<ParkedLetters::Letter> ParkedLetters::Find(std::string_view id) const {
  for (Letter& letter : Letters()) {
    if (letter.Id() == id) return std::move(letter);
  }
  return bus::NoSuchLetter(id);
}

absl::StatusOr<std::vector<bus::DeadLetterEntry>> ParkedLetters::List() const {
  std::vector<bus::DeadLetterEntry> all;
  for (const Letter& letter : Letters()) all.push_back(letter.Entry());
  std::stable_sort(all.begin(), all.end(),
                   [](const auto& a, const auto& b) { return a.set_aside_at < b.set_aside_at; });
  return all;
}

std::map<std::string, std::uint64_t> ParkedLetters::Counts() const {
  std::map<std::string, std::uint64_t> counts;
  for (const projection::ProjectionStatus& status : runner_.Status()) {
    counts[PlaceOf(status.name)] = status.parked.keys;
  }
  return counts;
}

absl::StatusOr<bus::DeadLetterContent> ParkedLetters::Read(std::string_view id) {
  DAYBOOK_ASSIGN_OR_RETURN(const Letter letter, Find(id));
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<projection::ParkedMessage> command,
                           OldestParkedIn(runner_, letter.model, letter.parked));
  bus::DeadLetterContent content;
  content.key = letter.parked.key;
  if (command.empty()) return content;  // another version is served, and has not parked it
  std::string& shown = content.value.emplace("[");
  for (const projection::ParkedMessage& event : command) {
    absl::StrAppend(&shown, shown.size() == 1 ? "{" : ",{", QuotedJson(event.type), ":",
                    JsonOfMessage(event.type, event.data).value_or("null"), "}");
  }
  shown += "]";
  return content;
}

absl::Status ParkedLetters::Release(const Letter& letter, projection::Unpark how) {
  std::promise<absl::StatusOr<projection::Unparked>> released;
  runner_.Release(letter.model, how, letter.parked.key,
                  [&released](absl::StatusOr<projection::Unparked> done) { released.set_value(std::move(done)); });
  DAYBOOK_ASSIGN_OR_RETURN(const projection::Unparked done, released.get_future().get());
  if (done.parked == 0 || how == projection::Unpark::kDrop) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(done.parked, " events are still parked: ", done.why));
}

std::vector<absl::Status> ParkedLetters::ReleaseAll(const std::vector<std::string>& ids, projection::Unpark how) {
  std::map<std::string, Letter> letters;
  for (Letter& letter : Letters()) letters.emplace(letter.Id(), std::move(letter));
  std::vector<absl::Status> results;
  for (const std::string& id : ids) {
    const auto letter = letters.find(id);
    results.push_back(letter == letters.end() ? bus::NoSuchLetter(id) : Release(letter->second, how));
  }
  return results;
}

std::vector<absl::Status> ParkedLetters::Resend(const std::vector<std::string>& ids,
                                                bus::IfOvertaken /*later events wait behind it*/) {
  return ReleaseAll(ids, projection::Unpark::kRetry);
}

std::vector<absl::Status> ParkedLetters::Discard(const std::vector<std::string>& ids) {
  return ReleaseAll(ids, projection::Unpark::kDrop);
}

}  // namespace daybook::app
