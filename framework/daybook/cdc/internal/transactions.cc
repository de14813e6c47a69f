#include "daybook/cdc/internal/transactions.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/cdc/internal/row_store.h"

namespace daybook::cdc::internal {
namespace {

constexpr char kHeaderEntry = 't';
constexpr char kEventEntry = 'x';
constexpr char kRowEntry = 'y';
constexpr char kSaidEntry = 'c';
constexpr char kListedEntry = 'i';
// First byte of a header entry.
enum EndState : char { kNoEnd = 0, kFirstEnd = 1, kRepeatedEnd = 2 };
// What END calls the logical messages of a transaction.
constexpr std::string_view kMessagesCollection = "LOGICAL_DECODING_MESSAGE";
// Late duplicates of a completed transaction do not open it again; duplicates are recent, so a few thousand do.
constexpr std::size_t kCompletedMax = 8192;

std::string EntryKey(char kind, std::uint64_t id) {
  std::string key(1, kind);
  AppendBigEndian64(key, id);
  return key;
}

}  // namespace

Transactions::OpenOne& Transactions::Get(std::uint64_t id, absl::Duration now) {
  const auto [it, inserted] = open_.try_emplace(id);
  OpenOne& one = it->second;
  if (inserted) {
    one.first_seen = now;
    opened_.emplace_back(now, id);
    one.header_changed = true;
    one.arrived.resize(messages_place() + 1);
  }
  changed_.insert(id);
  if (IsListed(id)) listed_changed_ = true;
  return one;
}

void Transactions::NoteRow(std::uint64_t id, OpenOne& one, std::string_view row) {
  std::vector<std::uint64_t>& ids = rows_[std::string(row)];
  if (std::find(ids.begin(), ids.end(), id) != ids.end()) return;
  ids.push_back(id);
  one.rows.emplace_back(row);
}

void Transactions::Arrived(const TransactionMark& mark, int table, std::string_view row, absl::Duration now) {
  OpenOne& one = Get(mark.transaction, now);
  if (one.events.emplace(table, mark.collection_order).second) {
    ++one.arrived[static_cast<std::size_t>(table)];
    std::string key = EntryKey(kEventEntry, mark.transaction);
    key.append(RowId(table, ""));
    AppendBigEndian64(key, static_cast<std::uint64_t>(mark.collection_order));
    one.unstored.emplace_back(std::move(key), "");
  }
  if (!row.empty()) AddRow(mark.transaction, row);
  CheckComplete(mark.transaction, one);
}

void Transactions::Said(const TransactionMark& mark, SaidChange said, absl::Duration now) {
  OpenOne& one = Get(mark.transaction, now);
  const bool first = one.said.text.empty() || mark.collection_order < one.said_order;
  if (!said.text.empty() && first) {
    one.said = std::move(said);
    one.said_order = mark.collection_order;
    std::string value;
    AppendVarint(value, static_cast<std::uint64_t>(one.said_order));
    AppendVarint(value, static_cast<std::uint64_t>(one.said.time_us));
    value.append(one.said.text);
    one.unstored.emplace_back(EntryKey(kSaidEntry, mark.transaction), std::move(value));
  }
  Arrived(mark, static_cast<int>(messages_place()), "", now);
}

void Transactions::AddRow(std::uint64_t id, std::string_view row) {
  const auto found = open_.find(id);
  if (found == open_.end()) return;
  const std::size_t before = found->second.rows.size();
  NoteRow(id, found->second, row);
  if (found->second.rows.size() == before) return;
  std::string key = EntryKey(kRowEntry, id);
  key.append(row);
  found->second.unstored.emplace_back(std::move(key), "");
  changed_.insert(id);
}

void Transactions::Ended(const Change& end, std::uint64_t lsn_before, absl::Duration now) {
  OpenOne& one = Get(end.transaction, now);
  one.repeated = (!one.ended || one.repeated) && end.lsn && *end.lsn <= lsn_before;
  one.ended = true;
  one.header_changed = true;
  one.lsn = std::max(one.lsn, end.lsn.value_or(0));
  one.expected.resize(messages_place() + 1);
  // A connector that resumes inside a transaction may send a second END, which counts only the rest.
  const auto expect = [&one](std::size_t place, std::int64_t count) {
    one.expected[place] = std::max(one.expected[place], count);
  };
  for (const auto& [collection, count] : end.event_counts) {
    if (const int table = catalog_->FindTable(collection); table >= 0) expect(static_cast<std::size_t>(table), count);
    if (messages_ == Messages::kCounted && collection == kMessagesCollection) expect(messages_place(), count);
  }
  CheckComplete(end.transaction, one);
}

void Transactions::NoteLsn(std::uint64_t id, std::uint64_t lsn) {
  if (const auto found = open_.find(id); found != open_.end()) found->second.lsn = std::max(found->second.lsn, lsn);
}

void Transactions::CheckComplete(std::uint64_t id, const OpenOne& one) {
  if (!one.ended) return;
  for (std::size_t t = 0; t < one.expected.size(); ++t) {
    if (one.arrived[t] < one.expected[t]) return;
  }
  complete_.push_back(id);
}

void Transactions::AddWaiter(std::uint64_t id, std::string_view aggregate) {
  const auto found = open_.find(id);
  if (found != open_.end() && found->second.waiters.emplace(aggregate).second && IsListed(id)) listed_changed_ = true;
}

const std::vector<std::uint64_t>* Transactions::OfRow(std::string_view row) const {
  if (rows_.empty()) return nullptr;
  const auto found = rows_.find(row);
  return found == rows_.end() ? nullptr : &found->second;
}

std::vector<std::uint64_t> Transactions::Unlisted() const {
  std::vector<std::uint64_t> ids;
  for (const auto& [id, one] : open_) {
    if (!IsListed(id)) ids.push_back(id);
  }
  std::sort(ids.begin(), ids.end());
  return ids;
}

std::vector<std::uint64_t> Transactions::Overdue(absl::Duration now, absl::Duration timeout) {
  std::vector<std::uint64_t> ids;
  for (; !opened_.empty(); opened_.pop_front()) {
    const auto [seen, id] = opened_.front();
    const auto found = open_.find(id);
    if (found == open_.end() || found->second.first_seen != seen || IsListed(id)) continue;  // closed since
    if (now - seen < timeout) break;
    ids.push_back(id);
  }
  return ids;
}

std::vector<std::uint64_t> Transactions::TakeComplete() { return std::exchange(complete_, {}); }

Transactions::Closed Transactions::Close(std::uint64_t id) {
  const auto found = open_.find(id);
  if (found == open_.end()) return {};
  OpenOne& one = found->second;
  Closed closed;
  closed.waiters.assign(one.waiters.begin(), one.waiters.end());
  std::sort(closed.waiters.begin(), closed.waiters.end());
  for (const std::string& row : one.rows) {
    const auto ids = rows_.find(row);
    if (ids == rows_.end()) continue;
    std::erase(ids->second, id);
    if (ids->second.empty()) rows_.erase(ids);
  }
  closed.rows = std::move(one.rows);
  closed.said = std::move(one.said);
  if (listed_.erase(id) > 0) {
    listed_changed_ = true;
    closed_keys_.push_back(EntryKey(kListedEntry, id));
  }
  if (one.stored) closed_keys_.push_back(EntryKey(kHeaderEntry, id));
  std::move(one.stored_keys.begin(), one.stored_keys.end(), std::back_inserter(closed_keys_));
  changed_.erase(id);
  open_.erase(found);
  if (completed_set_.insert(id).second) completed_order_.push_back(id);
  if (completed_order_.size() > kCompletedMax) {
    completed_set_.erase(completed_order_.front());
    completed_order_.pop_front();
  }
  return closed;
}

bool Transactions::IsNew(std::uint64_t id) const {
  const OpenOne& one = open_.at(id);
  return !one.rows.empty() || (one.ended ? !one.repeated : one.begun);
}

void Transactions::List(std::uint64_t id, Listed note) {
  listed_.emplace(id, note);
  std::string value;
  AppendVarint(value, static_cast<std::uint64_t>(note.since.micros()));
  AppendVarint(value, note.older_snapshot);
  Get(id, absl::ZeroDuration()).unstored.emplace_back(EntryKey(kListedEntry, id), std::move(value));
}

std::size_t Transactions::CountWaitersOfListed() const {
  StringSet waiters;
  for (const auto& [id, note] : listed_) waiters.insert(open_.at(id).waiters.begin(), open_.at(id).waiters.end());
  return waiters.size();
}

IncompleteTransaction Transactions::Describe(std::uint64_t listed_id) const {
  const OpenOne& one = open_.at(listed_id);
  IncompleteTransaction shown;
  shown.id = listed_id;
  shown.since = listed_.at(listed_id).since;
  for (std::size_t t = 0; t <= messages_place(); ++t) {
    const std::optional<std::int64_t> expected = one.ended ? std::optional(one.expected[t]) : std::nullopt;
    if (one.arrived[t] == 0 && expected.value_or(0) == 0) continue;
    shown.tables.push_back(
        {t < messages_place() ? catalog_->tables()[t].name : "logical messages", one.arrived[t], expected});
  }
  const auto first_names = [](const auto& kinds, const auto& ids) {
    std::vector<std::string> names(std::min(ids.size(), IncompleteTransaction::kNamedMax));
    std::partial_sort_copy(ids.begin(), ids.end(), names.begin(), names.end());
    for (std::string& id : names) {
      id = absl::StrCat(kinds[static_cast<std::size_t>(TableOfRowId(id))].name, " ", KeyText(KeyOfRowId(id)));
    }
    return names;
  };
  shown.rows = first_names(catalog_->tables(), one.rows);
  shown.aggregates = first_names(catalog_->aggregates(), one.waiters);
  return shown;
}

void Transactions::AppendTo(store::WriteBatch& batch) {
  std::sort(closed_keys_.begin(), closed_keys_.end());
  for (const std::string& key : closed_keys_) batch.Delete(state_, key);
  closed_keys_.clear();
  std::vector<std::pair<std::string, std::string>> entries;
  for (const std::uint64_t id : changed_) {
    OpenOne& one = open_.at(id);
    if (!one.stored && !one.ended && one.unstored.empty()) continue;  // only its BEGIN has arrived
    if (one.header_changed) {
      std::string value(1, !one.ended ? kNoEnd : one.repeated ? kRepeatedEnd : kFirstEnd);
      for (const std::int64_t count : one.expected) AppendVarint(value, static_cast<std::uint64_t>(count));
      entries.emplace_back(EntryKey(kHeaderEntry, id), std::move(value));
      one.header_changed = false;
    }
    for (auto& entry : one.unstored) {
      if (entry.first.front() != kListedEntry) one.stored_keys.push_back(entry.first);
      entries.push_back(std::move(entry));
    }
    one.unstored.clear();
    one.stored = true;
  }
  changed_.clear();
  // Stable, because the later of two entries with one key must win.
  std::stable_sort(entries.begin(), entries.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  for (auto& [key, value] : entries) batch.PutMoved(state_, std::move(key), std::move(value));
}

absl::Status Transactions::LoadListed(const store::KeyValueReader& reader) {
  const absl::Status damaged = absl::DataLossError("a stored incomplete transaction of the gateway cannot be read");
  const std::string prefix(1, kListedEntry);
  const auto cursor = reader.Scan(state_, prefix, store::PrefixEnd(prefix));
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, cursor->Next());
    if (!more) return absl::OkStatus();
    std::string_view value = cursor->value();
    std::uint64_t since = 0;
    Listed note;
    if (cursor->key().size() != 9 || !ConsumeVarint(value, since) || !ConsumeVarint(value, note.older_snapshot)) {
      return damaged;
    }
    note.since = Timestamp::FromMicros(static_cast<std::int64_t>(since));
    const std::uint64_t id = ReadBigEndian64(cursor->key().data() + 1);
    Get(id, absl::ZeroDuration()).stored = true;
    listed_.emplace(id, note);
  }
}

absl::Status Transactions::Load(const store::KeyValueReader& reader, absl::Duration now) {
  DAYBOOK_RETURN_IF_ERROR(LoadListed(reader));
  const absl::Status damaged = absl::DataLossError("a stored transaction of the gateway cannot be read");
  for (const char kind : {kHeaderEntry, kEventEntry, kRowEntry, kSaidEntry}) {
    const std::string prefix(1, kind);
    const auto cursor = reader.Scan(state_, prefix, store::PrefixEnd(prefix));
    while (true) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool more, cursor->Next());
      if (!more) break;
      std::string_view key = cursor->key().substr(1);
      if (key.size() < 8) return damaged;
      const std::uint64_t id = ReadBigEndian64(key.data());
      key.remove_prefix(8);
      OpenOne& one = Get(id, now);
      one.stored = true;
      one.header_changed = false;
      if (kind != kHeaderEntry) one.stored_keys.emplace_back(cursor->key());
      if (kind == kHeaderEntry) {
        std::string_view value = cursor->value();
        one.ended = !value.empty() && value.front() != kNoEnd;
        if (!one.ended) continue;
        one.repeated = value.front() == kRepeatedEnd;
        value.remove_prefix(1);
        for (std::size_t t = 0; t <= messages_place(); ++t) {
          std::uint64_t count = 0;
          const bool earlier = t == messages_place() && value.empty();  // a version that did not count messages
          if (!earlier && !ConsumeVarint(value, count)) return damaged;
          one.expected.push_back(static_cast<std::int64_t>(count));
        }
      } else if (kind == kEventEntry) {
        if (key.size() != 10 || TableOfRowId(key) >= static_cast<int>(one.arrived.size())) return damaged;
        const int table = TableOfRowId(key);
        one.events.emplace(table, static_cast<std::int64_t>(ReadBigEndian64(key.data() + 2)));
        ++one.arrived[static_cast<std::size_t>(table)];
      } else if (kind == kRowEntry) {
        NoteRow(id, one, key);
      } else {
        std::string_view value = cursor->value();
        std::uint64_t order = 0;
        std::uint64_t time = 0;
        if (!ConsumeVarint(value, order) || !ConsumeVarint(value, time)) return damaged;
        one.said = {std::string(value), static_cast<std::int64_t>(time)};
        one.said_order = static_cast<std::int64_t>(order);
      }
    }
  }
  changed_.clear();
  return absl::OkStatus();
}

}  // namespace daybook::cdc::internal
