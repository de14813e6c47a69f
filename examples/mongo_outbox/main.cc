// daybook-mongo publishes the changes of a MongoDB collection to Kafka, as CloudEvents.
#include <pwd.h>
#include <unistd.h>

#include <iostream>

#include "daybook/base/config.h"
#include "daybook/base/quick_mutexes.h"
#include "daybook/base/status.h"
#include "daybook/observe/program.h"
#include "mongo_outbox/backfill.h"
#include "mongo_outbox/publisher.h"
#include "mongo_outbox/sidecar.h"

namespace mongo_outbox {
namespace {

absl::StatusOr<Command> CommandOf(const std::vector<std::string>& arguments) {
  if (arguments.empty()) return Command::kServe;
  if (arguments.size() == 1 && arguments[0] == "backfill") return Command::kBackfill;
  if (arguments.size() == 1 && arguments[0] == "republish") return Command::kRepublish;
  // The message omits the argument, which could be a URI with a password.
  return absl::InvalidArgumentError("the only commands are backfill and republish; --help lists the settings");
}

absl::Status Execute(Command command, Settings settings) {
  if (command == Command::kServe) return Serve(settings);
  Outbox outbox(settings);
  DAYBOOK_ASSIGN_OR_RETURN(const Feed live, outbox.ReadFeed(kLiveFeed));
  if (!settings.format.subjects) settings.format.subjects = SubjectStyleIn(live.format);
  if (command == Command::kBackfill) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto kafka, daybook::bus::OpenKafkaBus(settings.kafka));
    DAYBOOK_RETURN_IF_ERROR(PrepareTopic(settings, *kafka, settings.topic));
    DAYBOOK_ASSIGN_OR_RETURN(const std::string summary, Backfill(settings, outbox));
    std::cout << summary << "\n";
    return absl::OkStatus();
  }
  const passwd* const account = getpwuid(getuid());
  const std::string user = account != nullptr ? account->pw_name : std::to_string(getuid());
  const std::string feed = settings.name.empty() ? kLiveFeed : BackfillFeed(settings.name);
  DAYBOOK_ASSIGN_OR_RETURN(const std::int64_t batches, outbox.Republish(feed, user));
  std::cout << "The sidecar will publish the events again. Batches marked as pending: " << batches << ".\n";
  return absl::OkStatus();
}

}  // namespace
}  // namespace mongo_outbox

int main(int argc, char** argv) {
  const daybook::ConfigOptions about{
      .program = mongo_outbox::kProgram,
      .about =
          "Publishes the changes of a MongoDB collection to Kafka, as CloudEvents.\n"
          "  daybook-mongo                                        runs the sidecar\n"
          "  daybook-mongo backfill --topic=TOPIC                 sends each existing document once\n"
          "  daybook-mongo republish --since=TIME --reason=TEXT   sends stored events again",
      .version = MONGO_OUTBOX_VERSION,
      .env_prefix = "DAYBOOK_MONGO"};
  const auto fail = [&about](const absl::Status& why, int code) {
    daybook::SayWhyItEnds(about, why);
    return code;
  };
  const auto command = mongo_outbox::CommandOf(daybook::ParseConfigOrExit(argc, argv, about));
  if (!command.ok()) return fail(command.status(), 2);
  if (const absl::Status applied = daybook::observe::ApplyProgramSettings(); !applied.ok()) return fail(applied, 2);
  const auto settings = mongo_outbox::ReadSettings(*command);
  if (!settings.ok()) return fail(settings.status(), 2);
  daybook::UseQuickMutexes();
  const absl::Status done = mongo_outbox::Execute(*command, *settings);
  return done.ok() ? 0 : fail(done, 1);
}
