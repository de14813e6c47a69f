#include "beneficiary/migration/write_back/queue.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"

namespace beneficiary::write_back {

void Queue::NoteAsked(const std::string& beneficiary, std::int64_t since_us) {
  Retry(beneficiary);  // if it was parked, the process no longer waits for that call, and this frees its slot
  absl::MutexLock lock(&mu_);
  waiting_[beneficiary].waiting.since_us = since_us;
}

void Queue::NoteTaken() {
  absl::MutexLock lock(&mu_);
  ++taken_;
}

bool Queue::NoteFailed(const std::string& beneficiary, const std::string& reason, const std::string& error) {
  absl::MutexLock lock(&mu_);
  const auto found = waiting_.find(beneficiary);
  if (found == waiting_.end()) return false;
  found->second.waiting.reason = reason;
  found->second.waiting.error = error;
  return std::exchange(found->second.taken_at_failure, taken_).value_or(taken_) != taken_;
}

void Queue::AddParked(const std::string& beneficiary, const v1::Parked& parked, Done retry) {
  absl::MutexLock lock(&mu_);
  Entry& entry = waiting_[beneficiary];
  entry.waiting = {beneficiary, parked.since_us(), parked.last().reason(), parked.last().error(), true};
  entry.retry = std::move(retry);
}

std::size_t Queue::Retry(const std::string& beneficiary) {
  std::vector<Done> retries;
  {
    absl::MutexLock lock(&mu_);
    auto [at, end] =
        beneficiary.empty() ? std::pair(waiting_.begin(), waiting_.end()) : waiting_.equal_range(beneficiary);
    for (; at != end; ++at) {
      if (std::exchange(at->second.waiting.parked, false)) retries.push_back(std::move(at->second.retry));
    }
  }
  for (Done& retry : retries) retry(v1::Decision());
  return retries.size();
}

void Queue::NoteAnswered(const std::string& beneficiary) {
  absl::MutexLock lock(&mu_);
  waiting_.erase(beneficiary);
  inherited_.erase(beneficiary);
}

void Queue::AddRefused(const std::string& beneficiary, const v1::Refusal& refusal, Done done) {
  std::optional<Question> replaced;
  {
    absl::MutexLock lock(&mu_);
    Question& question = refused_[beneficiary];
    if (question.done) replaced = std::move(question);
    question = {++questions_, refusal, std::move(done)};
  }
  if (replaced) replaced->done(v1::Decision());  // nobody is waiting for it
}

void Queue::RefreshInherited() {
  if (!processes_.list_backoffs) return;
  std::map<std::string, Waiting> current;
  for (const std::string& beneficiary : processes_.list_backoffs()) {
    if (!processes_.is_here(beneficiary)) continue;
    {
      absl::MutexLock lock(&mu_);
      if (inherited_.contains(beneficiary)) current.emplace(beneficiary, inherited_.at(beneficiary));
      if (waiting_.contains(beneficiary) || current.contains(beneficiary)) continue;
    }
    if (auto loaded = processes_.load_backoff(beneficiary)) current.emplace(beneficiary, *std::move(loaded));
  }
  absl::MutexLock lock(&mu_);
  inherited_ = std::move(current);
}

std::vector<Queue::Waiting> Queue::GetWaiting() {
  RefreshInherited();
  std::vector<Waiting> all;
  std::vector<Done> moved;
  {
    absl::MutexLock lock(&mu_);
    for (const auto& [beneficiary, one] : inherited_) {
      if (!waiting_.contains(beneficiary)) all.push_back(one);
    }
    for (auto at = waiting_.begin(); at != waiting_.end();) {
      if (processes_.is_here(at->first)) {
        all.emplace_back(at->second.waiting).beneficiary = at->first;
        ++at;
        continue;
      }
      if (at->second.waiting.parked) moved.push_back(std::move(at->second.retry));
      at = waiting_.erase(at);
    }
  }
  // If its partition returns, a call that is still open would keep the change parked and unlisted.
  for (Done& retry : moved) retry(v1::Decision());
  std::sort(all.begin(), all.end(), [](const Waiting& a, const Waiting& b) { return a.since_us < b.since_us; });
  return all;
}

std::vector<Queue::Refused> Queue::GetRefused() {
  std::vector<std::pair<std::uint64_t, Refused>> listed;
  {
    absl::MutexLock lock(&mu_);
    for (const auto& [beneficiary, question] : refused_) {
      listed.push_back({question.number, {beneficiary, question.refusal}});
    }
  }
  std::vector<Refused> all;
  for (auto& [number, one] : listed) {
    if (processes_.is_refused(one.beneficiary)) {
      if (processes_.is_here(one.beneficiary)) all.push_back(std::move(one));  // otherwise its new leader lists it
    } else {
      GiveUp(one.beneficiary, number);  // BOS has taken or deleted it since
    }
  }
  std::sort(all.begin(), all.end(),
            [](const Refused& a, const Refused& b) { return a.refusal.since_us() < b.refusal.since_us(); });
  return all;
}

std::string Queue::Problem() {
  // A short wait for an echo or after a conflict is normal, and has a reason but no error.
  const std::int64_t overdue_us = daybook::Clock::System().Now().micros() - absl::ToInt64Microseconds(absl::Minutes(1));
  const auto failing = std::ranges::count_if(GetWaiting(), [&](const Waiting& one) {
    return !one.error.empty() || (!one.reason.empty() && one.since_us < overdue_us);
  });
  const std::size_t refused = GetRefused().size();
  if (failing == 0 && refused == 0) return "";
  return absl::StrCat("BOS lacks changes (", failing, " failing, ", refused, " refused). See /write-back.");
}

void Queue::GiveUp(const std::string& beneficiary, std::uint64_t number) {
  Done done;
  {
    absl::MutexLock lock(&mu_);
    const auto found = refused_.find(beneficiary);
    if (found == refused_.end() || found->second.number != number) return;
    done = std::move(found->second.done);
    refused_.erase(found);
  }
  done(v1::Decision());
}

std::optional<v1::Refusal> Queue::FindRefused(const std::string& beneficiary) {
  if (!processes_.is_refused(beneficiary)) return std::nullopt;
  absl::MutexLock lock(&mu_);
  const auto found = refused_.find(beneficiary);
  return found == refused_.end() ? std::nullopt : std::optional(found->second.refusal);
}

absl::Status Queue::Decide(const std::string& beneficiary, v1::Decision::What what, std::string_view seen) {
  if (!processes_.is_here(beneficiary)) {
    return absl::NotFoundError(absl::StrCat("Another instance writes ", beneficiary,
                                            " back. Resolve it on the instance whose /write-back page lists it."));
  }
  std::optional<Question> question;
  v1::Decision decision;
  decision.set_what(what);
  if (const std::optional<v1::Refusal> refusal = FindRefused(beneficiary)) {
    decision.set_seen(processes_.mark_of(beneficiary, *refusal));
    if (decision.seen().empty()) {
      return absl::UnavailableError(absl::StrCat(beneficiary, " cannot be read now. Try again."));
    }
    if (!seen.empty() && seen != decision.seen()) {
      return absl::AbortedError(
          absl::StrCat("The refused change of ", beneficiary,
                       " has changed since you read the list. Reload the list before you decide."));
    }
    absl::MutexLock lock(&mu_);
    if (auto found = refused_.extract(beneficiary); !found.empty()) question = std::move(found.mapped());
  }
  if (!question) {
    return absl::NotFoundError(
        absl::StrCat("There is no refused change of ", beneficiary, " to resolve. Reload the list."));
  }
  question->done(decision);
  return absl::OkStatus();
}

}  // namespace beneficiary::write_back
