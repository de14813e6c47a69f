#include "beneficiary/migration/capture/bos.h"

#include <memory>
#include <string>
#include <utility>

#include "beneficiary/commands/v1/commands.pb.h"
#include "beneficiary/migration/capture/bos_mapping.h"
#include "beneficiary/migration/capture/bos_tables.h"
#include "beneficiary/migration/capture/owners.h"
#include "beneficiary/migration/client_topics.h"
#include "beneficiary/topics.h"
#include "daybook/base/config.h"
#include "daybook/base/log.h"

DAYBOOK_FLAG(std::string, switch_admin, "BOS", "",
             "admin address of the beneficiary-switch, HOST:PORT: in a write conflict between BOS and Daybook, the "
             "side that receives the client's writes wins; empty = BOS wins");
DAYBOOK_FLAG(bool, erase_masked, "BOS", false,
             "emit BeneficiaryMasked when BOS masks a beneficiary, so that the sweep erases its earlier values; all "
             "readers of the events must know this type first");

namespace beneficiary {

using daybook::capture::Database;

namespace {

Database::OwnerOf OwnersOfSwitch() {
  const std::string address = daybook::FlagValue(FLAGS_switch_admin);
  if (address.empty()) return nullptr;
  absl::StatusOr<std::unique_ptr<Owners>> started = Owners::Start(address);
  if (!started.ok()) {
    daybook::Log(daybook::LogLevel::kError,
                 "--switch_admin cannot be used: BOS is treated as the system of record for all clients",
                 {{"error", started.status().ToString()}});
    return nullptr;
  }
  return [owners = std::shared_ptr<const Owners>(*std::move(started))](const daybook::cdc::Command& command) {
    commands::v1::SyncFromBos sync;
    const bool is_sync = command.type == sync.GetTypeName() && sync.ParseFromString(command.payload);
    return is_sync ? owners->Of(sync.image().client_id()) : std::string();
  };
}

}  // namespace

const Database& Bos() {
  static const Database bos = {
      .name = "bos",
      .title = "BOS",
      .service = "beneficiary",
      .catalog = BosCatalog(),
      .mappings =
          [](const std::string& instance) {
            using Masked = BeneficiaryMapping::Masked;
            const Masked masked = daybook::FlagValue(FLAGS_erase_masked) ? Masked::kErase : Masked::kKeepHistory;
            Database::Mappings mappings;  // in the order of the aggregates in BosCatalog (bos_tables.h)
            mappings.push_back(std::make_unique<BeneficiaryMapping>(instance, masked));
            mappings.push_back(std::make_unique<ClientMapping>(instance));
            return mappings;
          },
      .describe = ChangeSaidBy,
      .command_topics = {{"beneficiary", kBeneficiaryCommands}, {"client", kClientCommands}},
      .owners = OwnersOfSwitch};
  return bos;
}

}  // namespace beneficiary
