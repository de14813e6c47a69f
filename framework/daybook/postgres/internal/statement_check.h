#ifndef DAYBOOK_POSTGRES_INTERNAL_STATEMENT_CHECK_H_
#define DAYBOOK_POSTGRES_INTERNAL_STATEMENT_CHECK_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/engine.h"
#include "daybook/postgres/internal/checkpoints.h"
#include "daybook/postgres/internal/connection.h"
#include "daybook/postgres/internal/fold_record.h"
#include "daybook/postgres/internal/translator.h"

namespace daybook::postgres::internal {

// Compares the statements that this build makes of the applied events with their stored hashes. It compares erased
// events without their personal values. An event without a hash, which an earlier release has applied, differs.
//
// The FoldRecord says how far this build has come in each partition. The next check continues there, so it also covers
// what another build has written meanwhile. In a cluster, each partition's leader does that.
//
// Thread safety: one thread at a time. The writer continues meanwhile.
struct StatementCheck {
  // Both return the category of the first event with other statements, or "".
  absl::StatusOr<std::string> CompareSample() const;
  absl::StatusOr<std::string> CompareRest() const;

  app::Engine& engine;
  const Translator& translator;
  const Checkpoints& checkpoints;
  const FoldRecord& record;
  Connection& database;
  absl::FunctionRef<absl::Status()> pause;  // is called between pages; an error ends the check
};

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_STATEMENT_CHECK_H_
