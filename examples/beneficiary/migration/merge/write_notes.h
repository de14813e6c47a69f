#ifndef BENEFICIARY_MIGRATION_MERGE_WRITE_NOTES_H_
#define BENEFICIARY_MIGRATION_MERGE_WRITE_NOTES_H_

#include <google/protobuf/repeated_ptr_field.h>

#include <cstdint>
#include <optional>
#include <string>

#include "beneficiary/state/v1/state.pb.h"
#include "beneficiary/types/v1/types.pb.h"

// Tells this log's writes to BOS from those of another log: a second follower, or this service before a restore.
//
//   1. A restored log reuses the revisions of its streams, so they cannot identify a write. BOS gets a tagged revision
//      instead: a counter times kTagRange, plus the tag of the last command that was executed here.
//   2. A write is this log's own only if the log has a command with its tag. It includes all commands up to that one.
//   3. A row of BOS counts as removed here only if this log has an event that removes it.
namespace beneficiary::internal {

inline constexpr std::int64_t kTagRange = 1'000'000'000;

// Notes the command of an event. Further events of the same command change nothing.
void NoteCommand(const types::v1::ChangedHere& here, state::v1::BeneficiaryState& s);

// The tag of the last command; 0 if there is none.
std::int64_t LastTag(const state::v1::BeneficiaryState& s);

// The revision of the stream whose changes BOS got with `written_revision`; nullopt if this log lacks that write.
// `revision` is the stream's current one.
std::optional<std::int64_t> RevisionOfWrite(const state::v1::BeneficiaryState& s, std::int64_t written_revision,
                                            std::int64_t revision);

// Forgets the notes that the state's image from BOS has made needless.
void ForgetConfirmed(state::v1::BeneficiaryState& s);

// As in BosImage::written_rows.
inline std::string NameOfRow(const types::v1::Alias& row) { return "alias:" + row.legacy_id(); }
inline std::string NameOfRow(const types::v1::Email& row) { return "email:" + row.legacy_id(); }
inline std::string NameOfRow(const types::v1::BankAccount& row) { return "bank_account:" + row.legacy_id(); }

// Identifies a row before and after it has got its key from BOS.
std::uint64_t HashOfRow(const types::v1::Alias& row);
std::uint64_t HashOfRow(const types::v1::Email& row);
std::uint64_t HashOfRow(const types::v1::BankAccount& row);

void NoteRemoved(std::uint64_t row_hash, state::v1::BeneficiaryState& s);
// Notes the e-mail addresses that the new list lacks.
void NoteRemoved(const google::protobuf::RepeatedPtrField<types::v1::Email>& after, state::v1::BeneficiaryState& s);
bool WasRemovedHere(const state::v1::BeneficiaryState& s, std::uint64_t row_hash);

// The rows of the state's image that the state lacks, although they were not removed here. Release 0.2.0 took the rows
// that another log had written for its own echo, and left them out. nullopt if there are none.
std::optional<types::v1::BosImage> SkippedRows(const state::v1::BeneficiaryState& s);

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_MIGRATION_MERGE_WRITE_NOTES_H_
