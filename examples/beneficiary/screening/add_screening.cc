#include "beneficiary/screening/add_screening.h"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/screening/http_provider.h"
#include "beneficiary/screening/provider_desk.h"
#include "beneficiary/screening/screening.h"
#include "daybook/app/extension.h"
#include "daybook/base/config.h"
#include "daybook/base/status.h"

DAYBOOK_FLAG(std::string, screening_url, "Screening", "",
             "URL of the screening provider, which checks whether a beneficiary may be paid, such as "
             "https://screening.example/v1/checks; empty = none");
DAYBOOK_FLAG(std::string, screening_token_file, "Screening", "",
             "the token that is sent as Authorization: Bearer; empty = none");
DAYBOOK_FLAG(std::string, screening_from, "Screening", "now",
             "now, or beginning: then existing beneficiaries are screened, too. It cannot be changed later");
DAYBOOK_FLAG(absl::Duration, screening_timeout, "Screening", absl::Seconds(10),
             "timeout for a request to the provider");
DAYBOOK_FLAG(int, screening_in_flight_max, "Screening", 16, "maximum concurrent requests to the provider");
DAYBOOK_FLAG(int, screening_tries, "Screening", 10, "maximum attempts before manual review");
DAYBOOK_FLAG(absl::Duration, screening_pause, "Screening", absl::Seconds(30),
             "initial backoff after an attempt without a result; doubles with each attempt, up to 1h");

namespace beneficiary {

namespace app = daybook::app;
namespace process = daybook::process;
using daybook::FlagValue;
using screening::HttpProvider;
using screening::ProviderDesk;

namespace {

struct Options {
  screening::HttpProviderOptions provider;
  screening::v1::Patience patience;
};

// nullopt: nobody is asked, so nothing is screened.
std::optional<process::From> WhereToBegin() {
  if (FlagValue(FLAGS_screening_url).empty()) return std::nullopt;
  return FlagValue(FLAGS_screening_from) == "beginning" ? process::From::kBeginning : process::From::kNow;
}

absl::StatusOr<std::string> FirstAuthorization(const std::string& path) {
  if (path.empty()) return std::string();
  absl::StatusOr<std::string> header = screening::ReadAuthorization(path);
  if (header.ok()) return header;
  return absl::InvalidArgumentError(absl::StrCat("--screening_token_file: ", header.status().message()));
}

absl::StatusOr<int> Count(int value, std::string_view name, int max) {
  if (value >= 1 && value <= max) return value;
  return absl::InvalidArgumentError(absl::StrCat("--", daybook::ToAbsl(name), " must be 1 to ", max));
}

absl::StatusOr<absl::Duration> Time(absl::Duration value, std::string_view name) {
  if (value > absl::ZeroDuration() && value <= absl::Hours(1)) return value;
  return absl::InvalidArgumentError(absl::StrCat("--", daybook::ToAbsl(name), " must be positive and at most 1h"));
}

absl::StatusOr<Options> ReadOptions() {
  const std::string from = FlagValue(FLAGS_screening_from);
  if (from != "now" && from != "beginning") {
    return absl::InvalidArgumentError("--screening_from must be now or beginning");
  }
  Options options;
  options.provider.url = FlagValue(FLAGS_screening_url);
  options.provider.token_file = FlagValue(FLAGS_screening_token_file);
  DAYBOOK_ASSIGN_OR_RETURN(options.provider.authorization, FirstAuthorization(options.provider.token_file));
  DAYBOOK_ASSIGN_OR_RETURN(options.provider.timeout, Time(FlagValue(FLAGS_screening_timeout), "screening_timeout"));
  DAYBOOK_ASSIGN_OR_RETURN(const int in_flight,
                           Count(FlagValue(FLAGS_screening_in_flight_max), "screening_in_flight_max", 1'000));
  options.provider.connections_max = static_cast<std::size_t>(in_flight);
  DAYBOOK_ASSIGN_OR_RETURN(const int tries, Count(FlagValue(FLAGS_screening_tries), "screening_tries", 1'000));
  options.patience.set_tries_max(tries);
  DAYBOOK_ASSIGN_OR_RETURN(const absl::Duration pause, Time(FlagValue(FLAGS_screening_pause), "screening_pause"));
  options.patience.set_pause_us(absl::ToInt64Microseconds(pause));
  return options;
}

class ScreeningExtension final : public app::Extension {
 public:
  absl::Status ReadSettings(const app::Settings&) override {
    DAYBOOK_ASSIGN_OR_RETURN(options_, ReadOptions());
    if (!WhereToBegin()) return absl::OkStatus();
    absl::StatusOr<std::unique_ptr<HttpProvider>> provider = HttpProvider::Start(options_.provider);
    if (!provider.ok()) return daybook::Annotate(provider.status(), "--screening_url");
    provider_ = *std::move(provider);
    return absl::OkStatus();
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    if (provider_ == nullptr) return absl::OkStatus();
    HttpProvider& provider = host.Keep(std::move(provider_));
    ProviderDesk& desk = host.Keep(std::make_unique<ProviderDesk>(provider, options_.patience, engine, host.metrics()));
    process::CallOptions limits;
    limits.in_flight_max = options_.provider.connections_max;
    limits.time_limit = options_.provider.timeout + absl::Seconds(5);  // the provider's own limit comes first
    desk.Start(limits);
    host.AtStop([&provider] { provider.Stop(); });
    return absl::OkStatus();
  }

 private:
  Options options_;
  std::unique_ptr<HttpProvider> provider_;
};

}  // namespace

void AddScreening(daybook::App& app) {
  app.ProcessIf<Screening, Beneficiary>(WhereToBegin)
      .AcrossOwners();  // each screening changes only its own beneficiary
  app.With(std::make_unique<ScreeningExtension>());
}

}  // namespace beneficiary
