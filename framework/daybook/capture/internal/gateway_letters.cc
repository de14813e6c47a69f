#include "daybook/capture/internal/gateway_letters.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/dead_letter_topics.h"
#include "daybook/capture/internal/dead_letter_files.h"
#include "daybook/capture/internal/replay.h"

namespace daybook::capture {

namespace {

constexpr absl::Duration kSendTimeout = absl::Minutes(1);

void AddFiles(bus::Bus& bus, const GatewayLettersOptions& options, app::Host& host) {
  std::vector<DeadLetterFiles::Source> files;
  for (const Source& source : options.sources) {
    files.push_back(
        {absl::StrCat(options.database->name, "-", source.instance), [&bus, source](const bus::OutgoingRecord& record) {
           return SendToReplay(bus, source, {record}, kSendTimeout);
         }});
  }
  host.AddDeadLetters(host.Keep(std::make_unique<DeadLetterFiles>(options.data_dir, std::move(files))));
}

}  // namespace

absl::StatusOr<bus::DeadLetterBox*> AddGatewayLetters(bus::Bus& bus, const GatewayLettersOptions& options,
                                                      app::Host& host) {
  AddFiles(bus, options, host);
  if (options.records == GatewayLettersOptions::Kept::kInFiles) return nullptr;
  bus::DeadLetterTopicsOptions letters;
  letters.name = options.database->service + "-gateway";
  for (const Source& source : options.sources) {
    for (std::string& topic : CapturedTopics(*options.database, source)) {
      letters.sent_to[topic] = ReplayTopic(source);
      letters.topics.push_back(std::move(topic));
    }
  }
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<bus::DeadLetterTopics> started,
                           bus::DeadLetterTopics::Start(std::move(letters), bus));
  bus::DeadLetterTopics& kept = host.Keep(std::move(started));
  host.AddDeadLetters(kept);
  return &kept;
}

}  // namespace daybook::capture
