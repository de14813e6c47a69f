#include "beneficiary/migration/switch/writes.h"

#include <utility>

#include "beneficiary/migration/switch/write_admin.h"
#include "daybook/base/status.h"

namespace beneficiary::switching {

absl::StatusOr<std::unique_ptr<Writes>> Writes::Start(const std::string& data_dir, const SwitchOptions& options,
                                                      const daybook::Clock& clock, OnResult on_result) {
  std::unique_ptr<Writes> writes(new Writes());
  DAYBOOK_ASSIGN_OR_RETURN(writes->modes_, ModeTable::Open(data_dir, Mode::kBos, clock, ModesOf::kWrites));
  DAYBOOK_ASSIGN_OR_RETURN(writes->retries_, RetryMemory::Open(data_dir, clock));
  DAYBOOK_ASSIGN_OR_RETURN(writes->sides_, TwoSides::Start(options, clock));
  DAYBOOK_ASSIGN_OR_RETURN(
      writes->switch_, WriteSwitch::Start(options, {*writes->modes_, writes->gate_, *writes->retries_, *writes->sides_,
                                                    std::move(on_result)}));
  writes->mover_ = std::make_unique<Mover>(options, *writes->modes_, writes->gate_, *writes->sides_, clock);
  return writes;
}

Writes::~Writes() { Stop(); }

void Writes::AddAdmin(std::vector<std::string> host_names, daybook::http::Router& router) {
  AddWriteAdmin({*modes_, *mover_, gate_, std::move(host_names)}, router);
}

void Writes::Stop() {
  // What the mover waits for ends first; the writes that it holds are then sent.
  if (sides_ != nullptr) sides_->Stop();
  if (mover_ != nullptr) mover_->Stop();
  if (switch_ != nullptr) switch_->Stop();
}

}  // namespace beneficiary::switching
