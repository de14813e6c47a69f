#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/synchronization/blocking_counter.h"
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/identity.h"
#include "beneficiary/migration/compat/compat.h"
#include "beneficiary/migration/merge/bos_ids.h"
#include "beneficiary/migration/merge/client.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/strings.h"
#include "daybook/base/uuid_source.h"
#include "floors/bare_beast.h"
#include "harness/http_load.h"
#include "micro/samples.h"
#include "scenarios/beneficiary_app.h"
#include "scenarios/scenarios.h"

namespace daybook::bench {
namespace {

constexpr int kClients = 200;
constexpr int kPerClient = 50;
constexpr int kConnections = 64;

std::string ClientRef(int client) { return absl::StrFormat("EBPCLI%06d", client); }

void Sync(daybook::app::Engine& engine, int client, absl::BlockingCounter& open) {
  const auto done = [&open](absl::StatusOr<runtime::CommandOutcome> outcome) {
    DAYBOOK_CHECK(outcome.ok(), outcome.status().ToString());
    open.DecrementCount();
  };
  beneficiary::commands::v1::SyncClient listed;
  listed.set_instance("uk");
  listed.set_legacy_id(absl::StrCat(client));
  listed.set_client_id(ClientRef(client));
  const Uuid id = NameBasedUuid(beneficiary::kNamespace, beneficiary::BosClientName("uk", listed.legacy_id()));
  engine.executor<beneficiary::Client>().Execute(id.ToString(), listed, {}, done);
  for (int i = 0; i < kPerClient; ++i) {
    beneficiary::commands::v1::SyncFromBos sync;
    sync.set_instance("uk");
    sync.set_legacy_id(absl::StrCat(client * 1000 + i));
    *sync.mutable_image() = SampleImage();
    sync.mutable_image()->set_client_id(ClientRef(client));
    const Uuid key = NameBasedUuid(beneficiary::kNamespace, beneficiary::BosBeneficiaryName("uk", sync.legacy_id()));
    engine.executor<beneficiary::Beneficiary>().Execute(key.ToString(), sync, {}, done);
  }
}

// Stores all clients in the directory, and returns the body of one client's page.
std::string Fill(const App& app, const std::string& directory) {
  auto engine = app.Open({.data_dir = directory});
  DAYBOOK_CHECK(engine.ok(), engine.status().ToString());
  for (int client = 0; client < kClients; ++client) {
    absl::BlockingCounter open(kPerClient + 1);
    Sync(**engine, client, open);
    open.Wait();
  }
  projection::ProjectionRunner& models = (*engine)->models();
  const absl::Status shown = models.WaitUntil(models.Names(), (*engine)->store().DurableWatermark(), absl::Minutes(1));
  DAYBOOK_CHECK(shown.ok(), shown.ToString());
  std::string body;
  const auto total = beneficiary::CompatQuery(*models.Model(beneficiary::CompatProjection::kName))
                         .AppendTo({.instance = "uk", .client_id = ClientRef(1)}, body);
  DAYBOOK_CHECK(total.ok() && *total == kPerClient, "the page does not contain all of the client's beneficiaries");
  return body;
}

std::string Get(int client) {
  return absl::StrCat("GET /client/beneficiaries?client_id=", ToAbsl(ClientRef(client)),
                      "&page=1&page_size=50 HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n");
}

// A service refuses reads until its read models have caught up.
void WaitUntilServed(std::uint16_t port) {
  const std::string request = Get(0);
  const auto next = [&](std::uint64_t) -> std::string_view { return request; };
  const absl::Duration until = MonotonicNow() + absl::Minutes(1);
  while (RunHttpLoad({.port = port, .connections = 1, .duration = absl::Milliseconds(50)}, next).errors > 0) {
    DAYBOOK_CHECK(MonotonicNow() < until, "the service does not serve the page");
  }
}

}  // namespace

void BenchPage(const Settings& settings, Report& report) {
  const App app = BeneficiaryApp();
  const std::string directory = NewDirectory(settings);
  const std::string body = Fill(app, directory);
  const auto service = app.Start(app::Settings::ForTests(directory));
  DAYBOOK_CHECK(service.ok(), service.status().ToString());
  const std::uint16_t port = (*service)->http_port();
  WaitUntilServed(port);
  const BareBeast bare({body});
  std::vector<std::string> requests;
  for (int client = 0; client < kClients; ++client) requests.push_back(Get(client * 7919 % kClients));
  const auto request = [&](std::uint64_t i) -> std::string_view { return requests[i % kClients]; };
  for (const int connections : {kConnections, 1}) {
    LoopResult last;
    Row row;
    row.scenario =
        absl::StrCat("client/beneficiaries of 50, ", connections, connections == 1 ? " connection" : " connections");
    row.unit = "requests/s";
    row.floor = absl::StrCat("bare Beast, the same ", body.size(), " bytes");
    row.target = 0.6;
    row = MeasurePairs(
        std::move(row), settings.rounds,
        [&] {
          last = RunHttpLoad({.port = port, .connections = connections, .duration = settings.duration}, request);
          DAYBOOK_CHECK(last.errors == 0, "a request failed");
          return last.per_second;
        },
        [&] {
          return RunHttpLoad({.port = bare.port(), .connections = connections, .duration = settings.duration}, request)
              .per_second;
        });
    row.p50_us = last.p50_us;
    row.p99_us = last.p99_us;
    report.Add(std::move(row));
  }
}

}  // namespace daybook::bench
