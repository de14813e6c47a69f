#include "daybook/process/internal/runner/work_queue.h"

#include <algorithm>

#include "absl/status/statusor.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/process/internal/saga/saga_machine.h"

namespace daybook::process::internal {

namespace {

constexpr std::size_t kTimeoutsMax = 200'000;

Position In(PartitionId partition, const LogPlaces& places) {
  const auto found =
      std::find_if(places.begin(), places.end(), [&](const LogPlace& one) { return one.partition == partition; });
  return found == places.end() ? Position() : found->position;
}

Timestamp RecordedAt(std::string_view value) {
  v1::TodoInput todo;
  todo.ParseFromArray(value.data(), static_cast<int>(value.size()));
  return codec::DecodeEnvelope(todo.input().envelope()).value_or(EventMetadata()).recorded_at;
}

std::optional<KeyedInputs> KeyedInputsOf(const StepCode& code) {
  if (code.new_slots == nullptr) return std::nullopt;
  const auto slots = code.new_slots();
  const auto* const keyed = slots.empty() ? nullptr : dynamic_cast<const KeyedSlot*>(slots.front().get());
  return keyed == nullptr ? std::nullopt : std::optional(keyed->inputs());
}

}  // namespace

WorkQueue::WorkQueue(std::string category, projection::ReadModel list, std::shared_ptr<ListNews> news,
                     OwnProcesses& own, const Clock& clock, const StepCode& code)
    : category_(std::move(category)),
      list_(std::move(list)),
      news_(std::move(news)),
      own_(own),
      order_(code.has_local_inputs ? Order::kPerPartition : Order::kCausal),
      keyed_(KeyedInputsOf(code)),
      timers_(clock),
      needed_(own.logs(), own.missing()) {
  news_->SetOrdered(order_ == Order::kCausal);
}

bool WorkQueue::Update() {
  ListNews::News news = news_->Take();
  stored_ = std::move(news.stored);
  for (const LogPlace& place : news.missed) RaiseTo(place, shown_);
  if (own_version_ && !news.missed.empty()) Begin(shown_);
  for (ListNews::Batch& batch : news.batches) Add(std::move(batch));
  FollowMissing();
  news_->SetWaiting(own_.has_any() && IsWaitingForList());
  if (!own_.has_any() || !IsPast(stored_, own_.ends()) || !HasOwnRows()) return false;
  if (own_version_ != own_.version()) {
    own_version_ = own_.version();
    Begin(shown_);
  }
  if (unread_ && IsPast(stored_, *unread_)) FindCallees();
  if (inputs_.size() > 1) FindWhatCanBeGiven();
  return true;
}

void WorkQueue::FollowMissing() {
  const bool has_returned = !std::ranges::includes(own_.missing().partitions(), missing_);
  missing_ = own_.missing().partitions();
  if (!has_returned) return;
  given_.clear();
  needed_.Forget();
  if (has_held_back_) Begin(shown_);
}

bool WorkQueue::HoldsBack(std::string_view process_key) {
  if (missing_.empty() || order_ == Order::kPerPartition) return false;
  if (keyed_ && keyed_->has_revision) process_key = process_key.substr(0, process_key.rfind('/'));
  const auto is_present = [&](std::string_view category) {
    const absl::StatusOr<PartitionId> source = own_.partition().PartitionOf(StreamId(category, process_key));
    return source.ok() && !missing_.contains(*source);
  };
  if (keyed_ && std::ranges::all_of(keyed_->categories, is_present)) return false;
  has_held_back_ = true;
  return true;
}

bool WorkQueue::HasOwnRows() const {
  for (std::size_t log = 0; log < own_.logs().size(); ++log) {
    if (own_.HasLog(log) && !news_->scopes()->HasLocalRows(own_.logs()[log]->options().partition)) return false;
  }
  return true;
}

LogPlaces WorkQueue::StoredInFull() const {
  LogPlaces places;
  for (const LogPlace& place : stored_) {
    if (news_->scopes()->HasLocalRows(place.partition)) places.push_back(place);
  }
  return places;
}

void WorkQueue::Begin(const LogPlaces& told) {
  ++begun_;
  has_held_back_ = false;
  inputs_.clear();
  commands_.clear();
  calls_.clear();
  cancelled_.clear();
  timeouts_.clear();
  has_dropped_timeouts_ = false;
  unread_ = told;
  deadlines_.emplace(told);
  for (std::size_t log = 0; log < own_.logs().size(); ++log) {
    const PartitionId partition = own_.logs()[log]->options().partition;
    const Position from = In(partition, told);
    inputs_.push_back({partition,
                       ListFront(InputFrom({partition, Position()}), InputFrom({partition.Next(), Position()}), from),
                       std::nullopt});
    if (!own_.HasLog(log)) continue;  // another instance works for the processes there
    commands_.emplace_back(partition, ListFront(CommandsOf(partition), CommandsOf(partition.Next()), from));
  }
}

void WorkQueue::Add(ListNews::Batch batch) {
  RaiseTo(batch.shown, shown_);
  if (!own_version_) {  // all of it will be read, but reading starts no timers
    for (const TodoRow& row : batch.added) {
      if (own_.has_any() && row.key.starts_with(kDeadlines)) timers_.Add(row);
    }
    for (const std::string& key : batch.removed) timers_.Remove(key);
    return;
  }
  const auto is_its = [&](const auto& front) { return front.first == batch.shown.partition; };
  const auto inputs = std::find_if(inputs_.begin(), inputs_.end(),
                                   [&](const Inputs& one) { return one.partition == batch.shown.partition; });
  const auto commands = std::find_if(commands_.begin(), commands_.end(), is_its);
  for (TodoRow& row : batch.added) {
    if (row.key.starts_with(kInputs)) {
      inputs->rows.Add(std::move(row), batch.shown.position);
    } else if (commands == commands_.end()) {
      continue;  // of another instance's processes
    } else if (row.key.starts_with(kCommands)) {
      commands->second.Add(std::move(row), batch.shown.position);
    } else if (row.key.starts_with(kCalls)) {
      AddCall(std::move(row), batch.shown);
    } else {
      deadlines_->Add(row);
      timers_.Add(row);
    }
  }
  for (const std::string& key : batch.removed) Remove(key);
}

void WorkQueue::AddCall(TodoRow row, const LogPlace& shown) {
  const std::string_view to = ReadCallee(row.key);
  const auto known = calls_.find(to);
  if (known == calls_.end()) {
    CallsOf(to);  // which finds this row in the read model
    return;
  }
  const auto front = std::find_if(known->second.begin(), known->second.end(),
                                  [&](const auto& one) { return one.first == shown.partition; });
  if (front != known->second.end()) front->second.Add(std::move(row), shown.position);
}

void WorkQueue::Remove(const std::string& key) {
  if (key.starts_with(kDeadlines)) {
    timers_.Remove(key);
    return deadlines_->Remove(key);
  }
  cancelled_.push_back(key);
  const auto known = calls_.find(ReadCallee(key));
  if (known == calls_.end()) return;
  for (auto& [partition, calls] : known->second) calls.Remove(key);
}

WorkQueue::ByPartition& WorkQueue::CallsOf(std::string_view to) {
  const auto [calls, is_new] = calls_.try_emplace(std::string(to));
  if (!is_new) return calls->second;
  for (const auto& [partition, commands] : commands_) {
    calls->second.emplace_back(partition,
                               ListFront(CallsTo(to, partition), CallsTo(to, partition.Next()), In(partition, shown_)));
  }
  return calls->second;
}

bool WorkQueue::IsWaitingForList() const {
  if (!IsPast(stored_, own_.ends()) || (unread_ && !IsPast(stored_, *unread_))) return true;
  if (deadlines_ && deadlines_->IsWaiting(stored_)) return true;
  const auto is_waiting = [this](const auto& front) { return front.second.IsWaiting(In(front.first, stored_)); };
  return std::any_of(commands_.begin(), commands_.end(), is_waiting) ||
         std::any_of(inputs_.begin(), inputs_.end(),
                     [this](const Inputs& one) { return one.rows.IsWaiting(In(one.partition, stored_)); }) ||
         std::any_of(calls_.begin(), calls_.end(), [&](const auto& calls) {
           return std::any_of(calls.second.begin(), calls.second.end(), is_waiting);
         });
}

void WorkQueue::FindCallees() {
  std::string begin(kCalls);
  while (true) {
    const auto rows = list_.Scan(begin, kCallsEnd);
    const absl::StatusOr<bool> more = rows->Next();
    if (!more.ok()) {
      return Log(LogLevel::kError, "a to-do list cannot be read; retrying",
                 {{"process", category_}, {"error", more.status().ToString()}});
    }
    if (!*more) break;
    const std::string_view to = ReadCallee(rows->key());
    CallsOf(to);
    begin = CallsTo(to);
    begin.back() = '\1';  // behind all of them
  }
  unread_.reset();
}

std::optional<TodoRow> WorkQueue::Next(ByPartition& fronts) {
  ++turn_;
  for (std::size_t i = 0; i < fronts.size(); ++i) {
    auto& [partition, rows] = fronts[(turn_ + i) % fronts.size()];
    rows.Refill(list_, In(partition, stored_));
    if (rows.first() != nullptr) return rows.Take();
  }
  return std::nullopt;
}

std::optional<TodoRow> WorkQueue::NextCommand() { return Next(commands_); }

std::vector<std::string> WorkQueue::Callees() const {
  std::vector<std::string> all;
  for (const auto& [to, calls] : calls_) all.push_back(to);
  return all;
}

std::optional<TodoRow> WorkQueue::NextCall(const std::string& to) { return Next(CallsOf(to)); }

bool WorkQueue::HasCall(const std::string& to) {
  ByPartition& fronts = CallsOf(to);
  return std::any_of(fronts.begin(), fronts.end(), [&](auto& front) {
    front.second.Refill(list_, In(front.first, stored_));
    return front.second.first() != nullptr;
  });
}

absl::StatusOr<WorkQueue::Reading> WorkQueue::Read(TodoRow& row) const {
  DAYBOOK_ASSIGN_OR_RETURN(std::optional<std::string> value, list_.Get(row.key));
  const LogPlace place = ReadPlace(row.key);
  if (!value) return In(place.partition, stored_) < place.position ? Reading::kNotYet : Reading::kGone;
  row.value = *std::move(value);
  return Reading::kFound;
}

std::optional<TodoRow> WorkQueue::NextDeadline(Timestamp now) {
  if (timeouts_.empty() && std::exchange(has_dropped_timeouts_, false)) deadlines_.emplace(shown_);
  deadlines_->Refill(list_, now, shown_, stored_);
  while (true) {
    std::optional<TodoRow> due = deadlines_->TakeDue(now);
    if (!due) due = timers_.TakeElapsed().transform([](std::string key) { return TodoRow{std::move(key), ""}; });
    if (!due) break;
    const std::string process_key = ReadDeadlineKey(due->key).process_key;
    if (!own_.Has(category_, process_key)) continue;
    if (!due->key.ends_with(kSagaTimeout) && !FollowsEvents(due->value)) return due;
    if (HoldsBack(process_key)) continue;
    if (timeouts_.size() < kTimeoutsMax) {
      timeouts_.emplace_back(*std::move(due), EndsOf(own_.logs()));
    } else {
      has_dropped_timeouts_ = true;
    }
  }
  while (!timeouts_.empty() && HoldsBack(ReadDeadlineKey(timeouts_.front().first.key).process_key))
    timeouts_.pop_front();
  if (timeouts_.empty() || !HasGivenInputsUpTo(timeouts_.front().second)) return std::nullopt;
  TodoRow row = std::move(timeouts_.front().first);
  timeouts_.pop_front();
  return row;
}

bool WorkQueue::HasGivenInputsUpTo(const LogPlaces& ends) const {
  return std::all_of(inputs_.begin(), inputs_.end(), [&](const Inputs& inputs) {
    if (missing_.contains(inputs.partition)) return true;
    const Position end = In(inputs.partition, ends);
    if (const TodoRow* const row = inputs.rows.first()) return ReadPlace(row->key).position > end;
    return std::max(In(inputs.partition, shown_), In(inputs.partition, stored_)) >= end && inputs.rows.HasAllUpTo(end);
  });
}

std::optional<TodoRow> WorkQueue::NextInput() {
  if (!missing_.empty() && order_ == Order::kCausal && !keyed_) return std::nullopt;  // all instances wait
  while (Inputs* const inputs = FirstInput()) {
    TodoRow row = inputs->rows.Take();
    inputs->first_at.reset();
    const std::string_view key = ReadProcessKey(row.value);
    if (own_.Has(category_, key) && !HoldsBack(key)) return row;
  }
  return std::nullopt;
}

WorkQueue::Inputs* WorkQueue::FirstInput() {
  Inputs* first = nullptr;
  for (Inputs& inputs : inputs_) {
    if (missing_.contains(inputs.partition)) continue;
    inputs.rows.Refill(list_, In(inputs.partition, stored_));
    const TodoRow* const row = inputs.rows.first();
    if (inputs_.size() == 1) return row == nullptr ? nullptr : &inputs;
    if (row == nullptr && !inputs.rows.HasAllUpTo(In(inputs.partition, causes_)))
      return nullptr;  // it may be the first
    if (row == nullptr || (order_ == Order::kPerPartition && !CanBeGiven(inputs))) continue;
    if (!inputs.first_at) inputs.first_at = RecordedAt(row->value);
    if (first == nullptr || *inputs.first_at < *first->first_at) first = &inputs;
  }
  // The logs lag by different amounts, so an event beyond `given_` can be the cause of one within it.
  return first != nullptr && CanBeGiven(*first) ? first : nullptr;
}

bool WorkQueue::CanBeGiven(const Inputs& inputs) const {
  return ReadPlace(inputs.rows.first()->key).position <= In(inputs.partition, given_);
}

bool WorkQueue::HasMoreInputs() {
  return std::any_of(inputs_.begin(), inputs_.end(), [&](const Inputs& inputs) {
    return !missing_.contains(inputs.partition) && inputs.rows.MayHaveBehind(In(inputs.partition, given_));
  });
}

void WorkQueue::FindWhatCanBeGiven() {
  if (order_ == Order::kPerPartition) {
    given_ = causes_ = shown_;
    return;
  }
  while (true) {
    if (!needed_.has_begun()) {
      // What an event follows from was committed before it. So this instance has it once it has all that is committed
      // after it has seen the event.
      next_ = EndsOf(own_.logs());
      if (IsPast(given_, next_) || !HasMoreInputs()) return;
      needed_.Begin();
    }
    const LogPlaces* const needed = needed_.Ends();
    if (needed == nullptr || !IsPast(shown_, own_.missing().RemoveFrom(*needed))) return;
    for (const LogPlace& place : next_) RaiseTo(place, given_);
    causes_ = *needed;
    needed_.Forget();
  }
}

}  // namespace daybook::process::internal
