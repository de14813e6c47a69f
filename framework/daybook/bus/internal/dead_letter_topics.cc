#include "daybook/bus/internal/dead_letter_topics.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <thread>
#include <tuple>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/bus/internal/dead_letter_mark.h"
#include "daybook/bus/internal/dead_letter_replay.h"
#include "daybook/bus/internal/partition_reader.h"

namespace daybook::bus {
namespace {

constexpr absl::Duration kAssignTimeout = absl::Seconds(10);
constexpr absl::Duration kPoll = absl::Milliseconds(200);
constexpr absl::Duration kFetchWait = absl::Milliseconds(500);  // letters are rare, and nobody waits for them
constexpr absl::Duration kOneRecord = absl::Seconds(30);  // to read or write it: brokers that take longer are away
constexpr std::size_t kReadAhead = 4 * 1024 * 1024;
constexpr std::size_t kEndsMax = 10'000;

struct ListedLetter {
  DeadLetterEntry entry;
  std::string topic;  // whose dead letter it is
  RecordPlace place;  // of the letter itself
};

DeadLetterEntry EntryOf(const Record& letter) {
  const std::optional<RecordPlace> record = PlaceOfLetter(letter);
  const std::string_view time =
      cloudevents::FindHeader(letter.headers, "daybook.dead_letter.time").value_or("");  // the gateway's
  return {.id = LetterIdOf(letter),
          .kept_in = std::string(letter.topic),
          .record = record.has_value() ? record->ToString() : "",
          .set_aside_at = ParseTimestamp(time).value_or(letter.timestamp),
          .error = ReplaceInvalidUtf8(FindLetterHeader(letter, "exception.class.name")),
          .message = ReplaceInvalidUtf8(FindLetterHeader(letter, "exception.message"))};
}

// The one record at a place.
absl::StatusOr<DeadLetterContent> ReadAt(Bus& bus, const RecordPlace& place, absl::Duration timeout) {
  const absl::Duration deadline = MonotonicNow() + std::min(timeout, kOneRecord);
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<Consumer> consumer,
                           bus.NewConsumer({.name = "dead-letter", .isolation = Isolation::kReadUncommitted}));
  const Start start{.partition = place.partition, .next = place.offset, .last = std::nullopt};
  DAYBOOK_ASSIGN_OR_RETURN(auto reader,
                           internal::PartitionReader::Open(*consumer, {{start, place.offset.Next()}}, deadline));
  DAYBOOK_ASSIGN_OR_RETURN(const Record* const record, reader.Peek());
  if (record == nullptr) return absl::NotFoundError(place.ToString() + " was deleted from its topic");
  DeadLetterContent content;
  if (record->key.has_value()) content.key = std::string(*record->key);
  if (record->value.has_value()) content.value = std::string(*record->value);
  for (const Header& header : record->headers) content.headers.Add(header);
  return content;
}

// What was done about the last letters. A letter can be read after that, and a record can have two.
class LastEnds {
 public:
  void Add(const std::string& id, LetterEnd end) {
    if (!ends_.insert_or_assign(id, end).second) return;
    order_.push_back(id);
    if (order_.size() <= kEndsMax) return;
    ends_.erase(order_.front());
    order_.pop_front();
  }
  std::optional<LetterEnd> Find(std::string_view id) const {
    const auto end = ends_.find(id);
    return end == ends_.end() ? std::nullopt : std::optional(end->second);
  }

 private:
  std::map<std::string, LetterEnd, std::less<>> ends_;
  std::deque<std::string> order_;
};

// A consumer that continues where it was if it is given a topic again.
class Reader {
 public:
  explicit Reader(std::unique_ptr<Consumer> consumer) : consumer_(std::move(consumer)) {}

  absl::Status Assign(const std::vector<std::string>& topics) {
    for (const PartitionProgress& at : consumer_->Progress()) next_[at.partition] = at.next;
    std::vector<Start> starts;
    for (const auto& [partition, next] : next_) {
      if (std::find(topics.begin(), topics.end(), partition.topic) == topics.end()) continue;
      starts.push_back({partition, next, std::nullopt});
    }
    return consumer_->AssignTopics(topics, starts, kAssignTimeout);
  }
  // Likewise, but from the first record on.
  absl::Status AssignFromBegin(const std::vector<std::string>& topics) {
    for (const PartitionProgress& at : consumer_->Progress()) next_[at.partition] = at.next;
    return consumer_->AssignTopics(topics, {}, kAssignTimeout);
  }
  Consumer& consumer() { return *consumer_; }

 private:
  const std::unique_ptr<Consumer> consumer_;
  std::map<TopicPartition, Offset> next_;
};

}  // namespace

struct DeadLetterTopics::Impl {
  Impl(DeadLetterTopicsOptions given, Bus& bus) : options(std::move(given)), bus(bus) {}

  // The thread.
  void Run();
  absl::Status Follow();
  template <class Done>
  absl::Status ReadUntil(Consumer& consumer, const Done& done) ABSL_LOCKS_EXCLUDED(mu);
  void Take(const Record& record) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  void Admit() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  void End(const std::string& id, LetterEnd end) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);

  // Callers' threads. Decides about letters of one topic, and says how it went with each.
  using Results = std::map<std::string, absl::Status>;
  using Decide =
      absl::FunctionRef<absl::StatusOr<Results>(const std::string& topic, const std::map<std::string, RecordPlace>&)>;
  absl::StatusOr<ListedLetter> Find(std::string_view id) const ABSL_LOCKS_EXCLUDED(mu);
  std::vector<absl::Status> DecideAll(const std::vector<std::string>& ids, LetterEnd end, Decide decide)
      ABSL_LOCKS_EXCLUDED(mu);
  void Mark(const std::string& topic, LetterEnd end, Results& results) ABSL_LOCKS_EXCLUDED(mu);

  // Constant after construction.
  const DeadLetterTopicsOptions options;
  Bus& bus;
  std::map<std::string, std::string, std::less<>> letter_topics;  // by name: whose letters they have

  absl::Mutex deciding;  // held while letters are sent back or discarded, so that it is done once

  mutable absl::Mutex mu;
  bool stopping ABSL_GUARDED_BY(mu) = false;
  absl::Status reading ABSL_GUARDED_BY(mu) = absl::UnavailableError("the dead letters are being read; try again");
  std::map<std::string, ListedLetter, std::less<>> letters ABSL_GUARDED_BY(mu);    // those that wait, by id
  std::map<std::string, ListedLetter, std::less<>> unchecked ABSL_GUARDED_BY(mu);  // those that may wait
  std::map<std::string, std::uint64_t> counts ABSL_GUARDED_BY(mu);                 // of `letters`, by their topic
  LastEnds ended ABSL_GUARDED_BY(mu);
  bool has_more ABSL_GUARDED_BY(mu) = false;

  std::jthread thread;  // last: it uses all of the above
};

// ---- The thread ----

void DeadLetterTopics::Impl::Run() {
  absl::Status said;
  while (true) {
    const absl::Status failed = Follow();
    absl::MutexLock lock(&mu);
    if (stopping) return;
    reading = Annotate(failed, "dead letters cannot be read");
    if (failed.code() != said.code()) {
      Log(LogLevel::kWarning, "dead letters cannot be listed now; retrying", {{"error", failed.ToString()}});
    }
    said = failed;
    mu.AwaitWithTimeout(absl::Condition(&stopping), options.retry_delay);
  }
}

// Until `done`, which is asked under the lock. kCancelled: this object is stopping.
template <class Done>
absl::Status DeadLetterTopics::Impl::ReadUntil(Consumer& consumer, const Done& done) {
  while (true) {
    PollOptions poll;
    poll.timeout = kPoll;
    {
      absl::MutexLock lock(&mu);
      if (stopping) return absl::CancelledError("stopping");
      if (done()) return absl::OkStatus();
      const std::size_t known = letters.size() + unchecked.size();
      poll.records_max = std::min(poll.records_max, std::max(options.entries_max, known + 1) - known);
    }
    DAYBOOK_ASSIGN_OR_RETURN(const RecordBatch batch, consumer.Poll(poll));
    absl::MutexLock lock(&mu);
    for (const Record& record : batch.records()) Take(record);
  }
}

// Reads until it fails, or must end. Only letters that wait are kept, and no more than entries_max: it reads
// letters as long as there is room, then from its begin what was done about letters, and continues with the letters
// when there is room again.
absl::Status DeadLetterTopics::Impl::Follow() {
  std::vector<std::string> with_letters;
  std::vector<std::string> with_ends;
  for (const auto& [letter_topic, topic] : letter_topics) {
    with_letters.push_back(letter_topic);
    with_ends.push_back(HandledTopic(topic));
  }
  for (const auto& [topic, sent_to] : options.sent_to) {
    if (std::find(with_ends.begin(), with_ends.end(), sent_to) == with_ends.end()) with_ends.push_back(sent_to);
  }
  std::vector<std::string> all = with_letters;
  all.insert(all.end(), with_ends.begin(), with_ends.end());
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<Consumer> made, bus.NewConsumer({.name = options.name + "-dead-letters",
                                                                            .isolation = Isolation::kReadUncommitted,
                                                                            .fetch_wait_max = kFetchWait,
                                                                            .queue_bytes_max = kReadAhead}));
  Reader reader(std::move(made));
  Consumer& consumer = reader.consumer();
  const auto is_full = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu) {
    Admit();
    return letters.size() >= options.entries_max;
  };
  const auto has_room = [this]()
                            ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu) { return letters.size() <= options.entries_max / 2; };
  const auto has_candidates = [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu) {
    return consumer.CaughtUp() || letters.size() + unchecked.size() >= options.entries_max;
  };
  {
    absl::MutexLock lock(&mu);
    letters.clear();
    unchecked.clear();
    counts.clear();
  }
  while (true) {
    DAYBOOK_RETURN_IF_ERROR(reader.Assign(with_letters));
    DAYBOOK_RETURN_IF_ERROR(ReadUntil(consumer, has_candidates));
    const bool has_all = consumer.CaughtUp();
    DAYBOOK_RETURN_IF_ERROR(reader.AssignFromBegin(with_ends));
    DAYBOOK_RETURN_IF_ERROR(ReadUntil(consumer, [&] { return consumer.CaughtUp(); }));
    {
      absl::MutexLock lock(&mu);
      Admit();
      has_more = !has_all;
      reading = absl::OkStatus();
    }
    DAYBOOK_RETURN_IF_ERROR(reader.Assign(has_all ? all : with_ends));
    DAYBOOK_RETURN_IF_ERROR(has_all ? ReadUntil(consumer, is_full) : ReadUntil(consumer, has_room));
  }
}

void DeadLetterTopics::Impl::Take(const Record& record) {
  const auto letter_topic = letter_topics.find(record.topic);
  if (letter_topic != letter_topics.end()) {
    if (!FindLetterHeader(record, "connector.name").starts_with(options.component_prefix)) return;
    DeadLetterEntry entry = EntryOf(record);
    if (ended.Find(entry.id) || letters.contains(entry.id)) return;
    std::string id = entry.id;
    unchecked.try_emplace(std::move(id), ListedLetter{std::move(entry),
                                                      letter_topic->second,
                                                      {{std::string(record.topic), record.partition}, record.offset}});
  } else if (const std::optional<LetterMark> mark = ReadLetterMark(record)) {
    End(mark->letter, mark->end);
  } else {
    End(LetterIdOf(record), LetterEnd::kSentBack);
  }
}

// Letters of which is known now that nothing was done about them.
void DeadLetterTopics::Impl::Admit() {
  for (const auto& [id, letter] : unchecked) ++counts[letter.entry.kept_in];
  letters.merge(unchecked);
  unchecked.clear();
}

void DeadLetterTopics::Impl::End(const std::string& id, LetterEnd end) {
  ended.Add(id, end);
  unchecked.erase(id);
  const auto letter = letters.find(id);
  if (letter == letters.end()) return;
  --counts[letter->second.entry.kept_in];
  letters.erase(letter);
}

// ---- Callers' threads ----

absl::StatusOr<ListedLetter> DeadLetterTopics::Impl::Find(std::string_view id) const {
  absl::MutexLock lock(&mu);
  DAYBOOK_RETURN_IF_ERROR(reading);  // a letter can be known before what was done about it
  const auto letter = letters.find(id);
  if (letter != letters.end()) return letter->second;
  if (const std::optional<LetterEnd> end = ended.Find(id)) return AlreadyHandled(id, *end);
  return NoSuchLetter(id);
}

std::vector<absl::Status> DeadLetterTopics::Impl::DecideAll(const std::vector<std::string>& ids, LetterEnd end,
                                                            Decide decide) {
  absl::MutexLock lock(&deciding);
  Results results;
  std::map<std::string, std::map<std::string, RecordPlace>> by_topic;
  for (const std::string& id : ids) {
    const absl::StatusOr<ListedLetter> letter = Find(id);
    results[id] = letter.status();
    if (letter.ok()) by_topic[letter->topic][id] = letter->place;
  }
  for (const auto& [topic, of_topic] : by_topic) {
    absl::StatusOr<Results> decided = decide(topic, of_topic);
    if (decided.ok()) {
      Mark(topic, end, *decided);
      for (auto& [id, result] : *decided) results[id] = std::move(result);
    } else {
      for (const auto& [id, place] : of_topic) results[id] = decided.status();
    }
  }
  std::vector<absl::Status> in_order;
  in_order.reserve(ids.size());
  for (const std::string& id : ids) in_order.push_back(results[id]);
  return in_order;
}

// Notes what was done about these, so that they are off the list for good.
void DeadLetterTopics::Impl::Mark(const std::string& topic, LetterEnd end, Results& results) {
  std::vector<LetterMark> marks;
  for (const auto& [id, result] : results) {
    if (result.ok() || absl::IsAlreadyExists(result)) marks.push_back({id, end});
  }
  const absl::Status noted = WriteLetterMarks(bus, topic, marks, std::min(options.timeout, kOneRecord));
  for (const LetterMark& mark : marks) {
    absl::Status& result = results[mark.letter];
    if (absl::IsAlreadyExists(result)) result = AlreadyHandled(mark.letter, end);
    if (result.ok() && end == LetterEnd::kSentBack) {
      result = Annotate(noted, "the record was resent, but the dead letter stays on the list: discard it later");
    } else if (result.ok()) {
      result = noted;
    }
  }
  if (!noted.ok()) return;
  absl::MutexLock lock(&mu);
  for (const LetterMark& mark : marks) End(mark.letter, mark.end);
}

DeadLetterTopics::DeadLetterTopics(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

DeadLetterTopics::~DeadLetterTopics() {
  absl::MutexLock lock(&impl_->mu);
  impl_->stopping = true;
}

absl::StatusOr<std::unique_ptr<DeadLetterTopics>> DeadLetterTopics::Start(DeadLetterTopicsOptions options, Bus& bus) {
  if (options.name.empty()) return absl::InvalidArgumentError("DeadLetterTopicsOptions: no name");
  if (options.topics.empty()) return absl::InvalidArgumentError("DeadLetterTopicsOptions: no topics");
  auto impl = std::make_unique<Impl>(std::move(options), bus);
  for (const std::string& topic : impl->options.topics) impl->letter_topics.emplace(DeadLetterTopic(topic), topic);
  Impl* const raw = impl.get();
  raw->thread = daybook::internal::StartThread("letter-reader", [raw] { raw->Run(); });
  return std::unique_ptr<DeadLetterTopics>(new DeadLetterTopics(std::move(impl)));
}

absl::StatusOr<std::vector<DeadLetterEntry>> DeadLetterTopics::List() const {
  absl::MutexLock lock(&impl_->mu);
  DAYBOOK_RETURN_IF_ERROR(impl_->reading);
  std::vector<const ListedLetter*> letters;
  letters.reserve(impl_->letters.size());
  for (const auto& [id, letter] : impl_->letters) letters.push_back(&letter);
  std::sort(letters.begin(), letters.end(), [](const ListedLetter* a, const ListedLetter* b) {
    return std::tie(a->entry.set_aside_at, a->place) < std::tie(b->entry.set_aside_at, b->place);
  });
  std::vector<DeadLetterEntry> all;
  all.reserve(letters.size());
  for (const ListedLetter* const letter : letters) all.push_back(letter->entry);
  return all;
}

std::map<std::string, std::uint64_t> DeadLetterTopics::Counts() const {
  absl::MutexLock lock(&impl_->mu);
  std::map<std::string, std::uint64_t> counts = impl_->counts;
  for (const auto& [topic, of] : impl_->letter_topics) counts.try_emplace(topic, 0);
  return counts;
}

absl::StatusOr<DeadLetterContent> DeadLetterTopics::Read(std::string_view id) {
  DAYBOOK_ASSIGN_OR_RETURN(const ListedLetter letter, impl_->Find(id));
  return ReadAt(impl_->bus, letter.place, impl_->options.timeout);
}

std::vector<absl::Status> DeadLetterTopics::Resend(const std::vector<std::string>& ids, IfOvertaken if_overtaken) {
  const DeadLetterTopicsOptions& options = impl_->options;
  const absl::Duration deadline = MonotonicNow() + options.timeout;  // for the letters of all topics
  return impl_->DecideAll(ids, LetterEnd::kSentBack,
                          [&](const std::string& topic,
                              const std::map<std::string, RecordPlace>& letters) -> absl::StatusOr<Impl::Results> {
                            if (!options.stays_because.empty())
                              return absl::FailedPreconditionError(options.stays_because);
                            const auto other = options.sent_to.find(topic);
                            return SendLettersBack(impl_->bus,
                                                   {.topic = topic,
                                                    .letters = letters,
                                                    .if_overtaken = if_overtaken,
                                                    .sent_to = other == options.sent_to.end() ? "" : other->second},
                                                   deadline - MonotonicNow());
                          });
}

std::vector<absl::Status> DeadLetterTopics::Discard(const std::vector<std::string>& ids) {
  return impl_->DecideAll(ids, LetterEnd::kDiscarded,
                          [](const std::string&, const std::map<std::string, RecordPlace>& letters) {
                            Impl::Results results;
                            for (const auto& [id, place] : letters) results[id] = absl::OkStatus();
                            return absl::StatusOr<Impl::Results>(std::move(results));
                          });
}

bool DeadLetterTopics::HasMore() const {
  absl::MutexLock lock(&impl_->mu);
  return impl_->has_more;
}

}  // namespace daybook::bus
