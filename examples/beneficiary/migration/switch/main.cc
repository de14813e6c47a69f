// beneficiary-switch: client/beneficiaries from BOS or from Daybook, compared while both run.
#include "beneficiary/migration/switch/mode_table.h"
#include "beneficiary/migration/switch/serve.h"
#include "beneficiary/migration/switch/settings.h"
#include "daybook/base/status.h"
#include "daybook/observe/internal/run_program.h"

int main(int argc, char** argv) {
  return daybook::observe::RunProgram(
      argc, argv,
      {.program = "beneficiary-switch",
       .about = "Serves client/beneficiaries from BOS or from Daybook, and compares the two.",
       .version = BENEFICIARY_VERSION,
       .env_prefix = "SWITCH"},
      beneficiary::switching::ReadSettings, [](const beneficiary::switching::Settings& settings) {
        if (settings.init) return beneficiary::switching::Init(settings);
        DAYBOOK_RETURN_IF_ERROR(beneficiary::switching::CheckDataDirectory(settings));
        return daybook::app::ServeUntilShutdown(
            {"beneficiary-switch", BENEFICIARY_VERSION, ""},
            {settings.wait_for_data ? settings.data_dir : "", settings.edges.admin_address,
             beneficiary::switching::ModeTable::CheckIsFree, settings.edges.admin_tls},
            [&settings](daybook::app::Host& host) { return beneficiary::switching::Serve(settings, host); });
      });
}
