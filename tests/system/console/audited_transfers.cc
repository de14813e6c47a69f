// The transfers example, with a read model that fails on demand and has an optional second version.
#include <algorithm>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>

#include "daybook/base/config.h"
#include "daybook/core/projection.h"
#include "transfers/account.h"
#include "transfers/service.h"

DAYBOOK_FLAG(std::string, fault_file, "Test", "", "the audit fails while this file exists");
DAYBOOK_FLAG(bool, upgraded, "Test", false, "adds audit.v2, and the program's own page at /");
DAYBOOK_FLAG(bool, payee_down, "Test", false, "fails the calls to payees, and leaves their retries to the process");

namespace {

namespace http = daybook::http;

template <int kVersion>
struct Audit {
  static constexpr std::string_view kName = kVersion == 1 ? "audit.v1" : "audit.v2";

  template <class Event>
  static void On(const daybook::Recorded<Event>& recorded, daybook::ViewWriter& out) {
    if (std::filesystem::exists(daybook::FlagValue(FLAGS_fault_file))) return out.Fail("the <i>audit</i> is broken");
    out.Put(recorded.stream.text() + "/" + std::to_string(recorded.revision.value()), recorded.event.GetTypeName());
  }
};

struct OwnPage final : daybook::app::Extension {
  absl::Status Start(daybook::app::Engine& /*engine*/, daybook::app::Host& host) override {
    const auto page = [](const char* text) {
      return http::Answering(
          [text](const http::Request&) { return http::Response(http::StatusCode::kOk, "text/html", text); });
    };
    host.pages().Add(http::Method::kGet, "/", page("<form method=post><button>Close the day</button></form>"));
    host.pages().Add(http::Method::kPost, "/", page("The day is closed."));
    host.AddConsolePage("Closing", "/");
    return absl::OkStatus();
  }
};

struct PayeeDown final : daybook::app::Extension {
  absl::Status Start(daybook::app::Engine& engine, daybook::app::Host& /*host*/) override {
    if (!daybook::FlagValue(FLAGS_payee_down)) return absl::OkStatus();
    engine.processes().CarryOut("payee", {},
                                [](const auto&, auto done) { done(absl::UnavailableError("it is down")); });
    return absl::OkStatus();
  }
};

}  // namespace

int main(int argc, char** argv) {
  daybook::App app = transfers::MakeService();
  app.Project<Audit<1>, transfers::Account>().With(std::make_unique<PayeeDown>());
  // Declarations come before the settings are parsed.
  if (std::count(argv, argv + argc, std::string_view("--upgraded")) > 0) {
    app.Project<Audit<2>, transfers::Account>().Replaces<Audit<1>>().With(std::make_unique<OwnPage>());
  }
  return app.Main(argc, argv);
}
