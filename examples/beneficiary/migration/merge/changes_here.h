#ifndef BENEFICIARY_MIGRATION_MERGE_CHANGES_HERE_H_
#define BENEFICIARY_MIGRATION_MERGE_CHANGES_HERE_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "beneficiary/state/v1/state.pb.h"

// What was changed here, and is not known to have come to BOS: what BOS's changes are compared with.
namespace beneficiary::internal {

// Whether the JSON pointer `field` equals `part`, or points into it.
bool IsIn(std::string_view part, std::string_view field);

// "/bank_accounts/ID/NAME"; the name is as in fields.h.
std::string AccountPointer(std::string_view account_id, std::string_view name);

// Each notes the fields that the new value changes. `here`: nullptr = BOS has changed them, and what was noted of them
// goes. If an account no longer exists, `after` has only its id.
void NoteChanges(const types::v1::Details& after, const types::v1::ChangedHere* here, state::v1::BeneficiaryState& s);
void NoteChanges(const types::v1::Address* after, const types::v1::ChangedHere* here, state::v1::BeneficiaryState& s);
void NoteChanges(const types::v1::Regulatory* after, const types::v1::ChangedHere* here,
                 state::v1::BeneficiaryState& s);
void NoteChanges(const types::v1::BankAccount& after, const types::v1::ChangedHere* here,
                 state::v1::BeneficiaryState& s);
void NoteChanges(const types::v1::Screening& after, const types::v1::ChangedHere* here, state::v1::BeneficiaryState& s);
void NoteFlag(std::string_view field, bool before, bool after, const types::v1::ChangedHere* here,
              state::v1::BeneficiaryState& s);

// Each notes a list that is about to change. BOS changes single rows, so what was noted stays.
void NoteAliases(const types::v1::ChangedHere* here, state::v1::BeneficiaryState& s);
void NoteEmails(const types::v1::ChangedHere* here, state::v1::BeneficiaryState& s);

// BOS was told what there was when the stream was at this revision. Of what was changed before, only the last change of
// each field still counts: BOS may have refused it.
void ForgetChangesUpTo(std::int64_t revision, state::v1::BeneficiaryState& s);
// BOS has changed the field, or the part with all of its fields.
void ForgetChangesOf(std::string_view field, state::v1::BeneficiaryState& s);

// When the field, or a part of it, was last changed here; 0 = unknown.
std::int64_t ChangedAt(const state::v1::BeneficiaryState& s, std::string_view field);

// Which of two values a field had here at a revision.
enum class Had { kTheirs, kOurs, kNeither };
Had HadAt(const state::v1::BeneficiaryState& s, std::int64_t revision, std::string_view field, std::string_view theirs,
          std::string_view ours);
// Of a list that has changed here since the revision: whether it then had this row, which was added here.
bool HadRowFromHere(const state::v1::BeneficiaryState& s, std::int64_t revision, std::string_view field,
                    std::string_view text);

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_MIGRATION_MERGE_CHANGES_HERE_H_
