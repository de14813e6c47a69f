#include "beneficiary/screening/provider_desk.h"

#include <cstddef>
#include <functional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/strip.h"
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/screening/screening.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/uuid_source.h"

namespace beneficiary::screening {

using daybook::process::AnswerOf;
using daybook::process::OutsideCall;
using v1::Answer;

ProviderDesk::ProviderDesk(Provider& provider, v1::Patience patience, daybook::app::Engine& engine,
                           daybook::observe::Metrics& metrics)
    : provider_(provider), patience_(std::move(patience)), engine_(engine), metrics_(metrics) {}

void ProviderDesk::Start(daybook::process::CallOptions limits) {
  engine_.processes().AnswerCalls<v1::Question, Answer>(
      Screening::kProvider, limits,
      [this](const OutsideCall& call, const v1::Question&, AnswerOf<Answer> done) { Ask(call, std::move(done)); });
}

void ProviderDesk::Ask(const OutsideCall& call, AnswerOf<Answer> done) {
  const auto loaded = engine_.executor<Beneficiary>().Load(call.process_key);
  if (!loaded.ok()) return done(loaded.status());
  const state::v1::BeneficiaryState& state = loaded->state;
  if (state.lifecycle() != state::v1::BeneficiaryState::LIFECYCLE_REGISTERED || state.removed() ||
      !WaitsForProvider(state.screening())) {
    Answer gone;
    gone.set_result(Answer::RESULT_NOT_ASKED);
    return done(gone);
  }
  // The beneficiary can change between two tries before the process knows it. With the same key, the provider would
  // repeat its answer about the old data.
  const std::string subject = SubjectDigest(state, daybook::SystemNameBasedIds());
  provider_.Ask(SubjectOf(state), daybook::NameBasedUuid(daybook::Uuid(), call.key + subject).ToString(),
                [this, subject, done = std::move(done)](const absl::StatusOr<Answer::Result>& result) mutable {
                  if (absl::IsCancelled(result.status())) return done(result.status());
                  Note(result);
                  Answer answer;
                  if (result.ok()) answer.set_result(*result);
                  if (!result.ok()) answer.set_reason(daybook::ReasonOf(result.status()));
                  if (const auto pause = daybook::RetryAfterOf(result.status())) {
                    answer.set_retry_after_us(absl::ToInt64Microseconds(*pause));
                  }
                  answer.set_subject(subject);
                  *answer.mutable_patience() = patience_;
                  done(std::move(answer));
                });
}

// Counts the answer, and says when results cease, when the error changes, and when they come again.
void ProviderDesk::Note(const absl::StatusOr<Answer::Result>& result) {
  const std::string what = result.ok() ? std::string(absl::StripPrefix(Answer::Result_Name(*result), "RESULT_"))
                                       : daybook::ReasonOf(result.status());
  metrics_
      .GetCounter("screening_answers_total", "Requests to the screening provider, by result",
                  {{"result", absl::AsciiStrToLower(what)}})
      .Increment();
  const std::size_t error =
      result.ok() ? 0 : std::hash<std::string>()(result.status().ToString(absl::StatusToStringMode::kWithNoExtraData));
  if (error_.exchange(error) == error) return;
  if (result.ok()) {
    daybook::Log(daybook::LogLevel::kInfo, "the screening provider returns results again");
  } else {
    daybook::Log(daybook::LogLevel::kWarning, "the screening provider returns no results; retrying",
                 {{"reason", what}, {"error", std::string(result.status().message())}});
  }
}

}  // namespace beneficiary::screening
