#include "daybook/subscriptions/internal/listener_letters.h"

#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/dead_letter_mark.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/internal/personal_data.h"

namespace daybook::subscriptions::internal {
namespace {

using LetterEntry = v1::ListenerLetters::Entry;

// The batch that reaches a limit is still stored whole.
constexpr int kLettersMax = 1000;
constexpr std::uint64_t kLetterBytesMax = 64 << 20;
constexpr std::size_t kOneLetterBytesMax = 16 << 20;  // it must fit into a commit
constexpr std::size_t kLetterMessageBytesMax = 400;
constexpr char kLettersRow[] = "/letters";

std::string SlotRow(std::uint32_t slot) { return absl::StrCat(kLettersRow, "/", slot); }

std::string IdOfLetter(const LetterEntry& entry) {
  return absl::StrCat(absl::Hex(entry.event_hash() >> 16U, absl::kZeroPad12));
}

// Returns -1 if there is no such letter.
int IndexOfLetter(const v1::ListenerLetters& letters, std::string_view id) {
  for (int i = 0; i < letters.entries_size(); ++i) {
    if (IdOfLetter(letters.entries(i)) == id) return i;
  }
  return -1;
}

void SetFailure(const absl::Status& failure, LetterEntry& entry) {
  const std::string reason = ReasonOf(failure);
  entry.set_error(absl::StrCat(absl::StatusCodeToString(failure.code()), reason.empty() ? "" : ":", reason));
  entry.set_message(ReplaceInvalidUtf8(ToStd(failure.message()).substr(0, kLetterMessageBytesMax)));
}

// Marks those of the first `count` letters that the job has overtaken. Returns whether any of them changed.
bool MarkOvertaken(const EventJob& job, int count, v1::ListenerLetters& letters) {
  if (job.executed.empty()) return false;
  const std::uint64_t stream = Hash64(job.event.stream.text());
  bool has_changed = false;
  for (int i = 0; i < count; ++i) {
    if (letters.entries(i).stream_hash() != stream || letters.entries(i).overtaken()) continue;
    letters.mutable_entries(i)->set_overtaken(true);
    has_changed = true;
  }
  return has_changed;
}

v1::ListenerLetter LetterOf(const EventJob& job) {
  v1::ListenerLetter letter;
  letter.set_type(job.event.type);
  letter.set_stream(job.event.stream.text());
  letter.set_revision(job.event.revision.value());
  letter.set_position(job.event.position.value());
  letter.set_partition(job.event.partition.value());
  codec::EncodeEnvelope(job.event.metadata, *letter.mutable_envelope());
  letter.set_data(job.event.data);
  letter.mutable_executed()->Add(job.executed.begin(), job.executed.end());
  letter.mutable_rejections()->insert(job.rejections.begin(), job.rejections.end());
  if (const auto& foreign = job.event.foreign) {
    letter.mutable_attributes()->insert(foreign->attributes.begin(), foreign->attributes.end());
  }
  if (letter.ByteSizeLong() <= kOneLetterBytesMax) return letter;
  letter.Clear();
  letter.set_is_omitted(true);
  return letter;
}

absl::StatusOr<ReceivedEvent> EventOfLetter(const v1::ListenerLetter& letter) {
  ReceivedEvent event;
  event.type = letter.type();
  event.stream = StreamId::Parse(letter.stream()).value_or(StreamId());
  event.revision = Revision(letter.revision());
  event.position = Position(letter.position());
  event.partition = PartitionId(letter.partition());
  DAYBOOK_ASSIGN_OR_RETURN(event.metadata, codec::DecodeEnvelope(letter.envelope()));
  event.data = letter.data();
  if (letter.attributes().empty()) return event;
  CloudEventContext& context = event.foreign.emplace();
  for (const auto& attribute : letter.attributes()) context.attributes.emplace(attribute.first, attribute.second);
  context.time = event.metadata.source_time.value_or(Timestamp());
  return event;
}

absl::Status DropLetter(v1::ListenerLetters& /*letters*/, int /*index*/, std::uint64_t /*term*/) {
  return absl::OkStatus();
}

}  // namespace

absl::Status ListenerLetterBox::Erase(std::span<const ReceivedEvent> events, std::uint64_t term) {
  std::map<std::uint64_t, Revision> erasures;  // by the stream's hash
  for (const ReceivedEvent& event : events) {
    const auto* const type = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(event.type);
    if (type != nullptr && codec::internal::IsErasing(*type)) erasures[Hash64(event.stream.text())] = event.revision;
  }
  if (erasures.empty()) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(store_.CheckTerm(term));
  DAYBOOK_ASSIGN_OR_RETURN(const v1::ListenerLetters letters, Load());
  std::vector<std::string> ids;
  for (const LetterEntry& entry : letters.entries()) {
    const auto erasure = erasures.find(entry.stream_hash());
    if (erasure == erasures.end()) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const auto letter, store_.Read<v1::ListenerLetter>(SlotRow(entry.slot())));
    if (letter.revision() >= erasure->second.value()) continue;
    if (codec::internal::HasPersonalValues(letter.type(), letter.data())) ids.push_back(IdOfLetter(entry));
  }
  for (const absl::Status& removed : Remove(ids, DropLetter)) DAYBOOK_RETURN_IF_ERROR(removed);
  return absl::OkStatus();
}

absl::StatusOr<v1::ListenerLetters> ListenerLetterBox::Load() const {
  return store_.Read<v1::ListenerLetters>(kLettersRow);
}

absl::Status ListenerLetterBox::CheckRoom(const v1::ListenerLetters& letters) {
  std::uint64_t bytes = 0;
  for (const LetterEntry& entry : letters.entries()) bytes += entry.bytes();
  if (letters.entries_size() < kLettersMax && bytes < kLetterBytesMax) return absl::OkStatus();
  return WithReason(absl::ResourceExhaustedError(absl::StrCat(
                        "paused, because ", letters.entries_size(), " dead letters of ", bytes,
                        " bytes are pending. It continues when you resend or discard them with daybook dead-letters")),
                    "DEAD_LETTERS_FULL");
}

absl::Status ListenerLetterBox::Add(std::span<const EventJob> jobs, v1::ListenerLetters letters, std::uint64_t term) {
  std::set<std::uint32_t> used;
  for (const LetterEntry& entry : letters.entries()) used.insert(entry.slot());
  std::vector<ListenerStore::Row> rows;
  bool has_changed = false;
  std::uint32_t slot = 0;
  for (const EventJob& job : jobs) {
    has_changed = MarkOvertaken(job, letters.entries_size(), letters) || has_changed;
    if (job.failure.ok()) continue;
    while (!used.insert(slot).second) ++slot;
    const v1::ListenerLetter letter = LetterOf(job);
    rows.emplace_back(SlotRow(slot), letter.SerializeAsString());
    LetterEntry& entry = *letters.add_entries();
    entry.set_event_hash(job.hash);
    entry.set_slot(slot);
    entry.set_bytes(rows.back().second.size());
    entry.set_stream_hash(Hash64(job.event.stream.text()));
    entry.set_origin(job.event.origin);
    entry.set_failed_us(store_.options().clock->Now().micros());
    SetFailure(job.failure, entry);
    if (letter.is_omitted()) entry.mutable_message()->append(". The letter lacks the event, which is too large");
    Log(LogLevel::kWarning, "dead-lettering an event",
        {{"kept_in", place_}, {"id", IdOfLetter(entry)}, {"record", entry.origin()}, {"error", entry.error()}});
  }
  if (rows.empty() && !has_changed) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(store_.Write(std::move(rows), term));  // before the list refers to them
  return store_.Write({{kLettersRow, letters.SerializeAsString()}}, term);
}

absl::StatusOr<std::vector<bus::DeadLetterEntry>> ListenerLetterBox::List() const {
  DAYBOOK_ASSIGN_OR_RETURN(const v1::ListenerLetters letters, Load());
  std::vector<bus::DeadLetterEntry> all;
  for (const LetterEntry& entry : letters.entries()) {
    all.push_back({IdOfLetter(entry), place_, entry.origin(), Timestamp::FromMicros(entry.failed_us()), entry.error(),
                   entry.message()});
  }
  return all;
}

std::map<std::string, std::uint64_t> ListenerLetterBox::Counts() const {
  const absl::StatusOr<v1::ListenerLetters> letters = Load();
  return {{place_, letters.ok() ? static_cast<std::uint64_t>(letters->entries_size()) : 0}};
}

absl::StatusOr<bus::DeadLetterContent> ListenerLetterBox::Read(std::string_view id) {
  DAYBOOK_ASSIGN_OR_RETURN(const v1::ListenerLetters letters, Load());
  const int index = IndexOfLetter(letters, id);
  if (index < 0) return bus::NoSuchLetter(id);
  DAYBOOK_ASSIGN_OR_RETURN(const auto letter, store_.Read<v1::ListenerLetter>(SlotRow(letters.entries(index).slot())));
  bus::DeadLetterContent content;
  content.key = letter.stream();
  content.value = letter.data();
  content.headers.Add("ce_type", letter.type());
  for (const auto& attribute : letter.attributes()) {
    if (attribute.first != "type") content.headers.Add("ce_" + attribute.first, attribute.second);
  }
  return content;
}

absl::Status ListenerLetterBox::Execute(v1::ListenerLetters& letters, int index, std::uint64_t term) {
  const std::string row = SlotRow(letters.entries(index).slot());
  DAYBOOK_ASSIGN_OR_RETURN(const auto letter, store_.Read<v1::ListenerLetter>(row));
  if (letter.is_omitted()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "The letter lacks the event, which is too large. The original is ", letters.entries(index).origin(),
        " at the source. Execute its commands yourself, and discard the letter."));
  }
  DAYBOOK_ASSIGN_OR_RETURN(ReceivedEvent event, EventOfLetter(letter));
  EventJob job = dispatcher_.Prepare(std::move(event));
  job.executed.assign(letter.executed().begin(), letter.executed().end());
  for (const auto& rejected : letter.rejections()) job.rejections[rejected.first] = rejected.second;
  const absl::Status executed = dispatcher_.Execute({&job, 1}, term);
  MarkOvertaken(job, index, letters);
  if (executed.ok() && job.failure.ok()) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(
      store_.Write({{row, LetterOf(job).SerializeAsString()}}, term));  // more commands may have outcomes now
  DAYBOOK_RETURN_IF_ERROR(executed);
  if (!letter.type().empty()) SetFailure(job.failure, *letters.mutable_entries(index));
  return absl::FailedPreconditionError(absl::StrCat("It failed again, and stays: ", letters.entries(index).message()));
}

std::vector<absl::Status> ListenerLetterBox::Remove(const std::vector<std::string>& ids, const Action& action) {
  const std::uint64_t term = store_.term();
  absl::StatusOr<v1::ListenerLetters> letters = Load();
  std::vector<absl::Status> results(ids.size(), letters.status());
  if (!letters.ok()) return results;
  const std::string before = letters->SerializeAsString();
  std::vector<ListenerStore::Row> freed;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const int index = IndexOfLetter(*letters, ids[i]);
    results[i] = index < 0 ? bus::NoSuchLetter(ids[i]) : store_.CheckTerm(term);
    if (results[i].ok()) results[i] = action(*letters, index, term);
    if (!results[i].ok()) continue;
    freed.emplace_back(SlotRow(letters->entries(index).slot()), "");
    letters->mutable_entries()->DeleteSubrange(index, 1);
  }
  const std::string after = letters->SerializeAsString();
  if (after == before) return results;
  absl::Status written = store_.Write({{kLettersRow, after}}, term);
  if (written.ok()) written = store_.Write(std::move(freed), term);
  for (absl::Status& result : results) result.Update(written);
  return results;
}

std::vector<absl::Status> ListenerLetterBox::Resend(const std::vector<std::string>& ids,
                                                    bus::IfOvertaken if_overtaken) {
  absl::MutexLock lock(&store_.mutex());
  return Remove(ids, [this, if_overtaken](v1::ListenerLetters& letters, int index, std::uint64_t term) {
    if (!letters.entries(index).overtaken() || if_overtaken == bus::IfOvertaken::kSendAnyway) {
      return Execute(letters, index, term);
    }
    return absl::FailedPreconditionError(
        "A later event of the same stream was handled, and this one could undo it. Discard it, or resend it with "
        "--overtaken.");
  });
}

std::vector<absl::Status> ListenerLetterBox::Discard(const std::vector<std::string>& ids) {
  absl::MutexLock lock(&store_.mutex());
  return Remove(ids, DropLetter);
}

}  // namespace daybook::subscriptions::internal
