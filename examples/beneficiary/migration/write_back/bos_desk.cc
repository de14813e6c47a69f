#include "beneficiary/migration/write_back/bos_desk.h"

#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/migration/merge/bos_image.h"
#include "beneficiary/migration/write_back/change.h"
#include "beneficiary/migration/write_back/refusal_reader.h"
#include "beneficiary/migration/write_back/write_back.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook/app/message_json.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/http/types.h"

namespace beneficiary::write_back {

namespace http = daybook::http;
using daybook::process::OutsideCall;
using v1::Answer;

namespace {

constexpr char kTarget[] = "/internal/daybook/changes";
// After so many tries, which take an hour, BOS is asked although its last change has not come back from there: it may
// never come.
constexpr int kTriesWithoutEcho = 130;
// After so many, which take a minute, a deletion at BOS should have come here.
constexpr int kTriesWithoutDeletion = 9;
// A person has this long to decide. Then the process asks again.
constexpr daybook::process::CallOptions kPersons = {.in_flight_max = 1'000, .time_limit = absl::Hours(24)};
// The longest pause between two tries: of a parked change, and after Retry-After.
constexpr absl::Duration kLongPause = absl::Minutes(10);
constexpr daybook::process::CallOptions kOperators = {.in_flight_max = 10'000, .time_limit = kLongPause};
constexpr char kWrongStatus[] = "WRONG_STATUS";

Answer Without(std::string_view reason, std::string error = "") {
  Answer answer;
  answer.set_reason(std::string(reason));
  answer.set_error(std::move(error));
  return answer;
}

Answer WrongStatus(const http::ClientResponse& response) {
  const int status = http::ToInt(response.status);
  Answer answer = Without(kWrongStatus, absl::StrCat("BOS responds with status ", status));
  answer.set_rejected(status == 400 || status == 413 || status == 422);  // these are about the request's content
  answer.set_retry_after_us(
      absl::ToInt64Microseconds(http::RetryAfter(response, kLongPause).value_or(absl::ZeroDuration())));
  return answer;
}

Answer With(Answer::Result result) {
  Answer answer;
  answer.set_result(result);
  return answer;
}

// Whether the change is no longer on its way.
bool IsLast(const Answer& answer) {
  return answer.result() != Answer::RESULT_UNSPECIFIED && answer.result() != Answer::RESULT_CONFLICT &&
         answer.result() != Answer::RESULT_GONE;
}

std::string ResultName(const Answer& answer) {
  if (answer.result() == Answer::RESULT_UNSPECIFIED) return answer.reason();
  return std::string(absl::StripPrefix(Answer::Result_Name(answer.result()), "RESULT_"));
}

std::optional<Queue::Waiting> LoadBackoff(daybook::app::Engine& engine, const std::string& beneficiary) {
  const auto process = engine.executor<daybook::process::ProcessAggregate<WriteBack>>().Load(beneficiary);
  v1::State state;
  if (!process.ok() || process->state.deadlines().empty() || !state.ParseFromString(process->state.state())) {
    return std::nullopt;
  }
  return Queue::Waiting{beneficiary, state.since_us(), ResultName(state.last()), state.last().error()};
}

Queue::Processes ProcessesOf(daybook::app::Engine& engine) {
  const auto is_here = [&engine](const std::string& beneficiary) {
    const auto partition = engine.partition().PartitionOf(daybook::StreamId(WriteBack::kCategory, beneficiary));
    const auto parts = engine.partition().parts();
    return partition.ok() && parts[parts.size() == 1 ? 0 : partition->value()]->term() != 0;
  };
  const auto is_refused = [&engine](const std::string& beneficiary) {
    const auto refusal = LoadRefusal(engine, beneficiary);
    return refusal.ok() && refusal->has_value();
  };
  const auto mark_of = [&engine](const std::string& beneficiary, const v1::Refusal& refusal) {
    const auto loaded = engine.executor<Beneficiary>().Load(beneficiary);
    return loaded.ok() ? MarkOf(refusal.parts(), loaded->state) : std::string();
  };
  const auto scope = [&engine] {
    Queue::Scope covered = {.led = {}, .partitions = engine.partitions().size()};
    for (std::size_t i = 0; i < covered.partitions; ++i) {
      if (engine.partitions()[i]->term() != 0) covered.led.push_back(i);
    }
    return covered;
  };
  const auto list_backoffs = [&engine] { return engine.processes().KeysWithDeadlines(WriteBack::kCategory); };
  return {is_here, is_refused, mark_of, scope, list_backoffs, std::bind_front(&LoadBackoff, std::ref(engine))};
}

}  // namespace

Answer ReadAnswer(const absl::StatusOr<http::ClientResponse>& response, std::int64_t revision) {
  if (!response.ok()) return Without(http::FailureReason(response.status()), std::string(response.status().message()));
  if (response->status != http::StatusCode::kOk) return WrongStatus(*response);
  std::vector<daybook::Violation> malformed;
  Answer answer;
  const auto body = daybook::app::ParseJson(response->body, malformed);
  if (body) daybook::app::ReadMessage(*body, "", answer, malformed);
  if (!malformed.empty() || answer.result() == Answer::RESULT_UNSPECIFIED) {
    return Without("WRONG_ANSWER", "BOS responds with status 200, but not with a valid result");
  }
  answer.clear_error();
  answer.clear_retry_after_us();
  answer.clear_rejected();
  // BOS has another write, as after a restore. The change waits for its image, and is then sent with a higher revision.
  if (answer.result() == Answer::RESULT_REPEAT && answer.revision() > revision) {
    answer.set_result(Answer::RESULT_CONFLICT);
  }
  return answer;
}

BosDesk::BosDesk(http::Client& bos, std::string instance, daybook::app::Engine& engine,
                 daybook::observe::Metrics& metrics)
    : bos_(bos), instance_(std::move(instance)), engine_(engine), metrics_(metrics), queue_(ProcessesOf(engine)) {}

void BosDesk::AddMetrics() {
  metrics_.AddCallback("write_back_waiting",
                       "Beneficiaries with changes that BOS has not confirmed, cluster-wide (capped at 10000)", {},
                       [this] {
                         for (const daybook::process::ProcessStatus& status : engine_.processes().Status()) {
                           if (status.name != WriteBack::kCategory) continue;
                           return static_cast<double>(status.inputs + status.calls + status.deadlines);
                         }
                         return 0.0;
                       });
  metrics_.AddCallback("write_back_oldest_seconds",
                       "Age of the oldest change that BOS has not confirmed, in the partitions led here", {}, [this] {
                         const std::vector<Queue::Waiting> waiting = queue_.GetWaiting();
                         if (waiting.empty()) return 0.0;
                         const std::int64_t now_us = daybook::Clock::System().Now().micros();
                         return static_cast<double>(now_us - waiting.front().since_us) / 1e6;
                       });
  metrics_.AddCallback("write_back_refused", "Beneficiaries with changes that BOS refused and that need manual review",
                       {}, [this] { return static_cast<double>(queue_.GetRefused().size()); });
}

void BosDesk::Start(daybook::process::CallOptions limits) {
  AddMetrics();
  engine_.processes().AnswerCalls<v1::Question, Answer>(
      WriteBack::kBos, limits, [this](const OutsideCall& call, const v1::Question& question, Done done) {
        queue_.NoteAsked(call.process_key, question.since_us());
        Ask(call.process_key, question,
            [this, key = call.process_key, tries = question.tries(), done = std::move(done)](auto answer) mutable {
              if (answer.ok()) Note(key, tries, *answer);
              done(std::move(answer));
            });
      });
  engine_.processes().AnswerCalls<v1::Refusal, v1::Decision>(
      WriteBack::kPerson, kPersons, [this](const OutsideCall& call, const v1::Refusal& refusal, Queue::Done done) {
        queue_.AddRefused(call.process_key, refusal, std::move(done));
      });
  engine_.processes().AnswerCalls<v1::Parked, v1::Decision>(
      WriteBack::kOperator, kOperators, [this](const OutsideCall& call, const v1::Parked& parked, Queue::Done retry) {
        daybook::Log(daybook::LogLevel::kWarning,
                     "BOS keeps rejecting a change. It is parked for 10 minutes, or until you retry it at /write-back",
                     {{"beneficiary", call.process_key}, {"error", parked.last().error()}});
        queue_.AddParked(call.process_key, parked, std::move(retry));
      });
}

void BosDesk::Ask(const std::string& beneficiary, const v1::Question& question, Done done) {
  const auto loaded = engine_.executor<Beneficiary>().Load(beneficiary);
  if (!loaded.ok()) return done(loaded.status());
  // Until BOS's last change has come back, it is not known here what the next one replaces.
  const std::int64_t seen_revision = loaded->state.bos_image().written_revision();
  const bool has_echo = seen_revision >= question.written_revision();
  if (!has_echo && question.tries() < kTriesWithoutEcho) return done(Without(WriteBack::kNotBackYet));
  std::optional<v1::Change> change = ChangeFor(loaded->state, loaded->revision, instance_, question.written_revision());
  if (!change) {
    NoteOther(InstanceOf(loaded->state));
    return done(With(Answer::RESULT_NOTHING));
  }
  if (change->legacy_id().empty()) change->set_legacy_id(question.legacy_id());
  change->set_set_aside(question.set_aside());
  change->set_follows_unanswered(question.follows_unanswered());
  Send(beneficiary, *change, std::move(done));
}

void BosDesk::NoteOther(const std::string& instance) {
  if (instance.empty() || instance == instance_) return;  // it was deleted
  absl::MutexLock lock(&mu_);
  if (!others_.insert(instance).second) return;
  daybook::Log(daybook::LogLevel::kWarning,
               "changes of beneficiaries of another BOS are not sent to it, and stay here: see --write_back_instance",
               {{"bos", instance}, {"write_back_instance", instance_}});
}

void BosDesk::Send(const std::string& beneficiary, const v1::Change& change, Done done) {
  http::ClientRequest request;
  request.method = http::Method::kPost;
  request.target = kTarget;
  request.headers = {{"Content-Type", "application/json"}};
  daybook::app::AppendJson(change, request.body);
  bos_.Send(std::move(request), [beneficiary, revision = change.revision(),
                                 done = std::move(done)](const absl::StatusOr<http::ClientResponse>& response) mutable {
    if (absl::IsCancelled(response.status())) return done(response.status());
    const Answer answer = ReadAnswer(response, revision);
    if (answer.result() == Answer::RESULT_REFUSED) {
      daybook::Log(daybook::LogLevel::kWarning, "BOS refused a change. Resolve it at /write-back",
                   {{"beneficiary", beneficiary}, {"reason", answer.reason()}});
    }
    done(answer);
  });
}

void BosDesk::Note(const std::string& beneficiary, int tries, Answer& answer) {
  const std::string what = ResultName(answer);
  metrics_
      .GetCounter("write_back_answers_total", "Write-back requests to BOS, by result",
                  {{"result", absl::AsciiStrToLower(what)}})
      .Increment();
  if (answer.result() == Answer::RESULT_APPLIED) queue_.NoteTaken();
  if (IsLast(answer)) {
    queue_.NoteAnswered(beneficiary);
  } else if (queue_.NoteFailed(beneficiary, what, answer.error()) && answer.reason() == kWrongStatus) {
    answer.set_rejected(answer.retry_after_us() == 0);
  }
  if (answer.result() == Answer::RESULT_GONE && tries == kTriesWithoutDeletion) {
    daybook::Log(daybook::LogLevel::kWarning,
                 "BOS has deleted a beneficiary that is still here, so its changes wait. If the gateway follows BOS, "
                 "the deletion was lost: see daybook prune-missing",
                 {{"beneficiary", beneficiary}});
  }
  absl::MutexLock lock(&mu_);
  if (answer.reason() == WriteBack::kNotBackYet || answer.result() == Answer::RESULT_NOTHING) return;
  if (std::exchange(error_, answer.error()) == answer.error()) return;
  if (!error_.empty()) {
    daybook::Log(daybook::LogLevel::kWarning, "write-back to BOS is failing; retrying",
                 {{"reason", what}, {"error", error_}, {"beneficiary", beneficiary}});
  } else {
    daybook::Log(daybook::LogLevel::kInfo, "write-back to BOS has recovered");
  }
}

}  // namespace beneficiary::write_back
