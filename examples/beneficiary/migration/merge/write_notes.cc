#include "beneficiary/migration/merge/write_notes.h"

#include <algorithm>
#include <limits>
#include <string_view>
#include <unordered_set>

#include "beneficiary/migration/merge/changes_here.h"
#include "beneficiary/migration/merge/hash.h"

namespace beneficiary::internal {

namespace {

using state::v1::BeneficiaryState;
using state::v1::WriteNotes;
using types::v1::BosImage;

// Of commands, and of removed rows that BOS is not known to have. A write with an older tag counts as another log's.
constexpr int kNotesMax = 1'000;

void DropFirstCommands(int count, WriteNotes& notes) {
  notes.mutable_after_revisions()->erase(notes.after_revisions().begin(), notes.after_revisions().begin() + count);
  notes.mutable_tags()->erase(notes.tags().begin(), notes.tags().begin() + count);
}

// The place in the notes of the last command that a write includes.
std::optional<int> LastCommandOf(const WriteNotes& notes, std::int64_t written_revision) {
  for (int i = std::min(notes.tags_size(), notes.after_revisions_size()); i-- > 0;) {
    if (written_revision >= kTagRange) {
      if (notes.tags(i) == written_revision % kTagRange) return i;
    } else if (notes.after_revisions(i) < written_revision) {
      if (notes.after_revisions(i) >= notes.untagged_revision()) break;
      return i;
    }
  }
  return std::nullopt;
}

// Keeps the removed rows that BOS has, and the last `recent` of the others.
void TrimRemovedRows(int recent, BeneficiaryState& s) {
  if (s.write_notes().removed_rows_size() <= recent) return;
  std::unordered_set<std::uint64_t> at_bos;
  for (const auto& row : s.bos_image().aliases()) at_bos.insert(HashOfRow(row));
  for (const auto& row : s.bos_image().emails()) at_bos.insert(HashOfRow(row));
  for (const auto& row : s.bos_image().bank_accounts()) at_bos.insert(HashOfRow(row));
  auto& removed = *s.mutable_write_notes()->mutable_removed_rows();
  const auto older_end = removed.end() - recent;
  const auto is_needless = [&](std::uint64_t hash) { return at_bos.erase(hash) == 0; };
  removed.erase(std::remove_if(removed.begin(), older_end, is_needless), older_end);
}

template <class Rows>
void FindSkipped(const BeneficiaryState& s, const std::unordered_set<std::string_view>& written, const Rows& at_bos,
                 const Rows& here, Rows& out) {
  std::unordered_set<std::string_view> keys;
  std::unordered_multiset<std::uint64_t> without_key;
  for (const auto& row : here) {
    if (row.legacy_id().empty()) {
      without_key.insert(HashOfRow(row));
    } else {
      keys.insert(row.legacy_id());
    }
  }
  for (const auto& row : at_bos) {
    if (keys.contains(row.legacy_id()) || !without_key.extract(HashOfRow(row)).empty()) continue;
    if (written.contains(NameOfRow(row)) && !WasRemovedHere(s, HashOfRow(row))) *out.Add() = row;
  }
}

}  // namespace

void NoteCommand(const types::v1::ChangedHere& here, BeneficiaryState& s) {
  WriteNotes& notes = *s.mutable_write_notes();
  if (!notes.after_revisions().empty() && *notes.after_revisions().rbegin() == here.after_revision()) return;
  if (notes.tags_size() >= kNotesMax) DropFirstCommands(1, notes);
  const std::uint64_t hash = HashOf(std::to_string(here.at_us()) + " " + std::to_string(here.after_revision()));
  notes.add_after_revisions(here.after_revision());
  notes.add_tags(static_cast<std::uint32_t>(hash % static_cast<std::uint64_t>(kTagRange)));
  if (!here.tagged() && here.after_revision() < kTagRange) notes.set_untagged_revision(here.after_revision() + 1);
}

std::int64_t LastTag(const BeneficiaryState& s) {
  return s.write_notes().tags().empty() ? 0 : *s.write_notes().tags().rbegin();
}

std::optional<std::int64_t> RevisionOfWrite(const BeneficiaryState& s, std::int64_t written_revision,
                                            std::int64_t revision) {
  if (written_revision < kTagRange && written_revision > revision) return std::nullopt;
  const std::optional<int> last = LastCommandOf(s.write_notes(), written_revision);
  if (!last) return std::nullopt;
  return std::min(s.write_notes().after_revisions(*last), std::numeric_limits<std::int64_t>::max() - 1) + 1;
}

void ForgetConfirmed(BeneficiaryState& s) {
  const std::int64_t written = s.bos_image().written_revision();
  const std::optional<int> last = LastCommandOf(s.write_notes(), written);
  if (!last) return;
  ForgetChangesUpTo(RevisionOfWrite(s, written, written).value_or(0), s);
  DropFirstCommands(*last, *s.mutable_write_notes());
  if (s.write_notes().tags_size() == 1) TrimRemovedRows(0, s);  // no other write can be on its way
}

std::uint64_t HashOfRow(const types::v1::Alias& row) { return HashOf("alias " + row.alias()); }
std::uint64_t HashOfRow(const types::v1::Email& row) { return HashOf("email " + row.email()); }
std::uint64_t HashOfRow(const types::v1::BankAccount& row) { return HashOf("account " + row.id()); }

void NoteRemoved(std::uint64_t row_hash, BeneficiaryState& s) {
  s.mutable_write_notes()->add_removed_rows(row_hash);
  const BosImage& image = s.bos_image();
  const int at_bos = image.aliases_size() + image.emails_size() + image.bank_accounts_size();
  if (s.write_notes().removed_rows_size() > 2 * (kNotesMax + at_bos)) TrimRemovedRows(kNotesMax, s);
}

void NoteRemoved(const google::protobuf::RepeatedPtrField<types::v1::Email>& after, BeneficiaryState& s) {
  std::unordered_multiset<std::string_view> kept;
  for (const types::v1::Email& row : after) kept.insert(row.email());
  for (const types::v1::Email& row : s.emails()) {
    if (kept.extract(row.email()).empty()) NoteRemoved(HashOfRow(row), s);
  }
}

bool WasRemovedHere(const BeneficiaryState& s, std::uint64_t row_hash) {
  const auto& removed = s.write_notes().removed_rows();
  return std::find(removed.begin(), removed.end(), row_hash) != removed.end();
}

std::optional<BosImage> SkippedRows(const BeneficiaryState& s) {
  const BosImage& image = s.bos_image();
  if (image.written_rows().empty()) return std::nullopt;
  const std::unordered_set<std::string_view> written(image.written_rows().begin(), image.written_rows().end());
  BosImage out;
  FindSkipped(s, written, image.aliases(), s.aliases(), *out.mutable_aliases());
  FindSkipped(s, written, image.emails(), s.emails(), *out.mutable_emails());
  FindSkipped(s, written, image.bank_accounts(), s.bank_accounts(), *out.mutable_bank_accounts());
  if (out.aliases().empty() && out.emails().empty() && out.bank_accounts().empty()) return std::nullopt;
  return out;
}

}  // namespace beneficiary::internal
