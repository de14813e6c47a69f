#ifndef DAYBOOK_BENCH_SCENARIOS_BENEFICIARY_APP_H_
#define DAYBOOK_BENCH_SCENARIOS_BENEFICIARY_APP_H_

#include "beneficiary/migration/migration.h"
#include "beneficiary/service.h"
#include "daybook/app/app.h"
#include "daybook/erasure/sweep.h"

namespace daybook::bench {

// Returns the Beneficiary service with all of its read models. Screening and write-back are off by default.
inline App BeneficiaryApp() {
  App app(beneficiary::ProgramInfo());
  beneficiary::DeclareService(app);
  beneficiary::AddMigration(app);
  app.With(erasure::Sweep());
  return app;
}

}  // namespace daybook::bench

#endif  // DAYBOOK_BENCH_SCENARIOS_BENEFICIARY_APP_H_
