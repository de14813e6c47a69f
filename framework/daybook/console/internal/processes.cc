#include <boost/json.hpp>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "daybook/base/internal/letter_case.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/message_codec.h"
#include "daybook/console/internal/keys.h"
#include "daybook/console/internal/scan.h"
#include "daybook/process/internal/advance.h"
#include "daybook/process/internal/saga_machine.h"
#include "daybook/process/internal/todo.h"

namespace daybook::console::internal {

using daybook::internal::LowerCase;

namespace json = boost::json;

namespace {

namespace todo = process::internal;

constexpr std::size_t kPageInstances = 50;

class InstanceList {
 public:
  InstanceList(const Source& source, std::string category) : source_(source), category_(std::move(category)) {
    if (source.failures) failures_ = source.failures(category_);
  }

  enum class Only { kAny, kStarted, kUnfinished, kIdle };

  absl::Status Add(const std::string& key, Only only = Only::kAny) {
    if (is_full() || !seen_.insert(key).second) return absl::OkStatus();
    const StreamId stream(category_, key);
    DAYBOOK_ASSIGN_OR_RETURN(const v1::ProcessState state, source_.load_process(stream));
    if (only == Only::kStarted && state.status() == v1::ProcessState::STATUS_UNSPECIFIED) {
      seen_.erase(key);
      return absl::OkStatus();
    }
    json::array waits;
    for (const auto& sent : state.waiting()) waits.push_back({{"command", sent.type()}, {"stream", sent.stream()}});
    for (const auto& call : state.calls()) waits.push_back(json::object{{"call", call.to()}});
    for (const auto& set : state.deadlines()) {
      waits.push_back({{"deadline", set.name()}, {"due_at", FormatTimestamp(Timestamp::FromMicros(set.due_us()))}});
    }
    const bool is_idle = state.status() == v1::ProcessState::STATUS_RUNNING && waits.empty();
    if (only == Only::kIdle && !is_idle) return absl::OkStatus();
    const bool is_finished = state.status() == v1::ProcessState::STATUS_ENDED && waits.empty();
    if (only == Only::kUnfinished && is_finished) return absl::OkStatus();  // the list lags behind the log
    instances_.push_back({{"stream", ReplaceInvalidUtf8(stream.text())},
                          {"status", v1::ProcessState::Status_Name(state.status())},
                          {"state", InstanceJson(source_, category_, state.state())},
                          {"waits_for", std::move(waits)},
                          {"failure", failures_.contains(key) ? ReplaceInvalidUtf8(failures_.at(key)) : ""}});
    return absl::OkStatus();
  }

  absl::Status AddWithPrefix(const std::string& prefix) {
    for (const std::string& key : Spellings(prefix)) {  // the list may lack the newest instances
      if (StreamId(category_, key).IsValid()) DAYBOOK_RETURN_IF_ERROR(Add(key, Only::kStarted));
    }
    DAYBOOK_ASSIGN_OR_RETURN(const auto keys, ProcessKeys(source_.todo_lists.at(category_), prefix, kPageInstances));
    for (const std::string& key : keys) DAYBOOK_RETURN_IF_ERROR(Add(key));
    return absl::OkStatus();
  }

  // Reads these kinds of rows in turn. Returns the key to continue from, or "" at the end.
  absl::StatusOr<std::string> AddRows(std::string_view kinds, std::string from) {
    const bool wants_failing = kinds == todo::kDeadlines;
    if (wants_failing && from.empty()) {
      for (const auto& [key, error] : failures_) DAYBOOK_RETURN_IF_ERROR(Add(key));
    }
    Budget budget(100'000, absl::Milliseconds(100));
    for (const char kind : kinds.substr(from.empty() ? 0 : kinds.find(from.front()))) {
      if (!from.starts_with(kind)) from = {kind};
      const auto rows = source_.todo_lists.at(category_).Scan(from, std::string{static_cast<char>(kind + 1)});
      while (true) {
        DAYBOOK_ASSIGN_OR_RETURN(const bool more, rows->Next());
        if (!more) break;
        if (is_full() || !budget.Take()) return std::string(rows->key());
        if (wants_failing && !rows->key().ends_with(todo::kSagaStuck) && !rows->key().ends_with(todo::kSagaRetry))
          continue;
        DAYBOOK_RETURN_IF_ERROR(AddRow(rows->key(), rows->value()));
      }
    }
    return "";
  }

  const json::array& instances() const { return instances_; }

 private:
  bool is_full() const { return instances_.size() >= kPageInstances; }

  absl::Status AddRow(std::string_view key, std::string_view value) {
    if (key.starts_with('k')) return Add(std::string(key.substr(1)), Only::kIdle);
    if (key.starts_with(todo::kDeadlines)) return Add(todo::ReadDeadlineKey(key).process_key, Only::kUnfinished);
    return Add(std::string(todo::ReadProcessKey(value)), Only::kUnfinished);
  }

  const Source& source_;
  const std::string category_;
  std::map<std::string, std::string> failures_;
  std::set<std::string> seen_;
  json::array instances_;
};

}  // namespace

absl::StatusOr<v1::ProcessState> ReplayProcess(const Source& source, const StreamId& stream) {
  v1::ProcessState state;
  for (const auto& [partition, log] : source.logs) {
    for (const auto events = log.read_stream(stream, Revision(1), store::Direction::kForwards);;) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool more, events->Next());
      if (!more) break;
      v1::ProcessAdvanced step;
      DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(events->event().data, step));
      process::internal::Evolve(state, step);
    }
  }
  return state;
}

absl::StatusOr<json::object> ListProcesses(const Source& source, const http::Query& query) {
  const std::string name(query.Last("name").value_or(""));
  if (name.empty()) {
    json::array names;
    for (const auto& [category, list] : source.todo_lists) names.emplace_back(category);
    return json::object{{"processes", std::move(names)}};
  }
  if (!source.todo_lists.contains(name))
    return absl::NotFoundError("No such process manager runs here. Check its name.");
  // The instances with pending work come first. The rows `k` also name every instance that has ended.
  const std::string_view kinds = query.Has("failing") ? todo::kDeadlines : "qcedk";
  std::string cursor;
  if (!absl::WebSafeBase64Unescape(ToAbsl(query.Last("cursor").value_or("")), &cursor) ||
      (!cursor.empty() && kinds.find(cursor.front()) == std::string_view::npos)) {
    return absl::InvalidArgumentError("The cursor is not from this list. Start again without it.");
  }
  InstanceList list(source, name);
  json::value next;
  if (const std::string key = Trimmed(query, "key"); !key.empty()) {
    const std::string bare = LowerCase(key).starts_with(name + "/") ? key.substr(name.size() + 1) : key;
    for (const std::string& prefix : {key, bare, Undecorated(bare)}) {
      if (list.instances().empty()) DAYBOOK_RETURN_IF_ERROR(list.AddWithPrefix(prefix));
    }
  } else {
    DAYBOOK_ASSIGN_OR_RETURN(const std::string rest, list.AddRows(kinds, cursor));
    if (!rest.empty()) next = absl::WebSafeBase64Escape(rest);
  }
  return json::object{{"instances", list.instances()}, {"next", std::move(next)}};
}

}  // namespace daybook::console::internal
