#ifndef DAYBOOK_CONSOLIDATION_REFERENCES_QUESTIONS_H_
#define DAYBOOK_CONSOLIDATION_REFERENCES_QUESTIONS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "consolidation/postgres.h"
#include "consolidation/references/sample.h"
#include "consolidation/schema.h"
#include "tables/v1/plan.pb.h"

namespace tables {

// What neither `plan` nor `verify` can know.
inline constexpr char kUnchecked[] =
    "Not checked: keys that neither a name nor their values reveal, keys outside the database, and rules of the "
    "application other than single rows, roots and flags, unique identifiers and file names.\n";

// A likely reference, a tree or a type that a plan neither translates nor ignores.
struct Question {
  enum Evidence { kValuesOnly, kLikely, kRecognized };

  std::string setting;  // the answer is --SETTING=SUBJECT=CHOICE
  std::string subject;
  std::string proposal;  // "" if there is none
  std::string reason;
  Evidence evidence = kRecognized;
  std::string origin = {};  // the subject of another question, whose answer would also decide this one

  std::string Text() const;
};

// Judges a checked plan by its names, and by the values of the source unless that is null.
absl::StatusOr<std::vector<Question>> FindQuestions(postgres::Connection* source, const v1::Plan& plan, Extent extent);

// Records the open questions in the plan. Returns them as text, with the settings that accept all proposals.
absl::StatusOr<std::string> AskQuestions(postgres::Connection& source, const Selection& given, v1::Plan& plan);

// Fails if a plan has open questions. Logs a warning for a plan whose version cannot record them.
absl::Status CheckAnswered(const v1::Plan& plan);

}  // namespace tables

#endif  // DAYBOOK_CONSOLIDATION_REFERENCES_QUESTIONS_H_
