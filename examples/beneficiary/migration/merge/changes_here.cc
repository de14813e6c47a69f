#include "beneficiary/migration/merge/changes_here.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <unordered_set>

#include "beneficiary/domain/internal/lists.h"
#include "beneficiary/migration/merge/field_merge.h"
#include "beneficiary/migration/merge/hash.h"

namespace beneficiary::internal {

namespace {

using State = state::v1::BeneficiaryState;
using state::v1::ChangeHere;
using types::v1::ChangedHere;

constexpr int kChangesMax = 200;

template <class IsGone>
void Forget(IsGone is_gone, State& s) {
  auto& changes = *s.mutable_changes_here();
  changes.erase(std::remove_if(changes.begin(), changes.end(), is_gone), changes.end());
}

void Note(const std::string& field, std::string_view before, const ChangedHere* here, State& s) {
  if (here == nullptr) return Forget([&](const ChangeHere& change) { return change.field() == field; }, s);
  auto& changes = *s.mutable_changes_here();
  if (changes.size() >= kChangesMax) changes.DeleteSubrange(0, changes.size() - kChangesMax + 1);
  ChangeHere& change = *changes.Add();
  change.set_field(field);
  change.set_before_hash(HashOf(before));
  *change.mutable_here() = *here;
}

// Most events come from BOS and find nothing noted.
bool IsToBeNoted(const ChangedHere* here, const State& s) { return here != nullptr || !s.changes_here().empty(); }

template <class M, class Fields, class PointerOf>
void NoteTexts(const Fields& fields, const M& before, const M& after, const ChangedHere* here, PointerOf pointer_of,
               State& s) {
  for (const TextField<M>& field : fields) {
    const std::string& old = (before.*field.get)();
    if (old != (after.*field.get)()) Note(pointer_of(field.name), old, here, s);
  }
}

// One command can have thousands of events for a list, so the list is read only if it is noted.
template <class Rows>
void NoteList(const std::string& field, const Rows& before, const ChangedHere* here, State& s) {
  if (here == nullptr) return;
  const auto& changes = s.changes_here();
  const bool is_of_same_command = std::any_of(changes.begin(), changes.end(), [&](const ChangeHere& change) {
    return change.field() == field && change.here().after_revision() == here->after_revision();
  });
  if (is_of_same_command) return;
  Note(field, TextsOf(before), here, s);
  ChangeHere& noted = *s.mutable_changes_here()->rbegin();
  for (auto row = PlaceOf(before, ""); row != before.end(); ++row) noted.add_rows_from_here(HashOf(TextOf(*row)));
}

// The first change of `field` after `revision`; nullptr if there is none. nullopt: it may have been dropped.
std::optional<const ChangeHere*> NextChange(const State& s, std::int64_t revision, std::string_view field) {
  const auto& changes = s.changes_here();
  const auto is_later = [&](const ChangeHere& change) { return change.here().after_revision() >= revision; };
  if (changes.size() >= kChangesMax && is_later(changes[0])) return std::nullopt;
  const auto next = std::find_if(changes.begin(), changes.end(),
                                 [&](const ChangeHere& change) { return is_later(change) && change.field() == field; });
  return next == changes.end() ? nullptr : &*next;
}

}  // namespace

bool IsIn(std::string_view part, std::string_view field) {
  return field.starts_with(part) && (field.size() == part.size() || field[part.size()] == '/');
}

std::string AccountPointer(std::string_view account_id, std::string_view name) {
  std::string out = "/bank_accounts/";
  out.append(account_id).append("/");
  // In the API, these fields are objects.
  if (name == "correspondent_account") return out.append("correspondent/account_number");
  if (name == "correspondent_swift_code") return out.append("correspondent/swift_code");
  const std::size_t at = out.size();
  out.append(name);
  std::replace(out.begin() + static_cast<std::ptrdiff_t>(at), out.end(), '.', '/');
  return out;
}

void NoteChanges(const types::v1::Details& after, const ChangedHere* here, State& s) {
  if (!IsToBeNoted(here, s)) return;
  const types::v1::Details& before = s.details();
  NoteTexts(kDetailsTextFields, before, after, here, Below(""), s);
  if (before.type() != after.type()) Note("/type", WordOf(before.type()), here, s);
  NoteFlag("/email_notification", before.email_notification(), after.email_notification(), here, s);
}

void NoteChanges(const types::v1::Address* after, const ChangedHere* here, State& s) {
  if (!IsToBeNoted(here, s)) return;
  const types::v1::Address none;
  NoteTexts(kAddressFields, s.address(), after == nullptr ? none : *after, here, Below("/address"), s);
  NoteFlag("/address", s.has_address(), after != nullptr, here, s);
}

void NoteChanges(const types::v1::Regulatory* after, const ChangedHere* here, State& s) {
  if (!IsToBeNoted(here, s)) return;
  const types::v1::Regulatory none;
  NoteTexts(kRegulatoryFields, s.regulatory(), after == nullptr ? none : *after, here, Below("/regulatory"), s);
  NoteFlag("/regulatory", s.has_regulatory(), after != nullptr, here, s);
}

void NoteChanges(const types::v1::BankAccount& after, const ChangedHere* here, State& s) {
  if (!IsToBeNoted(here, s)) return;
  const types::v1::BankAccount* const found = FindAccountLike(s, after);
  if (found == nullptr) return;
  const types::v1::BankAccount& before = *found;
  const auto pointer_of = [&](std::string_view name) { return AccountPointer(after.id(), name); };
  NoteTexts(kAccountTextFields, before, after, here, pointer_of, s);
  NoteTexts(std::array{kSwiftCodeField}, before, after, here, pointer_of, s);
  NoteTexts(kBankFields, before.bank(), after.bank(), here, pointer_of, s);
  NoteFlag(pointer_of("default"), before.is_default(), after.is_default(), here, s);
  NoteFlag(pointer_of("active"), before.active(), after.active(), here, s);
}

void NoteChanges(const types::v1::Screening& after, const ChangedHere* here, State& s) {
  if (!IsToBeNoted(here, s) || s.screening().status() == after.status()) return;
  Note("/screening/status", WordOf(s.screening().status()), here, s);
}

void NoteFlag(std::string_view field, bool before, bool after, const ChangedHere* here, State& s) {
  if (before != after && IsToBeNoted(here, s)) Note(std::string(field), WordOf(before), here, s);
}

void NoteAliases(const ChangedHere* here, State& s) { NoteList("/aliases", s.aliases(), here, s); }

void NoteEmails(const ChangedHere* here, State& s) { NoteList("/email_addresses", s.emails(), here, s); }

void ForgetChangesUpTo(std::int64_t revision, State& s) {
  auto& changes = *s.mutable_changes_here();
  std::unordered_set<std::string_view> known;  // the fields of those behind
  for (int i = changes.size(); i-- > 0;) {
    const bool is_last = known.insert(changes[i].field()).second;
    if (!is_last && changes[i].here().after_revision() < revision) changes.DeleteSubrange(i, 1);
  }
}

void ForgetChangesOf(std::string_view field, State& s) {
  Forget([&](const ChangeHere& change) { return IsIn(field, change.field()); }, s);
}

std::int64_t ChangedAt(const State& s, std::string_view field) {
  std::int64_t last = 0;
  for (const ChangeHere& change : s.changes_here()) {
    if (IsIn(field, change.field())) last = std::max(last, change.here().at_us());
  }
  return last;
}

Had HadAt(const State& s, std::int64_t revision, std::string_view field, std::string_view theirs,
          std::string_view ours) {
  const std::optional<const ChangeHere*> next = NextChange(s, revision, field);
  if (!next) return Had::kNeither;
  if (*next == nullptr || (*next)->before_hash() == HashOf(ours)) return Had::kOurs;
  return (*next)->before_hash() == HashOf(theirs) ? Had::kTheirs : Had::kNeither;
}

bool HadRowFromHere(const State& s, std::int64_t revision, std::string_view field, std::string_view text) {
  const ChangeHere* const next = NextChange(s, revision, field).value_or(nullptr);
  if (next == nullptr) return false;
  const auto& rows = next->rows_from_here();
  return std::find(rows.begin(), rows.end(), HashOf(text)) != rows.end();
}

}  // namespace beneficiary::internal
