// SyncFromBos, ForgetFromBos and UndoHere: the three-way difference between the last image from BOS, the new one, and
// the state.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <variant>
#include <vector>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/internal/lists.h"
#include "beneficiary/domain/screening_rules.h"
#include "beneficiary/migration/merge/agreed.h"
#include "beneficiary/migration/merge/bos_image.h"
#include "beneficiary/migration/merge/changes_here.h"
#include "beneficiary/migration/merge/conflicts.h"
#include "beneficiary/migration/merge/field_merge.h"
#include "beneficiary/migration/merge/masking.h"
#include "beneficiary/migration/merge/rescreening.h"
#include "beneficiary/migration/merge/write_notes.h"

namespace beneficiary {

namespace {

using State = Beneficiary::State;
using Event = Beneficiary::Event;
using internal::TextOf;
using types::v1::BankAccount;
using types::v1::BosImage;

// Whose write the new image is the first to show.
enum class NewWrite { kNone, kOwn, kOfOtherLog };

struct ThreeWay {
  const BosImage& base;    // what both sides agreed on last
  const BosImage& theirs;  // the new image
  const State& ours;
  std::int64_t updated_at_us;  // of the beneficiary after the sync
  NewWrite write;
  internal::Conflicts& conflicts;

  // Whether a row of BOS was written by this service, and this log has removed it.
  template <class Row>
  bool IsWrittenAndRemoved(const Row& row) const {
    const auto& written = theirs.written_rows();
    return internal::WasRemovedHere(ours, internal::HashOfRow(row)) &&
           std::find(written.begin(), written.end(), internal::NameOfRow(row)) != written.end();
  }
};

// A value after the sync. Of two flags that both sides have changed, both are the same.
template <class Value>
Value Merged(const ThreeWay& w, std::string_view name, const Value& base, const Value& theirs, const Value& ours) {
  if (theirs == base || theirs == ours) return ours;
  if (ours == base) return theirs;
  const std::string field = internal::Below("")(name);
  return w.conflicts.TakesTheirs(field, internal::WordOf(theirs), internal::WordOf(ours)) ? theirs : ours;
}

template <class Message>
bool SameBytes(const Message& a, const Message& b) {
  return a.SerializeAsString() == b.SerializeAsString();
}

void MergeClient(const ThreeWay& w, std::vector<Event>& out) {
  const std::string client_id = Merged(w, "client_id", w.base.client_id(), w.theirs.client_id(), w.ours.client_id());
  if (client_id == w.ours.client_id()) return;
  events::v1::MovedToClient e;
  e.set_client_id(client_id);
  e.set_previous_client_id(w.ours.client_id());
  e.set_updated_at_us(w.updated_at_us);
  out.emplace_back(std::move(e));
}

void MergeDetails(const ThreeWay& w, std::vector<Event>& out) {
  const types::v1::Details& base = w.base.details();
  const types::v1::Details& theirs = w.theirs.details();
  const types::v1::Details& ours = w.ours.details();
  events::v1::DetailsAmended e;
  *e.mutable_details() = ours;
  for (const internal::DetailsField& field : internal::kDetailsTextFields) {
    if (!IsDetailAtBos(field.name)) continue;
    *(e.mutable_details()->*field.edit)() =
        Merged(w, field.name, (base.*field.get)(), (theirs.*field.get)(), (ours.*field.get)());
  }
  e.mutable_details()->set_type(Merged(w, "type", base.type(), theirs.type(), ours.type()));
  e.mutable_details()->set_email_notification(Merged(w, "email_notification", base.email_notification(),
                                                     theirs.email_notification(), ours.email_notification()));
  const std::vector<std::string> changed = internal::ChangedFields(w.ours.details(), e.details());
  if (changed.empty()) return;
  e.mutable_changed()->Add(changed.begin(), changed.end());
  e.set_updated_at_us(w.updated_at_us);
  out.emplace_back(std::move(e));
}

template <class Part>
bool SamePart(const Part* a, const Part* b) {
  if (a == nullptr || b == nullptr) return a == b;
  return internal::ChangedFields(*a, *b).empty();
}

template <class Part>
std::string SummaryOf(const Part* part) {
  return part == nullptr ? "" : internal::SummaryOf(*part);
}

// A part that may be absent (nullptr). One that comes or goes is taken or left as a whole.
template <class Part>
std::optional<Part> MergePart(const ThreeWay& w, const std::string& pointer, const Part* base, const Part* theirs,
                              const Part* ours) {
  const auto copy = [](const Part* one) { return one == nullptr ? std::nullopt : std::optional<Part>(*one); };
  if (SamePart(base, theirs) || SamePart(theirs, ours)) return copy(ours);
  if (SamePart(base, ours)) return copy(theirs);
  if (theirs == nullptr || ours == nullptr) {
    return copy(w.conflicts.TakesTheirsOfRemoval(pointer, SummaryOf(theirs), SummaryOf(ours)) ? theirs : ours);
  }
  if (base == nullptr) {
    return copy(w.conflicts.TakesTheirs(pointer, SummaryOf(theirs), SummaryOf(ours)) ? theirs : ours);
  }
  std::optional<Part> merged = *ours;
  internal::MergeChanged(
      *base, *theirs,
      [&](std::string_view field, const std::string& at_bos, const std::string& here) {
        return w.conflicts.TakesTheirs(internal::Below(pointer)(field), at_bos, here);
      },
      *merged);
  return merged;
}

// The names of what changes between two parts; nullopt if nothing does.
template <class Part>
std::optional<std::vector<std::string>> PartChanges(const Part* before, const std::optional<Part>& after) {
  const Part none;
  std::vector<std::string> changed =
      internal::ChangedFields(before == nullptr ? none : *before, after.has_value() ? *after : none);
  if (changed.empty() && (before != nullptr) == after.has_value()) return std::nullopt;
  return changed;
}

void MergeAddress(const ThreeWay& w, std::vector<Event>& out) {
  const auto* ours = w.ours.has_address() ? &w.ours.address() : nullptr;
  const auto merged = MergePart(w, "/address", w.base.has_address() ? &w.base.address() : nullptr,
                                w.theirs.has_address() ? &w.theirs.address() : nullptr, ours);
  const auto changed = PartChanges(ours, merged);
  if (!changed.has_value()) return;
  events::v1::AddressChanged e;
  if (merged.has_value()) *e.mutable_address() = *merged;
  e.mutable_changed()->Add(changed->begin(), changed->end());
  out.emplace_back(std::move(e));
}

void MergeRegulatory(const ThreeWay& w, std::vector<Event>& out) {
  const auto* ours = w.ours.has_regulatory() ? &w.ours.regulatory() : nullptr;
  const auto merged = MergePart(w, "/regulatory", w.base.has_regulatory() ? &w.base.regulatory() : nullptr,
                                w.theirs.has_regulatory() ? &w.theirs.regulatory() : nullptr, ours);
  const auto changed = PartChanges(ours, merged);
  if (!changed.has_value()) return;
  events::v1::RegulatoryDetailsChanged e;
  if (merged.has_value()) *e.mutable_regulatory() = *merged;
  e.mutable_changed()->Add(changed->begin(), changed->end());
  out.emplace_back(std::move(e));
}

template <class Row>
using Rows = google::protobuf::RepeatedPtrField<Row>;

template <class Row>
struct RowChanges {
  std::vector<Row> removed;  // rows of ours
  std::vector<Row> added;    // rows of theirs
};

// Aliases and e-mails: a row is known by its legacy id, and a row added here by its text.
template <class Row>
class RowMerge {
 public:
  RowMerge(const ThreeWay& w, const Rows<Row>& base, const Rows<Row>& theirs, const Rows<Row>& ours)
      : w_(w), base_(base), theirs_(theirs) {
    for (int i = ours.size(); i-- > 0;) ours_[{TextOf(ours[i]), ours[i].legacy_id()}].push_back(&ours[i]);
    for (const Row& row : theirs) texts_at_bos_.insert(TextOf(row));
  }

  RowChanges<Row> Run() {
    const auto base_by_id = ById(base_);
    const auto theirs_by_id = ById(theirs_);
    for (const Row& row : base_) {
      if (!Untouched(row, theirs_by_id)) RemoveGone(row);
    }
    for (const Row& row : theirs_) {
      if (!Untouched(row, base_by_id)) Add(row);
    }
    return std::move(changes_);
  }

 private:
  using Index = std::unordered_map<std::string_view, const Row*>;

  static Index ById(const Rows<Row>& rows) {
    Index out;
    for (const Row& row : rows) out.emplace(row.legacy_id(), &row);
    return out;
  }

  static bool Untouched(const Row& row, const Index& other) {
    const auto it = other.find(row.legacy_id());
    return it != other.end() && TextOf(*it->second) == TextOf(row);
  }

  // True if ours had such a row.
  bool RemoveOurs(std::string_view text, std::string_view legacy_id) {
    const auto it = ours_.find({text, legacy_id});
    if (it == ours_.end() || it->second.empty()) return false;
    changes_.removed.push_back(*it->second.back());
    it->second.pop_back();
    return true;
  }

  // What BOS deleted goes, also if it was removed here and added again since. With a new write, the removal here is
  // what BOS has done.
  void RemoveGone(const Row& row) {
    if (RemoveOurs(TextOf(row), row.legacy_id())) {
      gone_.insert(TextOf(row));
      return;
    }
    if (w_.write == NewWrite::kNone && !texts_at_bos_.contains(TextOf(row))) RemoveOurs(TextOf(row), "");
  }

  // The same text added here and at BOS is one row: it moves to its place among the legacy ones. An echo does not bring
  // back a row that was removed since. Another log may have added the same text again.
  void Add(const Row& row) {
    const bool was_here = RemoveOurs(TextOf(row), "") || gone_.contains(TextOf(row));
    if (w_.write == NewWrite::kOwn && !was_here && w_.IsWrittenAndRemoved(row)) return;
    changes_.added.push_back(row);
  }

  const ThreeWay& w_;
  const Rows<Row>& base_;
  const Rows<Row>& theirs_;
  std::map<std::pair<std::string_view, std::string_view>, std::vector<const Row*>> ours_;  // the first one last
  std::unordered_set<std::string_view> texts_at_bos_;
  std::unordered_set<std::string_view> gone_;  // of rows that went here because they went at BOS
  RowChanges<Row> changes_;
};

void MergeEmails(const ThreeWay& w, std::vector<Event>& out) {
  const auto changes = RowMerge(w, w.base.emails(), w.theirs.emails(), w.ours.emails()).Run();
  if (changes.removed.empty() && changes.added.empty()) return;
  events::v1::EmailAddressesChanged e;
  std::map<std::pair<std::string_view, std::string_view>, int> removed;
  for (const types::v1::Email& row : changes.removed) ++removed[{row.email(), row.legacy_id()}];
  for (const types::v1::Email& row : w.ours.emails()) {
    const auto found = removed.find({row.email(), row.legacy_id()});
    if (found == removed.end() || found->second-- <= 0) *e.add_emails() = row;
  }
  for (const types::v1::Email& row : changes.added) internal::InsertInOrder(*e.mutable_emails(), row);
  out.emplace_back(std::move(e));
}

void MergeAliases(const ThreeWay& w, std::vector<Event>& out) {
  const auto changes = RowMerge(w, w.base.aliases(), w.theirs.aliases(), w.ours.aliases()).Run();
  for (const types::v1::Alias& row : changes.removed) {
    events::v1::AliasRemoved e;
    *e.mutable_alias() = row;
    out.emplace_back(std::move(e));
  }
  for (const types::v1::Alias& row : changes.added) {
    events::v1::AliasAdded e;
    *e.mutable_alias() = row;
    out.emplace_back(std::move(e));
  }
}

class AccountsById {
 public:
  explicit AccountsById(const Rows<BankAccount>& accounts) {
    for (const BankAccount& account : accounts) by_id_.emplace(account.id(), &account);
  }
  // nullptr if there is none.
  const BankAccount* Find(std::string_view id) const {
    const auto found = by_id_.find(id);
    return found == by_id_.end() ? nullptr : found->second;
  }

 private:
  std::unordered_map<std::string_view, const BankAccount*> by_id_;
};

// Whether an account that BOS has, and that is not here, comes from there. `base` is nullptr if BOS did not have it
// before.
bool ComesBack(const ThreeWay& w, const BankAccount* base, const BankAccount& theirs) {
  if (base == nullptr) return w.write == NewWrite::kNone || !w.IsWrittenAndRemoved(theirs);
  // Removed here. A change to what all accounts share does not bring it back.
  if (!internal::OwnRowDiffers(*base, theirs)) return false;
  return w.conflicts.TakesTheirsOfRemoval("/bank_accounts/" + theirs.id(), internal::SummaryOf(theirs), "");
}

// Whether an account that is gone at BOS stays here: it has changed since BOS had it as `base`.
bool StaysWithoutBos(const ThreeWay& w, const BankAccount& base, const BankAccount& ours) {
  if (internal::ChangedFields(base, ours).empty()) return false;
  return !w.conflicts.TakesTheirsOfRemoval("/bank_accounts/" + ours.id(), "", internal::SummaryOf(ours));
}

// An account that both sides have. `base` is nullptr if BOS did not have it before.
BankAccount MergedAccount(const ThreeWay& w, const BankAccount* base, const BankAccount& theirs,
                          const BankAccount& ours) {
  if (base == nullptr) return theirs;
  BankAccount merged = ours;
  if (theirs.has_bank()) merged.mutable_bank();  // at BOS each account has one
  internal::MergeChanged(
      *base, theirs,
      [&](std::string_view field, const std::string& at_bos, const std::string& here) {
        return w.conflicts.TakesTheirs(internal::AccountPointer(ours.id(), field), at_bos, here);
      },
      merged);
  return merged;
}

Event Amended(const BankAccount& account, const std::vector<std::string>& changed) {
  events::v1::BankAccountAmended e;
  *e.mutable_bank_account() = account;
  e.mutable_changed()->Add(changed.begin(), changed.end());
  return e;
}

void MergeAccounts(const ThreeWay& w, std::vector<Event>& out) {
  std::vector<Event> amended;
  std::vector<Event> added;
  const AccountsById in_base(w.base.bank_accounts());
  const AccountsById in_theirs(w.theirs.bank_accounts());
  const AccountsById in_ours(w.ours.bank_accounts());
  for (const BankAccount& base : w.base.bank_accounts()) {
    const BankAccount* const ours = in_ours.Find(base.id());
    if (ours == nullptr || in_theirs.Find(base.id()) != nullptr) continue;
    if (StaysWithoutBos(w, base, *ours)) {
      BankAccount kept = *ours;
      kept.clear_legacy_id();  // BOS gets it as a new one
      amended.push_back(Amended(kept, {"legacy_id"}));
      continue;
    }
    events::v1::BankAccountRemoved e;
    e.set_account_id(base.id());
    e.set_legacy_id(ours->legacy_id());
    out.emplace_back(std::move(e));
  }
  for (const BankAccount& theirs : w.theirs.bank_accounts()) {
    const BankAccount* base = in_base.Find(theirs.id());
    const BankAccount* ours = in_ours.Find(theirs.id());
    if (ours == nullptr) {
      if (!ComesBack(w, base, theirs)) continue;  // removed here, untouched there
      events::v1::BankAccountAdded e;
      *e.mutable_bank_account() = theirs;
      added.emplace_back(std::move(e));
      continue;
    }
    const BankAccount merged = MergedAccount(w, base, theirs, *ours);
    const std::vector<std::string> changed = internal::ChangedFields(*ours, merged);
    if (!changed.empty()) amended.push_back(Amended(merged, changed));
  }
  std::move(amended.begin(), amended.end(), std::back_inserter(out));
  std::move(added.begin(), added.end(), std::back_inserter(out));
}

bool HasDefault(const Rows<BankAccount>& accounts) {
  return std::any_of(accounts.begin(), accounts.end(), [](const BankAccount& account) { return account.is_default(); });
}

// Each side may have made another account the default. `out` has the changes of accounts from `first` on.
void KeepOneDefault(const ThreeWay& w, std::size_t first, std::vector<Event>& out) {
  if (!HasDefault(w.ours.bank_accounts()) || !HasDefault(w.theirs.bank_accounts())) return;
  State after;
  *after.mutable_bank_accounts() = w.ours.bank_accounts();
  for (std::size_t i = first; i < out.size(); ++i) {
    std::visit([&](const auto& e) { Beneficiary::Evolve(after, e); }, out[i]);
  }
  const AccountsById in_theirs(w.theirs.bank_accounts());
  std::string at_bos;
  std::string here;
  for (const BankAccount& account : after.bank_accounts()) {
    if (!account.is_default()) continue;
    const BankAccount* const theirs = in_theirs.Find(account.id());
    (theirs != nullptr && theirs->is_default() ? at_bos : here) = account.id();
  }
  if (at_bos.empty() || here.empty()) return;
  events::v1::BankAccountMadeDefault e;
  e.set_account_id(w.conflicts.TakesTheirDefault(at_bos, here) ? at_bos : here);
  out.emplace_back(std::move(e));
}

template <class E>
Event AtTime(std::int64_t updated_at_us) {
  E e;
  e.set_updated_at_us(updated_at_us);
  return e;
}

// A block wins a conflict, whatever the times: the other value may be a provider's, or may make it ask again.
types::v1::ScreeningStatus MergedScreening(const ThreeWay& w, bool bos_blocks) {
  const auto base = w.base.screening_status();
  const auto theirs = w.theirs.screening_status();
  const auto ours = w.ours.screening().status();
  const bool is_conflict = theirs != base && ours != base && theirs != ours;
  if (!is_conflict || !(bos_blocks || IsManualBlock(w.ours.screening()))) {
    return Merged(w, "screening/status", base, theirs, ours);
  }
  w.conflicts.KeepBlock(bos_blocks ? types::v1::SIDE_BOS : types::v1::SIDE_DAYBOOK, internal::WordOf(theirs),
                        internal::WordOf(ours));
  return types::v1::SCREENING_STATUS_BLOCKED;
}

void MergeFlags(const ThreeWay& w, std::vector<Event>& out) {
  const bool bos_blocks = w.theirs.screening_status() == types::v1::SCREENING_STATUS_BLOCKED &&
                          w.base.screening_status() != types::v1::SCREENING_STATUS_BLOCKED;
  const auto status = MergedScreening(w, bos_blocks);
  if (status != w.ours.screening().status() || (bos_blocks && w.ours.screening().blocked_by_provider())) {
    events::v1::ScreeningResultRecorded e;
    *e.mutable_screening() = w.ours.screening();
    e.mutable_screening()->set_status(status);
    e.mutable_screening()->clear_review();
    e.mutable_screening()->clear_blocked_by_provider();
    e.set_updated_at_us(w.updated_at_us);
    out.emplace_back(std::move(e));
  }
  const bool active = Merged(w, "active", w.base.active(), w.theirs.active(), w.ours.active());
  if (active != w.ours.active()) {
    if (active) {
      out.push_back(AtTime<events::v1::BeneficiaryActivated>(w.updated_at_us));
    } else {
      events::v1::BeneficiaryDeactivated e;
      e.set_reason("BOS");
      e.set_updated_at_us(w.updated_at_us);
      out.emplace_back(std::move(e));
    }
  }
  const bool removed = Merged(w, "deleted", w.base.deleted(), w.theirs.deleted(), w.ours.removed());
  if (removed != w.ours.removed()) {
    out.push_back(removed ? AtTime<events::v1::BeneficiaryRemoved>(w.updated_at_us)
                          : AtTime<events::v1::BeneficiaryRestored>(w.updated_at_us));
  }
}

// What changes here, and then what was overwritten on one side.
std::vector<Event> Merge(const ThreeWay& w) {
  std::vector<Event> out;
  MergeClient(w, out);
  MergeDetails(w, out);
  MergeAddress(w, out);
  MergeEmails(w, out);
  MergeAliases(w, out);
  const std::size_t before_accounts = out.size();
  MergeAccounts(w, out);
  KeepOneDefault(w, before_accounts, out);
  MergeRegulatory(w, out);
  MergeFlags(w, out);
  for (events::v1::ConflictResolved& e : w.conflicts.Take()) out.emplace_back(std::move(e));
  return out;
}

events::v1::SyncedFromBos Synced(const BosImage& image, std::int64_t updated_at_us) {
  events::v1::SyncedFromBos e;
  *e.mutable_image() = image;
  e.set_updated_at_us(updated_at_us);
  return e;
}

// As SyncedFromBos::differing_mark. `events` are those of the sync.
std::string DifferingMark(State s, const std::vector<Event>& events, const BosImage& image) {
  for (const Event& event : events) std::visit([&](const auto& e) { Beneficiary::Evolve(s, e); }, event);
  *s.mutable_bos_image() = image;
  s.set_updated_at_us(image.updated_at_us());
  return SameBytes(ImageForBos(s), image) ? "" : MarkOf({}, s);
}

types::v1::Origin KeyAtBos(const commands::v1::SyncFromBos& c) {
  types::v1::Origin key;
  key.set_system("bos");
  key.set_instance(c.instance());
  key.set_id(c.legacy_id());
  return key;
}

events::v1::BeneficiaryRegistered RegisteredFrom(const commands::v1::SyncFromBos& c, std::string_view id) {
  const BosImage& image = c.image();
  events::v1::BeneficiaryRegistered e;
  e.set_id(std::string(id));
  e.set_client_id(image.client_id());
  *e.mutable_details() = image.details();
  if (image.has_address()) *e.mutable_address() = image.address();
  *e.mutable_aliases() = image.aliases();
  *e.mutable_emails() = image.emails();
  *e.mutable_bank_accounts() = image.bank_accounts();
  if (image.has_regulatory()) *e.mutable_regulatory() = image.regulatory();
  e.mutable_screening()->set_status(image.screening_status());
  e.set_active(image.active());
  e.set_removed(image.deleted());
  *e.mutable_origin() = KeyAtBos(c);
  e.set_created_at_us(image.created_at_us());
  e.set_updated_at_us(image.updated_at_us());
  return e;
}

}  // namespace

// Emits what BOS has changed since the image in the state, and then SyncedFromBos. Equal images give Unchanged.
//
// A change on only one side stays. If both sides have changed a field, the later commit wins. The owner's side wins if
// the times are unknown or too close, or if one side has removed a part that the other has changed. Each overwritten
// value is in a ConflictResolved. A change of a bank that accounts share does not bring back a removed account.
//
// The first image with a write-back undoes no later change of this service, and brings the key of a beneficiary that
// was created here. A write-back from another log, such as this service before a restore, counts as a change of BOS.
// Rows that an earlier release left out of this log are added, even if the images are equal.
//
// With `erase_masked`, masking wins over this service's changes, and BeneficiaryMasked precedes SyncedFromBos.
Beneficiary::Decision Beneficiary::Decide(const State& s, const commands::v1::SyncFromBos& c, const Context& context) {
  const BosImage& image = c.image();
  const bool masks = c.erase_masked() && internal::IsNewlyMasked(s, image);
  if (s.lifecycle() != State::LIFECYCLE_REGISTERED) {
    std::vector<Event> out = {RegisteredFrom(c, context.stream.key())};
    if (masks) out.emplace_back(internal::MaskedAfter(s, out));
    out.emplace_back(Synced(image, image.updated_at_us()));
    return Decision(std::move(out));
  }
  if (image.written_revision() < s.bos_image().written_revision()) {
    // BOS has recreated the row. What was written to the old one has come back all the same.
    commands::v1::SyncFromBos again = c;
    again.mutable_image()->set_written_revision(s.bos_image().written_revision());
    return Decide(s, again, context);
  }
  const bool has_skipped_rows = internal::SkippedRows(s).has_value();
  const types::v1::Origin key = KeyAtBos(c);
  const bool has_new_key = image.written_revision() > 0 && !SameBytes(s.has_at_bos() ? s.at_bos() : s.origin(), key);
  if (s.has_bos_image() && SameBytes(s.bos_image(), image) && !has_skipped_rows && !has_new_key && !masks)
    return daybook::Unchanged{};
  const bool row_touched = image.updated_at_us() != s.bos_image().updated_at_us();
  NewWrite write = NewWrite::kNone;
  std::optional<std::int64_t> told;
  if (image.written_revision() > s.bos_image().written_revision()) {
    told = internal::RevisionOfWrite(s, image.written_revision(), static_cast<std::int64_t>(context.revision.value()));
    write = told ? NewWrite::kOwn : NewWrite::kOfOtherLog;
  }
  std::optional<BosImage> agreed;
  if (write != NewWrite::kNone || has_skipped_rows) agreed = internal::AgreedOn(s, image, told);
  if (masks) agreed = internal::BaseForMasking(s, agreed.value_or(s.bos_image()));
  const BosImage& base = agreed ? *agreed : s.bos_image();
  const std::int64_t updated_at_us = row_touched ? image.updated_at_us() : s.updated_at_us();
  internal::Conflicts conflicts(c, s);
  const ThreeWay w{base, image, s, updated_at_us, masks ? NewWrite::kNone : write, conflicts};
  std::vector<Event> out = Merge(w);
  events::v1::SyncedFromBos synced = Synced(image, w.updated_at_us);
  if (has_new_key) *synced.mutable_at_bos() = key;
  if (write == NewWrite::kOfOtherLog && s.has_write_notes()) synced.set_differing_mark(DifferingMark(s, out, image));
  // With a mark, write-back may first undo what differs. The screening process then makes it pending.
  if (synced.differing_mark().empty() && !(s.removed() && image.deleted())) AddPendingForImage(s, image, context, out);
  if (masks) out.emplace_back(internal::MaskedAfter(s, out));
  out.emplace_back(std::move(synced));
  return Decision(std::move(out));
}

// A hard delete always wins. The changes that never reached BOS are in ConflictResolved events.
Beneficiary::Decision Beneficiary::Decide(const State& s, const commands::v1::ForgetFromBos& c, const Context&) {
  if (s.lifecycle() != State::LIFECYCLE_REGISTERED) return daybook::Unchanged{};
  if (s.has_at_bos() && s.at_bos().id() != c.legacy_id()) return daybook::Unchanged{};  // BOS has given it another key
  std::vector<Event> out;
  for (events::v1::ConflictResolved& e : internal::LostWith(s)) out.emplace_back(std::move(e));
  out.emplace_back(events::v1::BeneficiaryPurged());
  return Decision(std::move(out));
}

// Gives up changes that BOS has refused. A beneficiary that BOS never had is purged.
Beneficiary::Decision Beneficiary::Decide(const State& s, const commands::v1::UndoHere& c, const Context& context) {
  if (s.lifecycle() != State::LIFECYCLE_REGISTERED) return daybook::Unchanged{};
  if (!c.seen().empty() && c.seen() != MarkOf(c.parts(), s)) {
    return daybook::Reject{
        daybook::Code::kFailedPrecondition, "CHANGED_SINCE", "What was to be undone has changed since.", {}};
  }
  if (!s.has_bos_image()) {
    const bool is_whole = c.parts().empty() || std::count(c.parts().begin(), c.parts().end(), "client_id") > 0;
    if (is_whole) return daybook::Emit(events::v1::BeneficiaryPurged());
    return daybook::Reject{daybook::Code::kFailedPrecondition,
                           "NOT_AT_BOS",
                           "BOS does not have this beneficiary, so it can only be undone as a whole.",
                           {}};
  }
  // As if BOS had had these parts as they are here, and had changed them to what it has: no conflict.
  BosImage before = ImageForBos(s);
  if (!c.parts().empty()) {
    before = s.bos_image();
    TakeParts(c.parts(), ImageForBos(s), before);
  }
  const commands::v1::SyncFromBos none;
  internal::Conflicts conflicts(none, s);
  std::vector<Event> out = Merge({before, s.bos_image(), s, s.bos_image().updated_at_us(), NewWrite::kNone, conflicts});
  if (out.empty()) return daybook::Unchanged{};
  AddPendingForImage(s, s.bos_image(), context, out);
  return Decision(std::move(out));
}

}  // namespace beneficiary
