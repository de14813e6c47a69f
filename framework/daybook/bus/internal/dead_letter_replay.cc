#include "daybook/bus/internal/dead_letter_replay.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/numbers.h"
#include "daybook/base/clock.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/bus/internal/dead_letter_mark.h"
#include "daybook/bus/internal/kept_topic.h"
#include "daybook/bus/internal/partition_reader.h"
#include "daybook/bus/internal/sending.h"

namespace daybook::bus {
namespace {

// Headers of records that were sent back, one of each for every time, the first time first: where the record lay, and
// when it was set aside.
constexpr std::string_view kSentBackFrom = "daybook.sent_back_from";  // "commands/0@12"
constexpr std::string_view kSetAsideAt = "daybook.set_aside_at";

// By which the records of a key are ordered, however often they were sent back. The time too, since the topic may have
// been deleted and created again.
struct Age {
  Offset offset;
  Timestamp time;
};

// `otherwise`: if the record was not sent back.
Age AgeOf(const Record& record, Age otherwise) {
  const std::string_view from = cloudevents::FindHeader(record.headers, kSentBackFrom).value_or("");
  const absl::StatusOr<Timestamp> time =
      ParseTimestamp(cloudevents::FindHeader(record.headers, kSetAsideAt).value_or(""));
  std::int64_t offset = 0;
  if (!time.ok() || !absl::SimpleAtoi(ToAbsl(from.substr(from.rfind('@') + 1)), &offset)) return otherwise;
  return {Offset(offset), *time};
}

Age AgeOfLetter(const Record& letter) {
  const std::optional<RecordPlace> place = PlaceOfLetter(letter);
  return AgeOf(letter, {place ? place->offset : Offset(-1), letter.timestamp});
}

std::string_view LastSentBackFrom(const Record& record) {
  std::string_view last;
  for (const Header& header : record.headers) {
    if (header.name == kSentBackFrom) last = header.value.value_or("");
  }
  return last;
}

void Lower(std::map<TopicPartition, Offset>& starts, const RecordPlace& place) {
  const auto [start, is_first] = starts.emplace(place.partition, place.offset);
  if (!is_first) start->second = std::min(start->second, place.offset);
}

absl::Status ForEachRecord(Bus& bus, const std::map<TopicPartition, Offset>& from, absl::Duration timeout,
                           absl::FunctionRef<absl::Status(const Record&)> use) {
  const absl::Duration deadline = MonotonicNow() + timeout;
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<Consumer> consumer,
                           bus.NewConsumer({.name = "replay", .isolation = Isolation::kReadUncommitted}));
  std::vector<Start> starts;
  starts.reserve(from.size());
  for (const auto& [partition, offset] : from) starts.push_back({partition, offset, std::nullopt});
  return internal::ForEachRecordFrom(*consumer, std::move(starts), deadline - MonotonicNow(), use);
}

// What a topic has that some of its dead letters must not undo: for each of their keys, how new the newest record is
// that was not set aside.
class Newest {
 public:
  // Before the topic is read: a letter that may go back, and every letter whose record had no effect.
  void Watch(const Record& letter);
  void SetAside(const Record& letter) { set_aside_.insert(LetterIdOf(letter)); }

  // Reads what the topic has behind the first record that became such a letter.
  absl::Status Read(Bus& bus, const std::string& topic, absl::Duration deadline);

  bool Overtakes(const Record& letter) const {
    const auto newest = ages_.find(*letter.key);
    if (newest == ages_.end() || !newest->second.has_value()) return false;
    const Age age = AgeOfLetter(letter);
    return newest->second->offset > age.offset || newest->second->time > age.time;
  }

  // Whether the letter's record was sent back before.
  bool HasSentBack(const Record& letter) const {
    const std::optional<RecordPlace> place = PlaceOfLetter(letter);
    return place.has_value() && sent_back_.contains(place->ToString());
  }

  // A record of this age is on the topic from now on.
  void Add(std::string_view key, const Age& age) {
    const auto newest = ages_.find(key);
    if (newest == ages_.end()) return;
    std::optional<Age>& known = newest->second;
    known = known ? Age{std::max(known->offset, age.offset), std::max(known->time, age.time)} : age;
  }

 private:
  void Take(const Record& record);
  bool IsSameTopic(const std::string& topic) const;

  std::map<std::string, std::optional<Age>, std::less<>> ages_;  // each key is in one partition
  std::set<std::string> set_aside_;
  std::set<std::string, std::less<>> sent_back_;
  // Where the records lay that became letters, as long as they were not found there.
  std::map<RecordPlace, std::uint64_t> expected_;  // the hash of their values
  std::map<TopicPartition, Offset> starts_;
  std::map<TopicPartition, Offset> seen_;  // the first one
};

void Newest::Watch(const Record& letter) {
  if (!letter.key.has_value()) return;  // nothing is known to be later
  ages_.try_emplace(std::string(*letter.key));
  // Without a place it is on no topic, and so the whole topic is read.
  RecordPlace place = PlaceOfLetter(letter).value_or(RecordPlace{{{}, letter.partition}, Offset()});
  place.offset = AgeOfLetter(letter).offset;
  expected_[place] = Hash64(letter.value.value_or(""));
  Lower(starts_, place);
}

void Newest::Take(const Record& record) {
  const RecordPlace place{{std::string(record.topic), record.partition}, record.offset};
  seen_.try_emplace(place.partition, place.offset);
  const auto expected = expected_.find(place);
  if (expected != expected_.end() && expected->second == Hash64(record.value.value_or(""))) expected_.erase(expected);
  if (const std::string_view from = LastSentBackFrom(record); !from.empty()) sent_back_.emplace(from);
  if (!record.key.has_value() || !ages_.contains(*record.key) || set_aside_.contains(LetterIdOf(record))) return;
  Add(*record.key, AgeOf(record, {record.offset, record.timestamp}));
}

// Whether each record was found where it lay, or was deleted since with all that was before it. Otherwise this is
// another topic of the same name.
bool Newest::IsSameTopic(const std::string& topic) const {
  return std::all_of(expected_.begin(), expected_.end(), [&](const auto& one) {
    const auto first = seen_.find(one.first.partition);
    return one.first.partition.topic == topic && first != seen_.end() && one.first.offset < first->second;
  });
}

absl::Status Newest::Read(Bus& bus, const std::string& topic, absl::Duration deadline) {
  if (ages_.empty()) return absl::OkStatus();
  const auto take = [this](const Record& record) {
    Take(record);
    return absl::OkStatus();
  };
  if (std::all_of(starts_.begin(), starts_.end(), [&](const auto& one) { return one.first.topic == topic; })) {
    const absl::Status read = ForEachRecord(bus, starts_, deadline - MonotonicNow(), take);
    if (!read.ok() && !absl::IsNotFound(read)) return read;
    if (read.ok() && IsSameTopic(topic)) return absl::OkStatus();
  }
  return bus::ForEachRecord(bus, topic, deadline - MonotonicNow(), take);
}

OutgoingRecord AsItWas(const Record& letter, const std::string& topic, HeaderList& headers) {
  headers.Clear();
  for (const Header& header : letter.headers) {
    if (header.name.starts_with(kLetterHeaderPrefix)) continue;
    headers.Add(header);
  }
  if (const std::optional<RecordPlace> place = PlaceOfLetter(letter)) {
    headers.Add(kSentBackFrom, place->ToString());
    headers.Add(kSetAsideAt, FormatTimestamp(letter.timestamp));
  }
  return {.topic = topic,
          .partition = std::nullopt,
          .key = letter.key,
          .value = letter.value,
          .headers = headers.view(),
          .timestamp = std::nullopt};
}

// As it is on its topic.
OutgoingRecord AsItIs(const Record& letter, const std::string& topic) {
  return {.topic = topic,
          .partition = BusPartition(0),
          .key = letter.key,
          .value = letter.value,
          .headers = letter.headers,
          .timestamp = letter.timestamp};
}

// Sends some letters of a topic back.
class Replay {
 public:
  Replay(Bus& bus, std::string topic, absl::Duration deadline)
      : bus_(bus), topic_(std::move(topic)), deadline_(deadline) {}

  // Finds out what became of the records behind those of `letters`. `from`: where the first of these letters lie.
  absl::Status Prepare(const std::map<TopicPartition, Offset>& from, const std::map<std::string, RecordPlace>& letters);

  absl::Status Judge(const Record& letter, const std::string& id) const {
    if (!letter.key.has_value()) {
      return absl::FailedPreconditionError(
          "the record has no key, so later records for the same entity cannot be identified");
    }
    if (newest_.HasSentBack(letter))
      return absl::AlreadyExistsError(AlreadyHandled(id, LetterEnd::kSentBack).message());
    if (!newest_.Overtakes(letter)) return absl::OkStatus();
    return absl::FailedPreconditionError(
        "a later record of the same key is on the topic, and the older one could undo what it did");
  }

  absl::Status Send(internal::Sending& sending, const Record& letter) {
    if (letter.key.has_value()) newest_.Add(*letter.key, AgeOfLetter(letter));
    return sending.Send(AsItWas(letter, topic_, headers_), Left());
  }

  absl::Duration Left() const { return deadline_ - MonotonicNow(); }

 private:
  Bus& bus_;
  const std::string topic_;
  const absl::Duration deadline_;
  Newest newest_;
  HeaderList headers_;
};

absl::Status Replay::Prepare(const std::map<TopicPartition, Offset>& from,
                             const std::map<std::string, RecordPlace>& letters) {
  bool has_old_ones = false;
  DAYBOOK_RETURN_IF_ERROR(ForEachRecord(bus_, from, Left(), [&](const Record& letter) {
    newest_.SetAside(letter);
    if (!letters.contains(LetterIdOf(letter))) return absl::OkStatus();
    newest_.Watch(letter);
    has_old_ones = has_old_ones || !LastSentBackFrom(letter).empty();
    return absl::OkStatus();
  }));
  // What is newer than a record that was sent back before may have been set aside before it.
  if (has_old_ones) {
    DAYBOOK_RETURN_IF_ERROR(bus::ForEachRecord(bus_, DeadLetterTopic(topic_), Left(), [&](const Record& letter) {
      newest_.SetAside(letter);
      return absl::OkStatus();
    }));
  }
  return newest_.Read(bus_, topic_, deadline_);
}

}  // namespace

absl::StatusOr<std::map<std::string, absl::Status>> SendLettersBack(Bus& bus, const LettersToSend& letters,
                                                                    absl::Duration timeout) {
  if (letters.letters.empty()) return std::map<std::string, absl::Status>();
  const bool goes_elsewhere = !letters.sent_to.empty();
  const std::string& to = goes_elsewhere ? letters.sent_to : letters.topic;
  Replay replay(bus, letters.topic, MonotonicNow() + timeout);
  std::map<TopicPartition, Offset> from;
  for (const auto& [id, place] : letters.letters) Lower(from, place);
  const bool is_judged = !goes_elsewhere && letters.if_overtaken == IfOvertaken::kRefuse;
  if (is_judged) DAYBOOK_RETURN_IF_ERROR(replay.Prepare(from, letters.letters));
  if (goes_elsewhere) DAYBOOK_RETURN_IF_ERROR(EnsureKeptTopic(bus.admin(), to, replay.Left()));
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<internal::Sending> sending,
                           internal::Sending::Start(bus, "replay", {to}));
  std::map<std::string, absl::Status> results;
  DAYBOOK_RETURN_IF_ERROR(ForEachRecord(bus, from, replay.Left(), [&](const Record& letter) -> absl::Status {
    const std::string id = LetterIdOf(letter);
    if (!letters.letters.contains(id) || results.contains(id)) return absl::OkStatus();
    absl::Status& result = results[id] = CheckHasContent(letter);
    if (is_judged) result.Update(replay.Judge(letter, id));
    if (!result.ok()) return absl::OkStatus();
    return goes_elsewhere ? sending->Send(AsItIs(letter, to), replay.Left()) : replay.Send(*sending, letter);
  }));
  DAYBOOK_RETURN_IF_ERROR(sending->Wait(replay.Left()));
  for (const auto& [id, place] : letters.letters) {
    results.try_emplace(id, absl::NotFoundError(place.ToString() + " was deleted from its topic"));
  }
  return results;
}

}  // namespace daybook::bus
