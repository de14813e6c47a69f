#include "daybook/projection/internal/word_index.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::projection::internal {

namespace {

constexpr std::size_t kInitialsSkippedMax = 200'000;
constexpr std::size_t kRangeEntriesMax = 50'000;  // they stay in memory
constexpr std::size_t kRareWordRowsMax = 64;      // reading more costs more than two seeks
// Most prefixes match one word, and this completes its range.
constexpr std::size_t kFirstRangeEntries = kRareWordRowsMax + 2;

std::string InitialTerm(const std::string& term, std::string_view word) {
  std::size_t bytes = 1;
  while (bytes < word.size() && (static_cast<unsigned char>(word[bytes]) & 0xc0U) == 0x80U) ++bytes;
  return absl::StrCat(term, ToAbsl(word.substr(0, bytes)));
}

}  // namespace

void AddWordEntries(const std::string& term, const std::set<std::string_view>& words,
                    std::vector<IndexEntry>& entries) {
  std::size_t initial = entries.size();
  for (const std::string_view word : words) {
    std::string initial_term = InitialTerm(term, word);
    if (initial == entries.size() || entries[initial].term != initial_term) {
      initial = entries.size();
      entries.push_back({std::move(initial_term)});
    }
    absl::StrAppend(&entries[initial].value, " ", ToAbsl(word));
    entries.push_back({term, std::string(word) + '\0'});
  }
}

PrefixSearch::PrefixSearch(IndexScan& scan, const WordPrefix& wanted)
    : scan_(scan),
      listed_(" " + wanted.prefix),
      initial_(scan),
      word_offset_(IndexEntryPrefix(wanted.term).size()),
      range_prefix_(IndexEntryPrefix(wanted.term) + wanted.prefix),
      frequent_(scan) {
  initial_.Add(IndexEntryPrefix(InitialTerm(wanted.term, wanted.prefix)));
}

absl::StatusOr<std::string_view> PrefixSearch::Seek(std::string_view from) {
  for (std::string next(from); !is_range_complete_; next.push_back('\0')) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::string_view position, initial_.Seek(next));
    if (position.empty() || initial_.value().find(listed_) != std::string_view::npos) return position;
    if (++scan_.initials_skipped > kInitialsSkippedMax) return position;
    next = position;
    if (scan_.initials_skipped > kRangeEntriesMax) continue;
    for (std::size_t left = range_ == nullptr ? kFirstRangeEntries : 1; left > 0 && !is_range_complete_; --left) {
      DAYBOOK_RETURN_IF_ERROR(ReadRangeEntry(from));
    }
  }
  return SeekInRange(from);
}

absl::Status PrefixSearch::ReadRangeEntry(std::string_view from) {
  if (range_ == nullptr) range_ = scan_.model.ScanPrefix(range_prefix_);
  DAYBOOK_ASSIGN_OR_RETURN(const bool more, range_->Next());
  if (!more) {
    is_range_complete_ = true;
    range_.reset();
    return absl::OkStatus();
  }
  const std::string_view key = range_->key();
  const std::string_view word = key.substr(0, key.find('\0', word_offset_) + 1);
  word_entries_ = word == word_ ? word_entries_ + 1 : 1;
  word_ = word;
  if (word_entries_ > kRareWordRowsMax) {
    if (!daybook::internal::SeededBug("frequent_words_lost")) frequent_.Add(word_);
    range_ = scan_.model.Scan(store::PrefixEnd(word_), store::PrefixEnd(range_prefix_));
    return absl::OkStatus();
  }
  const std::string_view position = key.substr(word.size());
  if (position >= from && (scan_.end.empty() || position < scan_.end)) rare_.emplace(position);
  return absl::OkStatus();
}

absl::StatusOr<std::string_view> PrefixSearch::SeekInRange(std::string_view from) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string_view frequent, frequent_.Seek(from));
  const auto rare = rare_.lower_bound(from);
  return rare != rare_.end() && (frequent.empty() || *rare < frequent) ? std::string_view(*rare) : frequent;
}

}  // namespace daybook::projection::internal
