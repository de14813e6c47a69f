#include "beneficiary/migration/write_back/add_write_back.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/migration/write_back/bos_desk.h"
#include "beneficiary/migration/write_back/history.h"
#include "beneficiary/migration/write_back/queue_page.h"
#include "beneficiary/migration/write_back/write_back.h"
#include "daybook/app/extension.h"
#include "daybook/base/config.h"
#include "daybook/base/status.h"
#include "daybook/http/client.h"

DAYBOOK_FLAG(std::string, write_back_address, "Write-back", "",
             "the BOS that changes made here are written back to, HOST:PORT; empty = none");
DAYBOOK_FLAG(std::string, write_back_instance, "Write-back", "",
             "the instance of that BOS, as in --bos. Beneficiaries of other instances are not sent to it");
DAYBOOK_FLAG(bool, write_back_tls, "Write-back", false, "use TLS for connections to that BOS");
DAYBOOK_FLAG(absl::Duration, write_back_timeout, "Write-back", absl::Seconds(10), "timeout for a request to BOS");
DAYBOOK_FLAG(int, write_back_in_flight_max, "Write-back", 8, "maximum concurrent requests to BOS");

namespace beneficiary {

namespace app = daybook::app;
namespace http = daybook::http;
using daybook::FlagValue;

namespace {

constexpr int kInFlightMax = 1'000;

std::optional<daybook::process::From> WhereToBegin() {
  if (FlagValue(FLAGS_write_back_address).empty()) return std::nullopt;
  return daybook::process::From::kNow;
}

absl::StatusOr<http::ClientOptions> ReadOptions() {
  const int in_flight = FlagValue(FLAGS_write_back_in_flight_max);
  const absl::Duration timeout = FlagValue(FLAGS_write_back_timeout);
  if (in_flight < 1 || in_flight > kInFlightMax) {
    return absl::InvalidArgumentError(absl::StrCat("--write_back_in_flight_max must be 1 to ", kInFlightMax));
  }
  if (timeout <= absl::ZeroDuration() || timeout > absl::Hours(1)) {
    return absl::InvalidArgumentError("--write_back_timeout must be positive and at most 1h");
  }
  if (WhereToBegin() && FlagValue(FLAGS_write_back_instance).empty()) {
    return absl::InvalidArgumentError("--write_back_address needs --write_back_instance, such as uk");
  }
  // Ignoring it would let BOS win the conflicts of clients whose writes have moved.
  if (daybook::SettingText("consume_commands") == "true" &&
      !daybook::SettingText("switch_admin").value_or("").empty()) {
    return absl::InvalidArgumentError(
        "--switch_admin has no effect with --consume_commands: give it to the process with --gateway_only");
  }
  http::ClientOptions options;
  options.address = FlagValue(FLAGS_write_back_address);
  options.connections_max = static_cast<std::size_t>(in_flight);
  options.request_timeout = timeout;
  options.proxy = http::ConfiguredProxyUse();
  options.connect_timeout = std::min(options.connect_timeout, timeout);
  if (FlagValue(FLAGS_write_back_tls)) options.tls.emplace();
  return options;
}

class WriteBackExtension final : public app::Extension {
 public:
  absl::Status ReadSettings(const app::Settings&) override {
    DAYBOOK_ASSIGN_OR_RETURN(options_, ReadOptions());
    if (!WhereToBegin()) return absl::OkStatus();
    absl::StatusOr<std::unique_ptr<http::Client>> bos = http::Client::Start(options_);
    if (!bos.ok()) return daybook::Annotate(bos.status(), "--write_back_address");
    bos_ = *std::move(bos);
    return absl::OkStatus();
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    // A log in conflict is out of date, and cannot store BOS's answers.
    if (bos_ == nullptr || !engine.conflict().ok()) return absl::OkStatus();
    http::Client& bos = host.Keep(std::move(bos_));
    write_back::BosDesk& desk = host.Keep(
        std::make_unique<write_back::BosDesk>(bos, FlagValue(FLAGS_write_back_instance), engine, host.metrics()));
    daybook::process::CallOptions limits;
    limits.in_flight_max = options_.connections_max;
    limits.time_limit = options_.request_timeout + absl::Seconds(5);  // the client's own limit comes first
    desk.Start(limits);
    write_back::AddQueuePages(desk.queue(), host.pages());
    host.health().AddNote("write_back", [&desk] { return desk.queue().Problem(); });
    host.AddConsolePage("Write-back", "/write-back");
    write_back::AddHistoryPage(engine, host.pages());
    host.AtStop([&bos] { bos.Stop(); });
    return absl::OkStatus();
  }

 private:
  http::ClientOptions options_;
  std::unique_ptr<http::Client> bos_;
};

}  // namespace

void AddWriteBack(daybook::App& app) {
  app.ProcessIf<WriteBack, Beneficiary>(WhereToBegin).AcrossOwners();  // each instance changes only its own beneficiary
  app.With(std::make_unique<WriteBackExtension>());
}

}  // namespace beneficiary
