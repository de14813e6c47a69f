// The read model of BOS's list: rendering, its pages, and a rebuild. The floor of a page is the copy of its bytes into
// a new string, which every server pays.
#include <benchmark/benchmark.h>
#include <unistd.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/migration/compat/compat.h"
#include "beneficiary/migration/compat/render.h"
#include "beneficiary/migration/merge/client.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/uuid_source.h"
#include "daybook/codec/event_codec.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/projection/projector.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/rocks/rocks_key_value.h"

namespace beneficiary {
namespace {

constexpr int kClients = 100;
constexpr int kBeneficiariesPerClient = 60;

events::v1::BeneficiaryRegistered SampleBeneficiary(int n) {
  events::v1::BeneficiaryRegistered e;
  e.set_id(daybook::NameBasedUuid(daybook::kUuidNamespaceDns, std::to_string(n)).ToString());
  e.set_client_id("EBPCLI" + std::to_string(100'000 + n % kClients));
  e.mutable_details()->set_name("Acme Iberia SL " + std::to_string(n));
  e.mutable_details()->set_type(types::v1::ENTITY_TYPE_BUSINESS);
  e.mutable_details()->set_reference_information("Invoice");
  e.mutable_details()->set_reason_for_trade("supplier_payment");
  e.add_aliases()->set_alias("acme-es-" + std::to_string(n));
  e.add_emails()->set_email("accounts.payable." + std::to_string(n) + "@example.org");
  types::v1::Address& address = *e.mutable_address();
  address.set_street_name("C. de Sevilla");
  address.set_building_number("101");
  address.set_floor("2");
  address.set_city("Madrid");
  address.set_state_region("Madrid");
  address.set_post_code("28014");
  address.set_country_code("ES");
  types::v1::BankAccount& account = *e.add_bank_accounts();
  account.set_id(daybook::NameBasedUuid(daybook::kUuidNamespaceDns, "account " + std::to_string(n)).ToString());
  account.set_legacy_id(std::to_string(n));
  account.set_account_holder("Acme Iberia SL");
  account.set_currency("EUR");
  account.set_iban("ES9121000418450200051332");
  account.set_swift_code("CAIXESBBXXX");
  account.mutable_bank()->set_name("CaixaBank");
  account.mutable_bank()->set_country_code("ES");
  account.set_active(true);
  account.set_is_default(true);
  e.set_active(true);
  e.mutable_origin()->set_system("bos");
  e.mutable_origin()->set_instance("uk");
  e.mutable_origin()->set_id(std::to_string(1'000'000 + 37 * n));
  e.set_created_at_us(1'700'000'000'123'456);
  e.set_updated_at_us(1'700'000'000'123'456);
  return e;
}

state::v1::BeneficiaryState SampleState() {
  state::v1::BeneficiaryState state;
  Beneficiary::Evolve(state, SampleBeneficiary(1));
  return state;
}

template <class A>
void Append(daybook::store::EventStore& store, daybook::store::Batch& batch, std::string_view key,
            const std::vector<typename A::Event>& events, bool last) {
  static const daybook::codec::EventCodec<typename A::Event> codec;
  daybook::store::StreamAppend append;
  append.stream = daybook::StreamId(A::kCategory, key);
  const daybook::CommandId command{daybook::NameBasedUuid(daybook::kUuidNamespaceDns, key)};
  for (std::uint32_t i = 0; i < events.size(); ++i) {
    daybook::codec::EnvelopeFields fields;
    fields.event_id = daybook::codec::EventIdOf(command, i);
    fields.command_id = command;
    fields.event_index = i;
    fields.event_count = static_cast<std::uint32_t>(events.size());
    std::string envelope;
    daybook::codec::EncodeEnvelope(fields, envelope);
    append.events.push_back({codec.TypeOf(events[i]), std::move(envelope), codec.Encode(events[i])});
  }
  batch.appends.push_back(std::move(append));
  if (!last) return;
  DAYBOOK_CHECK(store.Append(batch).ok(), "cannot append the events");
  batch.appends.clear();
}

// A log as a first ingestion writes it: each beneficiary is registered and synced, half of them change twice later.
std::unique_ptr<daybook::store::EventStore> MakeLog() {
  auto store = daybook::store::NewMemoryEventStore();
  daybook::store::Batch batch;
  batch.epoch = *store->ClaimEpoch();
  for (int c = 0; c < kClients; ++c) {
    events::v1::ClientListed listed;
    listed.set_instance("uk");
    listed.set_client_id("EBPCLI" + std::to_string(100'000 + c));
    Append<Client>(*store, batch, "client " + std::to_string(c), {listed}, true);
  }
  for (int round = 0; round < 3; ++round) {
    for (int n = 0; n < kClients * kBeneficiariesPerClient; n += round == 0 ? 1 : 2) {
      const events::v1::BeneficiaryRegistered e = SampleBeneficiary(n);
      events::v1::SyncedFromBos synced;
      types::v1::BosImage& image = *synced.mutable_image();
      image.set_client_id(e.client_id());
      *image.mutable_details() = e.details();
      *image.mutable_address() = e.address();
      *image.mutable_bank_accounts() = e.bank_accounts();
      image.set_created_at_us(e.created_at_us());
      image.set_updated_at_us(e.updated_at_us());
      synced.set_updated_at_us(e.updated_at_us());
      events::v1::DetailsAmended amended;
      *amended.mutable_details() = e.details();
      amended.mutable_details()->set_reference_information("Round " + std::to_string(round));
      const Beneficiary::Event first = round == 0 ? Beneficiary::Event(e) : Beneficiary::Event(amended);
      Append<Beneficiary>(*store, batch, e.id(), {first, synced}, n % 64 >= 62);
    }
    if (!batch.appends.empty()) DAYBOOK_CHECK(store->Append(batch).ok(), "cannot append the events");
    batch.appends.clear();
  }
  return store;
}

// Builds the read model from the log.
void Build(daybook::store::EventStore& log, daybook::store::KeyValue& models) {
  daybook::projection::ProjectionRunner runner(log, models, {});
  DAYBOOK_CHECK((runner.Add<CompatProjection, Beneficiary, Client>()).ok(), "added");
  runner.Start();
  const absl::Status status = runner.WaitUntil(runner.Names(), log.DurableWatermark(), absl::Minutes(1));
  DAYBOOK_CHECK(status.ok(), std::string_view(status.message().data(), status.message().size()));
}

// The read model on RocksDB, filled once for all benchmarks.
class Models {
 public:
  static Models& Instance() {
    static Models models;
    return models;
  }

  daybook::store::EventStore& log() { return *log_; }
  CompatQuery Compat(CompatQuery::Options options) { return CompatQuery(Model(CompatProjection::kName), options); }

  // A new directory, removed at the program's end.
  std::unique_ptr<daybook::store::KeyValue> OpenEmpty(const std::string& name) {
    std::filesystem::remove_all(path_ / name);
    auto models = daybook::store::OpenRocksKeyValue({.path = (path_ / name).string()});
    DAYBOOK_CHECK(models.ok(), "cannot open the key-value store");
    return *std::move(models);
  }

 private:
  Models() : path_(std::filesystem::temp_directory_path() / ("daybook-views-" + std::to_string(getpid()))) {
    std::filesystem::create_directories(path_);
    log_ = MakeLog();
    models_ = OpenEmpty("models");
    Build(*log_, *models_);
  }
  ~Models() {
    models_.reset();
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  daybook::projection::ReadModel Model(std::string_view name) {
    return *daybook::projection::ReadModel::Open(*models_, name);
  }

  const std::filesystem::path path_;
  std::unique_ptr<daybook::store::EventStore> log_;
  std::unique_ptr<daybook::store::KeyValue> models_;
};

void RenderCompat(benchmark::State& bench) {
  const state::v1::BeneficiaryState state = SampleState();
  std::string out;
  for (auto _ : bench) {
    out.clear();
    AppendCompatJson(state, out);
    benchmark::DoNotOptimize(out.data());
  }
  bench.SetBytesProcessed(static_cast<std::int64_t>(bench.iterations() * out.size()));
}
BENCHMARK(RenderCompat);

std::string PageBody(const CompatQuery& query, int client, std::uint64_t page = 1) {
  const std::string client_id = "EBPCLI" + std::to_string(100'000 + client);
  std::string body;
  const auto total = query.AppendTo({.instance = "uk", .client_id = client_id, .page = page}, body);
  DAYBOOK_CHECK(total.ok(), "the client lookup failed");
  return body;
}

void CopyOfAPage(benchmark::State& bench) {
  const std::string page = PageBody(Models::Instance().Compat({}), 0);
  for (auto _ : bench) {
    std::string body;
    body.append(page);
    benchmark::DoNotOptimize(body.data());
  }
  bench.counters["bytes"] = static_cast<double>(page.size());
}
BENCHMARK(CopyOfAPage);

// Argument: over how many clients the requests go in turn.
void CompatPageCached(benchmark::State& bench) {
  const CompatQuery query = Models::Instance().Compat({});
  int client = 0;
  for (auto _ : bench) {
    client = (client + 1) % static_cast<int>(bench.range(0));
    benchmark::DoNotOptimize(PageBody(query, client));
  }
}
BENCHMARK(CompatPageCached)->Arg(1)->Arg(100);

void CompatPageFromRows(benchmark::State& bench) {
  const CompatQuery query = Models::Instance().Compat({.page_cache_bytes_max = 0});
  int client = 0;
  for (auto _ : bench) {
    client = (client + 1) % static_cast<int>(bench.range(0));
    benchmark::DoNotOptimize(PageBody(query, client));
  }
}
BENCHMARK(CompatPageFromRows)->Arg(1)->Arg(100);

// Builds the read model from the first event. The items are the events of the log.
void RebuildCompat(benchmark::State& bench) {
  Models& models = Models::Instance();
  for (auto _ : bench) {
    bench.PauseTiming();
    auto empty = models.OpenEmpty("rebuild");
    bench.ResumeTiming();
    Build(models.log(), *empty);
    bench.PauseTiming();
    empty.reset();
    bench.ResumeTiming();
  }
  bench.SetItemsProcessed(static_cast<std::int64_t>(bench.iterations() * models.log().DurableWatermark().value()));
}
BENCHMARK(RebuildCompat)->Unit(benchmark::kMillisecond)->UseRealTime()->MeasureProcessCPUTime();

// One client with many beneficiaries, whose legacy keys are scattered as they are where many clients share a table.
class LargeClient {
 public:
  // Kept until another size is asked for.
  static LargeClient& Of(int beneficiaries) {
    static std::unique_ptr<LargeClient> client;
    if (client == nullptr || client->beneficiaries_ != beneficiaries) {
      client.reset();
      client.reset(new LargeClient(beneficiaries));
    }
    return *client;
  }

  CompatQuery Compat() const { return CompatQuery(Model(CompatProjection::kName), {.page_cache_bytes_max = 0}); }

 private:
  explicit LargeClient(int beneficiaries)
      : beneficiaries_(beneficiaries), models_(Models::Instance().OpenEmpty("large")) {
    const auto log = daybook::store::NewMemoryEventStore();
    daybook::store::Batch batch;
    batch.epoch = *log->ClaimEpoch();
    events::v1::ClientListed listed;
    listed.set_instance("uk");
    listed.set_client_id("EBPCLI100000");
    Append<Client>(*log, batch, "client", {listed}, true);
    for (int i = 1; i <= beneficiaries; ++i) {
      const events::v1::BeneficiaryRegistered e = SampleBeneficiary(i * kClients);
      Append<Beneficiary>(*log, batch, e.id(), {e}, i % 64 == 0 || i == beneficiaries);
    }
    Build(*log, *models_);
  }
  daybook::projection::ReadModel Model(std::string_view name) const {
    return *daybook::projection::ReadModel::Open(*models_, name);
  }

  const int beneficiaries_;
  const std::unique_ptr<daybook::store::KeyValue> models_;
};

// Argument: how many beneficiaries the client has.
void CompatLastPage(benchmark::State& bench) {
  const CompatQuery query = LargeClient::Of(static_cast<int>(bench.range(0))).Compat();
  const auto last = static_cast<std::uint64_t>(bench.range(0) / 50);
  for (auto _ : bench) benchmark::DoNotOptimize(PageBody(query, 0, last));
  bench.counters["bytes"] = static_cast<double>(PageBody(query, 0, last).size());
}
BENCHMARK(CompatLastPage)->Arg(500)->Arg(5'000)->Arg(50'000)->Unit(benchmark::kMicrosecond);

}  // namespace
}  // namespace beneficiary
