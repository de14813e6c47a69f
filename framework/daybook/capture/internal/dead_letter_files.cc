#include "daybook/capture/internal/dead_letter_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cerrno>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <system_error>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/clock.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/bus/internal/dead_letter_mark.h"

namespace daybook::capture {

namespace fs = std::filesystem;
namespace json = boost::json;

namespace {

constexpr char kFolder[] = "dead-letters";
constexpr std::string_view kError = ",\"error\":{";  // the last member of each line

std::string TextIn(const json::object& from, const char* name) {
  const json::value* const value = from.if_contains(name);
  return value != nullptr && value->is_string() ? std::string(value->as_string()) : "";
}

std::int64_t NumberIn(const json::object& from, const char* name) {
  const json::value* const value = from.if_contains(name);
  return value != nullptr && value->is_int64() ? value->as_int64() : 0;
}

// Text, or bytes in base64 under the name with "_base64" behind it.
std::optional<std::string> BytesIn(const json::object& from, const std::string& name) {
  if (const json::value* const text = from.if_contains(name); text != nullptr && text->is_string()) {
    return std::string(text->as_string());
  }
  std::string bytes;
  const json::value* const coded = from.if_contains(name + "_base64");
  if (coded == nullptr || !coded->is_string() || !absl::Base64Unescape(std::string(coded->as_string()), &bytes)) {
    return std::nullopt;
  }
  return bytes;
}

bus::HeaderList HeadersIn(const json::object& line) {
  bus::HeaderList found;
  const json::value* const headers = line.if_contains("headers");
  if (headers == nullptr || !headers->is_array()) return found;
  for (const json::value& header : headers->as_array()) {
    if (!header.is_array() || header.as_array().size() != 2) continue;
    if (!header.at(0).is_string() || !header.at(1).is_string()) continue;
    found.Add(std::string(header.at(0).as_string()), std::string(header.at(1).as_string()));
  }
  return found;
}

// Where a change record was first read, even if it has been resent since.
bus::RecordPlace PlaceIn(const json::object& line) {
  const bus::RecordPlace own = {
      {TextIn(line, "topic"), bus::BusPartition(static_cast<std::int32_t>(NumberIn(line, "partition")))},
      bus::Offset(NumberIn(line, "offset"))};
  if (!own.partition.topic.ends_with(".replay")) return own;
  bus::HeaderList headers = HeadersIn(line);
  return bus::PlaceOfLetter({.headers = headers.view()}).value_or(own);
}

// What was set aside, without anything of its content.
std::string RecordIn(const json::object& line) {
  if (line.contains("topic")) return PlaceIn(line).ToString();
  if (line.contains("place")) return TextIn(line, "place");
  if (line.contains("aggregate")) return absl::StrCat("the aggregate ", TextIn(line, "aggregate"));
  return absl::StrCat("the command ", TextIn(line, "type"));
}

struct File {
  DeadLetterFiles::Source source;
  std::string path;
  std::uint64_t read_to = 0;
};

struct Letter {
  bus::DeadLetterEntry entry;
  std::size_t file = 0;
  std::uint64_t begin = 0;  // of its line
};

// A change record that can go back.
struct Sendable {
  DeadLetterFiles::Source source;
  bus::RecordPlace place;
  std::string message;
};

// nullopt: not a line that a gateway has written.
std::optional<bus::DeadLetterEntry> EntryOf(const std::string& line, const std::string& file) {
  boost::system::error_code wrong;
  const json::value parsed = json::parse(line, wrong);
  if (wrong || !parsed.is_object()) return std::nullopt;
  const json::value* const error = parsed.as_object().if_contains("error");
  if (error == nullptr || !error->is_object()) return std::nullopt;
  const json::object& why = error->as_object();
  // After a crash a letter may be there twice, with another time.
  const std::string_view content = std::string_view(line).substr(0, line.rfind(kError));
  return bus::DeadLetterEntry{.id = absl::StrFormat("%012x", Hash64(content) >> 16),
                              .kept_in = file,
                              .record = RecordIn(parsed.as_object()),
                              .set_aside_at = ParseTimestamp(TextIn(why, "time")).value_or(Timestamp()),
                              .error = TextIn(why, "code"),
                              .message = TextIn(why, "message")};
}

absl::Status AppendDurably(const std::string& path, const std::string& line) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
  if (file < 0) return absl::ErrnoToStatus(errno, absl::StrCat("cannot open ", path));
  absl::Status done;
  if (::write(file, line.data(), line.size()) != static_cast<ssize_t>(line.size()) || ::fdatasync(file) != 0) {
    done = absl::ErrnoToStatus(errno, absl::StrCat("cannot write ", path));
  }
  ::close(file);
  return done;
}

}  // namespace

struct DeadLetterFiles::Impl {
  void ReadNew() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  void ReadNew(std::size_t number) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  absl::StatusOr<Letter> Find(std::string_view id) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  absl::StatusOr<json::object> LineOf(const Letter& letter) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  absl::StatusOr<Sendable> SendableOf(std::string_view id) ABSL_LOCKS_EXCLUDED(mu);
  absl::Status Handle(const std::string& id) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);

  std::string handled_path;
  absl::Mutex deciding;  // held while a letter is sent back or discarded, so that it is done once
  absl::Mutex mu;
  std::vector<File> files ABSL_GUARDED_BY(mu);
  std::map<std::string, Letter, std::less<>> letters ABSL_GUARDED_BY(mu);  // by id
  std::set<std::string, std::less<>> handled ABSL_GUARDED_BY(mu);
};

void DeadLetterFiles::Impl::ReadNew() {
  for (std::size_t i = 0; i < files.size(); ++i) ReadNew(i);
}

void DeadLetterFiles::Impl::ReadNew(std::size_t number) {
  File& file = files[number];
  std::error_code missing;
  const std::uintmax_t size = fs::file_size(file.path, missing);
  if (!missing && size == file.read_to) return;
  if (missing || size < file.read_to) {  // people may have removed it
    std::erase_if(letters, [number](const auto& one) { return one.second.file == number; });
    file.read_to = 0;
    if (missing) return;
  }
  std::ifstream in(file.path, std::ios::binary);
  in.seekg(static_cast<std::streamoff>(file.read_to));
  for (std::string line; std::getline(in, line) && !in.eof(); file.read_to += line.size() + 1) {
    std::optional<bus::DeadLetterEntry> entry = EntryOf(line, absl::StrCat(kFolder, "/", file.source.name, ".ndjson"));
    if (!entry || handled.contains(entry->id)) continue;
    std::string id = entry->id;
    letters.try_emplace(std::move(id), Letter{*std::move(entry), number, file.read_to});
  }
}

absl::StatusOr<Letter> DeadLetterFiles::Impl::Find(std::string_view id) {
  ReadNew();
  if (const auto letter = letters.find(id); letter != letters.end()) return letter->second;
  if (!handled.contains(id)) return bus::NoSuchLetter(id);
  return absl::FailedPreconditionError(absl::StrCat("dead letter ", ToAbsl(id), " was already resent or discarded"));
}

absl::StatusOr<json::object> DeadLetterFiles::Impl::LineOf(const Letter& letter) const {
  const std::string& path = files[letter.file].path;
  std::ifstream in(path, std::ios::binary);
  in.seekg(static_cast<std::streamoff>(letter.begin));
  std::string line;
  boost::system::error_code wrong;
  if (!std::getline(in, line)) return absl::NotFoundError(absl::StrCat(path, " has changed: reload the list"));
  json::value parsed = json::parse(line, wrong);
  if (wrong || !parsed.is_object()) return absl::DataLossError(absl::StrCat(path, " is damaged at ", letter.begin));
  parsed.as_object().erase("error");
  return std::move(parsed.as_object());
}

absl::StatusOr<Sendable> DeadLetterFiles::Impl::SendableOf(std::string_view id) {
  absl::MutexLock lock(&mu);
  DAYBOOK_ASSIGN_OR_RETURN(const Letter letter, Find(id));
  DAYBOOK_ASSIGN_OR_RETURN(const json::object line, LineOf(letter));
  const File& file = files[letter.file];
  if (!line.contains("topic")) {
    return absl::FailedPreconditionError(
        "only change records can be resent. The gateway retries this when one of its rows changes: remove the cause, "
        "and discard this dead letter");
  }
  return Sendable{.source = file.source, .place = PlaceIn(line), .message = letter.entry.message};
}

absl::Status DeadLetterFiles::Impl::Handle(const std::string& id) {
  DAYBOOK_RETURN_IF_ERROR(AppendDurably(handled_path, id + "\n"));
  handled.insert(id);
  letters.erase(id);
  return absl::OkStatus();
}

DeadLetterFiles::DeadLetterFiles(const std::string& data_dir, std::vector<Source> sources)
    : impl_(std::make_unique<Impl>()) {
  const std::string folder = absl::StrCat(data_dir, "/", kFolder, "/");
  impl_->handled_path = folder + "handled";
  absl::MutexLock lock(&impl_->mu);
  for (Source& source : sources) {
    std::string path = absl::StrCat(folder, source.name, ".ndjson");
    impl_->files.push_back({std::move(source), std::move(path)});
  }
  std::ifstream in(impl_->handled_path);
  for (std::string id; std::getline(in, id);) impl_->handled.insert(id);
}

DeadLetterFiles::~DeadLetterFiles() = default;

absl::StatusOr<std::vector<bus::DeadLetterEntry>> DeadLetterFiles::List() const {
  absl::MutexLock lock(&impl_->mu);
  impl_->ReadNew();
  std::vector<bus::DeadLetterEntry> all;
  for (const auto& [id, letter] : impl_->letters) all.push_back(letter.entry);
  std::stable_sort(all.begin(), all.end(),
                   [](const auto& a, const auto& b) { return a.set_aside_at < b.set_aside_at; });
  return all;
}

std::map<std::string, std::uint64_t> DeadLetterFiles::Counts() const {
  absl::MutexLock lock(&impl_->mu);
  impl_->ReadNew();
  std::map<std::string, std::uint64_t> counts;
  for (const File& file : impl_->files) counts[absl::StrCat(kFolder, "/", file.source.name, ".ndjson")] = 0;
  for (const auto& [id, letter] : impl_->letters) ++counts[letter.entry.kept_in];
  return counts;
}

absl::StatusOr<bus::DeadLetterContent> DeadLetterFiles::Read(std::string_view id) {
  absl::MutexLock lock(&impl_->mu);
  DAYBOOK_ASSIGN_OR_RETURN(const Letter letter, impl_->Find(id));
  DAYBOOK_ASSIGN_OR_RETURN(const json::object line, impl_->LineOf(letter));
  bus::DeadLetterContent content;
  if (!line.contains("topic")) {
    content.value = json::serialize(line);
    return content;
  }
  content.key = BytesIn(line, "key");
  content.value = BytesIn(line, "value");
  content.headers = HeadersIn(line);
  return content;
}

absl::Status DeadLetterFiles::ResendOne(const std::string& id) {
  DAYBOOK_ASSIGN_OR_RETURN(bus::DeadLetterContent content, Read(id));
  DAYBOOK_ASSIGN_OR_RETURN(const Sendable sendable, impl_->SendableOf(id));
  bus::Record record;
  record.topic = sendable.place.partition.topic;
  record.partition = sendable.place.partition.partition;
  record.offset = sendable.place.offset;
  if (content.key) record.key = *content.key;
  if (content.value) record.value = *content.value;
  record.headers = content.headers.view();
  bus::HeaderList headers;
  const std::string component = sendable.source.name + "-gateway";
  const absl::Status why = absl::InvalidArgumentError(sendable.message);
  DAYBOOK_RETURN_IF_ERROR(
      sendable.source.resend(bus::MakeDeadLetter(record, {component, "VALUE_CONVERTER", why}, "", headers)));
  absl::MutexLock lock(&impl_->mu);
  return impl_->Handle(id);
}

std::vector<absl::Status> DeadLetterFiles::Resend(const std::vector<std::string>& ids,
                                                  bus::IfOvertaken /*rows know their own order*/) {
  absl::MutexLock deciding(&impl_->deciding);
  std::vector<absl::Status> results;
  for (const std::string& id : ids) results.push_back(ResendOne(id));
  return results;
}

std::vector<absl::Status> DeadLetterFiles::Discard(const std::vector<std::string>& ids) {
  absl::MutexLock deciding(&impl_->deciding);
  absl::MutexLock lock(&impl_->mu);
  std::vector<absl::Status> results;
  for (const std::string& id : ids) {
    const absl::Status found = impl_->Find(id).status();
    results.push_back(found.ok() ? impl_->Handle(id) : found);
  }
  return results;
}

}  // namespace daybook::capture
