// The program `daybook`: tools for people who write and run services with Daybook.
#include <iostream>

#include "daybook/base/log.h"
#include "daybook/tool/backup_command.h"
#include "daybook/tool/console_command.h"
#include "daybook/tool/dead_letters_command.h"
#include "daybook/tool/erasures_command.h"
#include "daybook/tool/events_command.h"
#include "daybook/tool/inspect_command.h"
#include "daybook/tool/models_command.h"
#include "daybook/tool/new_command.h"
#include "daybook/tool/promote_command.h"
#include "daybook/tool/prune_missing_command.h"
#include "daybook/tool/resync_command.h"
#include "daybook/tool/sagas_command.h"
#include "daybook/tool/state_command.h"
#include "daybook/tool/subcommand.h"
#include "daybook/tool/verify_command.h"

int main(int argc, char** argv) {
  const daybook::tool::Subcommand subcommands[] = {
      daybook::tool::NewCommand(),         daybook::tool::InspectCommand(),      daybook::tool::EventsCommand(),
      daybook::tool::StateCommand(),       daybook::tool::ModelsCommand(),       daybook::tool::SagasCommand(),
      daybook::tool::DeadLettersCommand(), daybook::tool::PruneMissingCommand(), daybook::tool::BackupCommand(),
      daybook::tool::RestoreCommand(),     daybook::tool::PromoteCommand(),      daybook::tool::VerifyCommand(),
      daybook::tool::ResyncCommand(),      daybook::tool::ErasuresCommand(),     daybook::tool::ConsoleCommand()};
  daybook::SetLogLevel(daybook::LogLevel::kError);  // each command reports what it has found
  return daybook::tool::RunSubcommand(subcommands, {argv + 1, argv + argc}, std::cout, std::cerr);
}
