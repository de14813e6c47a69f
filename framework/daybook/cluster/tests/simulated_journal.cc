#include "daybook/cluster/tests/simulated_journal.h"

#include <algorithm>
#include <set>
#include <span>
#include <thread>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/base/reason.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/testing/forwarding_bus.h"

namespace daybook::cluster {
namespace {

constexpr std::uint64_t kTurns = 6000;
constexpr std::size_t kNobody = ~std::size_t{0};

absl::Status Crashed() { return absl::UnavailableError("the process has crashed"); }

class SimulatedConsumer final : public bus::Consumer {
 public:
  SimulatedConsumer(SimulatedJournal& journal, std::size_t who) : journal_(journal), who_(who) {}

  absl::Status AssignTopics(std::vector<std::string>, std::span<const bus::Start>, absl::Duration) override {
    return absl::UnimplementedError("a journal has one partition here");
  }
  absl::Status Assign(std::span<const bus::Start> starts, absl::Duration) override {
    if (!journal_.Pass(who_)) return Crashed();
    const bus::Start& start = starts.front();
    partition_ = start.partition;
    next_ = static_cast<std::size_t>(start.next.value());
    if (!start.last.has_value()) return absl::OkStatus();
    const auto last = static_cast<std::size_t>(start.last->offset.value());
    last_time_ = start.last->timestamp;
    return CheckLast(last);
  }
  absl::StatusOr<bus::RecordBatch> Poll(const bus::PollOptions&) override {
    if (!journal_.Pass(who_)) return Crashed();
    if (next_ > 0 && last_time_.has_value()) {
      const absl::Status same = CheckLast(next_ - 1);
      if (!same.ok()) return same;
    }
    auto values = std::make_shared<std::vector<SimulatedJournal::Stored>>();
    std::vector<bus::Record> records;
    const std::size_t end = std::min(journal_.size(), next_ + 1 + journal_.Random(8));
    values->reserve(8);  // the records point into it
    for (; next_ < end; ++next_) {
      values->push_back(journal_.At(next_));
      bus::Record& record = records.emplace_back();
      record.topic = partition_.topic;
      record.partition = partition_.partition;
      record.offset = bus::Offset(static_cast<std::int64_t>(next_));
      record.timestamp = values->back().timestamp;
      record.value = values->back().value;
      last_time_ = record.timestamp;
    }
    return bus::RecordBatch(std::move(records), std::move(values));
  }
  absl::Status Seek(const bus::TopicPartition&, bus::Offset) override { return absl::UnimplementedError("Seek"); }
  absl::StatusOr<std::int32_t> PartitionCount(std::string_view, absl::Duration) override { return 1; }
  absl::StatusOr<bus::OffsetRange> Offsets(const bus::TopicPartition&, absl::Duration) override {
    if (!journal_.Pass(who_)) return Crashed();
    return bus::OffsetRange{bus::Offset(0), bus::Offset(static_cast<std::int64_t>(journal_.size()))};
  }
  std::vector<bus::PartitionProgress> Progress() const override { return {}; }
  bool CaughtUp() const override { return next_ == journal_.size(); }
  absl::Status health() const override { return absl::OkStatus(); }

 private:
  // Whether the record that was read last is still there.
  absl::Status CheckLast(std::size_t last) const {
    if (last < journal_.size() && journal_.At(last).timestamp == last_time_) return absl::OkStatus();
    return WithReason(absl::FailedPreconditionError("another record lies there"), "TOPIC_RECREATED");
  }

  SimulatedJournal& journal_;
  const std::size_t who_;
  bus::TopicPartition partition_;
  std::size_t next_ = 0;
  std::optional<Timestamp> last_time_;  // of the record before
};

// Answers before SendTogether returns, so that the sender never waits outside the simulation.
class SimulatedProducer final : public bus::Producer {
 public:
  SimulatedProducer(SimulatedJournal& journal, std::size_t who)
      : journal_(journal), who_(who), session_(journal.NewSession()) {}

  std::size_t SendTogether(std::span<ToSend> records, absl::Status& error) override {
    error = journal_.Pass(who_) ? absl::OkStatus() : Crashed();
    if (!error.ok()) return 0;
    std::vector<std::size_t> sent;
    for (const ToSend& one : records) sent.push_back(journal_.Send(session_, *one.record.value));
    const auto has_arrived = [&](std::size_t record) { return journal_.HasReachedBarrier(record); };
    bool is_alive = true;
    while (is_alive && !std::all_of(sent.begin(), sent.end(), has_arrived) && journal_.Random(300) != 0) {
      is_alive = journal_.Pass(who_);
    }
    for (std::size_t i = 0; i < sent.size(); ++i) {
      const std::optional<bus::Delivery> reply = is_alive ? journal_.FindReply(sent[i]) : std::nullopt;
      if (reply.has_value()) {
        records[i].done(*reply);
      } else {
        records[i].done(WithReason(absl::UnavailableError("no reply"), "DELIVERY_UNKNOWN"));
      }
    }
    return records.size();
  }
  absl::Status WaitForRoom(std::size_t, absl::Duration) override { return absl::OkStatus(); }
  absl::Status Flush(absl::Duration) override { return absl::OkStatus(); }
  std::size_t in_flight() const override { return 0; }
  absl::Status health() const override { return absl::OkStatus(); }

 private:
  SimulatedJournal& journal_;
  const std::size_t who_;
  const std::size_t session_;
};

class SimulatedBus final : public testing::ForwardingBus {
 public:
  SimulatedBus(SimulatedJournal& journal, std::size_t who, std::unique_ptr<bus::Bus> rest)
      : ForwardingBus(*rest), rest_(std::move(rest)), journal_(journal), who_(who) {}

  absl::StatusOr<std::unique_ptr<bus::Consumer>> NewConsumer(const bus::ConsumerOptions&) override {
    return std::make_unique<SimulatedConsumer>(journal_, who_);
  }
  absl::StatusOr<std::unique_ptr<bus::Producer>> NewProducer(const bus::ProducerOptions&) override {
    return std::make_unique<SimulatedProducer>(journal_, who_);
  }

 private:
  const std::unique_ptr<bus::Bus> rest_;  // what the cluster does not use
  SimulatedJournal& journal_;
  const std::size_t who_;
};

}  // namespace

SimulatedJournal::SimulatedJournal(std::uint64_t seed, std::size_t processes, Turns turns)
    : turns_(turns), random_(seed), processes_(processes) {}

std::unique_ptr<bus::Bus> SimulatedJournal::NewBus(std::size_t who) {
  return std::make_unique<SimulatedBus>(*this, who, bus::NewMemoryBus());
}

// --- Turns -----------------------------------------------------------------------------------------------------------

void SimulatedJournal::Run(const std::function<void(std::size_t)>& process) {
  std::vector<std::jthread> threads;
  std::size_t count = 0;
  {
    absl::MutexLock lock(&mu_);
    count = processes_.size();
    turn_ = kNobody;
  }
  for (std::size_t who = 0; who < count; ++who) {
    threads.emplace_back([this, who, &process] {
      {
        absl::MutexLock lock(&mu_);
        AwaitTurn(who);
      }
      process(who);
      absl::MutexLock lock(&mu_);
      processes_[who].has_ended = true;
      GiveTurn(who);
    });
  }
  absl::MutexLock lock(&mu_);
  turn_ = 0;
}

void SimulatedJournal::AwaitTurn(std::size_t who) {
  const auto is_next = [this, who] {
    mu_.AssertReaderHeld();
    return turn_ == who;
  };
  mu_.Await(absl::Condition(&is_next));
}

// One of those who do not hang. If all do, time passes.
void SimulatedJournal::GiveTurn(std::size_t who) {
  std::vector<std::size_t> ready;
  while (ready.empty()) {
    for (std::size_t i = 0; i < processes_.size(); ++i) {
      if (!processes_[i].has_ended && processes_[i].hangs_until <= now_) ready.push_back(i);
    }
    const auto has_ended = [](const Process& process) { return process.has_ended; };
    if (std::all_of(processes_.begin(), processes_.end(), has_ended)) {
      turn_ = kNobody;
      return;
    }
    if (ready.empty()) ++now_;
  }
  const bool stays = std::find(ready.begin(), ready.end(), who) != ready.end() && Dice(3) != 0;
  turn_ = stays ? who : ready[Dice(ready.size())];
}

// Time passes with the calls, and while somebody waits.
bool SimulatedJournal::PassWithoutTurns(std::size_t who) {
  const Process& process = processes_[who];
  if (!is_calm_ && Dice(1000) == 0) processes_[who].hangs_until = now_ + Dice(300);
  if (!is_calm_ && Dice(400) == 0) ++leadership_;
  do {
    ++now_;
    MoveRecords();
    mu_.AwaitWithTimeout(absl::Condition(&process.has_crashed), absl::Microseconds(300));
  } while (!process.has_crashed && (process.hangs || (!is_calm_ && process.hangs_until > now_)));
  return !process.has_crashed;
}

bool SimulatedJournal::Pass(std::size_t who) {
  absl::MutexLock lock(&mu_);
  if (turns_ == Turns::kNone) return PassWithoutTurns(who);
  if (is_calm_) return true;
  Process& process = processes_[who];
  if (process.has_crashed) return false;
  ++now_;
  if (Dice(150) == 0) process.hangs_until = now_ + Dice(400);
  if (Dice(400) == 0) ++leadership_;
  MoveRecords();
  GiveTurn(who);
  AwaitTurn(who);
  if (Dice(250) == 0 || now_ > kTurns) process.has_crashed = true;
  return !process.has_crashed;
}

bool SimulatedJournal::has_crashed(std::size_t who) const {
  absl::MutexLock lock(&mu_);
  return processes_[who].has_crashed;
}

void SimulatedJournal::Crash(std::size_t who) {
  absl::MutexLock lock(&mu_);
  processes_[who].has_crashed = true;
}

void SimulatedJournal::Restart(std::size_t who) {
  absl::MutexLock lock(&mu_);
  processes_[who].has_crashed = false;
  processes_[who].hangs = false;
}

void SimulatedJournal::Hang(std::size_t who) {
  absl::MutexLock lock(&mu_);
  processes_[who].hangs = true;
}

void SimulatedJournal::Wake(std::size_t who) {
  absl::MutexLock lock(&mu_);
  processes_[who].hangs = false;
}

bool SimulatedJournal::is_over() const {
  absl::MutexLock lock(&mu_);
  return now_ > kTurns;
}

std::size_t SimulatedJournal::Random(std::size_t limit) {
  absl::MutexLock lock(&mu_);
  return Dice(limit);
}

// --- Records ---------------------------------------------------------------------------------------------------------

std::size_t SimulatedJournal::NewSession() {
  absl::MutexLock lock(&mu_);
  return sessions_++;
}

std::size_t SimulatedJournal::Send(std::size_t session, std::string_view value) {
  absl::MutexLock lock(&mu_);
  const std::uint64_t delay = is_calm_ || Dice(12) != 0 ? 0 : Dice(400);
  const std::size_t record = sent_.size();
  sent_.push_back({.session = session, .value = std::string(value), .not_before = now_ + delay});
  if (!is_calm_ || Arrive(sent_.back())) under_way_.push_back(record);
  return record;
}

bool SimulatedJournal::Arrive(Sent& sent) {
  sent.offsets.push_back(log_.size());
  log_.push_back({sent.value, Timestamp::FromMillis(static_cast<std::int64_t>(now_))});
  if (is_calm_ || Dice(40) != 0) return false;
  sent.not_before = now_ + Dice(100);
  return true;
}

void SimulatedJournal::MoveRecords() {
  std::set<std::size_t> held;  // sessions whose next record has to come first
  std::vector<std::size_t> left;
  for (const std::size_t record : under_way_) {
    Sent& sent = sent_[record];
    const bool can_go = held.count(sent.session) == 0 && sent.not_before <= now_ && Dice(3) != 0;
    if (can_go && !Arrive(sent)) continue;
    left.push_back(record);
    if (!can_go && Dice(8) != 0) held.insert(sent.session);
  }
  under_way_ = std::move(left);
}

bool SimulatedJournal::HasReachedBarrier(std::size_t record) const {
  absl::MutexLock lock(&mu_);
  return !sent_[record].offsets.empty();
}

std::optional<bus::Delivery> SimulatedJournal::FindReply(std::size_t record) {
  absl::MutexLock lock(&mu_);
  const Sent& sent = sent_[record];
  if (sent.offsets.empty() || (!is_calm_ && Dice(100) == 0)) return std::nullopt;
  if (!is_calm_ && Dice(60) == 0) return bus::Delivery{.offset = bus::Offset(-1)};
  const std::size_t offset = sent.offsets[Dice(sent.offsets.size())];
  return bus::Delivery{.offset = bus::Offset(static_cast<std::int64_t>(offset)),
                       .timestamp = log_[offset].timestamp,
                       .leadership = bus::Leadership(leadership_)};
}

std::size_t SimulatedJournal::size() const {
  absl::MutexLock lock(&mu_);
  return log_.size();
}

SimulatedJournal::Stored SimulatedJournal::At(std::size_t offset) const {
  absl::MutexLock lock(&mu_);
  return log_[offset];
}

void SimulatedJournal::Lose(std::size_t records) {
  absl::MutexLock lock(&mu_);
  log_.resize(log_.size() - records);
  ++leadership_;
  now_ += 1000;  // what comes next has another time-stamp
}

void SimulatedJournal::CalmDown() {
  absl::MutexLock lock(&mu_);
  is_calm_ = true;
  for (const std::size_t record : under_way_) Arrive(sent_[record]);
  under_way_.clear();
}

}  // namespace daybook::cluster
