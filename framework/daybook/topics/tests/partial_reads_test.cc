// What callers and operators get from an instance that lacks some partitions, also while their holders are away.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <boost/json.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "daybook/core/outbox.h"
#include "daybook/process/saga.h"
#include "daybook/projection/states.h"
#include "daybook/testing/tests/reserved_address.h"
#include "daybook/tool/sagas_command.h"
#include "daybook/topics/internal/query/query_role.h"
#include "daybook/topics/internal/query/writes_server.h"
#include "daybook/topics/tests/cluster_instance.h"
#include "daybook/topics/tests/freezable_proxy.h"
#include "daybook/topics/tests/partial_cluster.h"

namespace daybook::topics::partial_reads_test {
namespace {

namespace json = boost::json;
using http::testing::Reply;
using ::testing::AllOf;
using ::testing::EndsWith;
using testing::Eventually;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr absl::Duration kSessionTimeout = absl::Seconds(2);
constexpr int kLetters = 12;

// Posts a letter to each patient, and ends when that has succeeded.
struct Welcome {
  static constexpr std::string_view kCategory = "welcome";
  using State = daybook_test::v1::Letter;
  using Input = std::variant<daybook_test::v1::Admitted>;

  static Route RouteOf(const Recorded<daybook_test::v1::Admitted>& admitted) {
    return Route::Start("to-" + std::string(admitted.stream.key()));
  }
  static void React(State& state, const Recorded<daybook_test::v1::Admitted>& admitted, Reaction& out) {
    state.set_name(admitted.event.name());
    out.Call("post", state, "letter");
  }
  static void React(State& /*state*/, const auto& /*other*/, Reaction& out) { out.End(); }
};

// Joins the cluster behind a proxy.
class Joiner final : public app::Extension {
 public:
  Joiner(bus::Bus& bus, cluster::InstanceOptions instance, const std::atomic<bool>& can_add_replicas,
         std::string& writes_address)
      : bus_(bus),
        instance_(std::move(instance)),
        can_add_replicas_(can_add_replicas),
        writes_address_(writes_address) {}

  absl::Status Configure(app::EngineOptions& options, app::Host& /*host*/) override {
    instance_.folders = ReplicaFoldersOf({options.data_dir, kPartialPartitions, options.outcome_retention});
    instance_.folders.open = [&can_add = can_add_replicas_, folders = instance_.folders](PartitionId partition) {
      return can_add || folders.has(partition) ? folders.open(partition) : absl::UnavailableError("there is no room");
    };
    const auto log = std::make_shared<internal::ClusterLog>(bus_, instance_, kPartialPartitions);
    log_ = log.get();
    options.shared_log = log;
    return absl::OkStatus();
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    const internal::WritesServerOptions options = {.writes = {"127.0.0.1:0", {}}, .instance = log_->instance()};
    DAYBOOK_ASSIGN_OR_RETURN(writes_address_, internal::ServeWrites(options, engine, host));
    return absl::OkStatus();
  }

 private:
  bus::Bus& bus_;
  cluster::InstanceOptions instance_;
  const std::atomic<bool>& can_add_replicas_;
  std::string& writes_address_;
  internal::ClusterLog* log_ = nullptr;
};

// Three instances, and a failing call for each patient. It is retried only on request.
class PartialReadsTest : public ::testing::Test {
 protected:
  struct Node {
    app::Engine* engine = nullptr;
    std::string writes_address;
    std::unique_ptr<RunningApp> running;
    std::unique_ptr<FreezableProxy> proxy;
  };

  void StartCluster(std::size_t copies = 2) {
    ClusterInstanceOptions(*bus_, kPartialPartitions);  // creates the journal
    for (int node = 0; node < 3; ++node) Start(node, copies);
    ASSERT_TRUE(Eventually([&] { return IsSettled(copies == 0 ? 3 : copies); }));
    for (int i = 0; i < kLetters; ++i) Write("PUT", i, absl::StrCat(R"({"name":")", erasure::kName, i, R"("})"));
    ASSERT_TRUE(Eventually([&] {
      std::uint64_t held = 0;
      for (const auto& [number, node] : nodes_) held += node.engine->processes().Status().front().held;
      return held == kLetters;
    }));
  }

  void Start(int number, std::size_t copies = 2) {
    Node& node = nodes_[number];
    cluster::InstanceOptions instance;
    instance.journal = "journal";
    instance.address = testing::ReserveAddress();
    node.proxy = std::make_unique<FreezableProxy>(std::stoi(instance.address.substr(instance.address.find(':') + 1)));
    instance.advertised_address = node.proxy->address();
    instance.drain_timeout = absl::ZeroDuration();
    instance.session_timeout = kSessionTimeout;
    instance.copies = copies;
    instance.copies_move_after = absl::ZeroDuration();
    app::Settings settings = app::Settings::ForTests(absl::StrCat(directory_.path(), "/", number));
    settings.edges.drain_timeout = absl::Milliseconds(100);
    App app = erasure::PatientApp();
    app.Process<Welcome, process::From::kBeginning, erasure::Patient>();
    Declare(app);
    app.With(std::make_unique<Joiner>(*bus_, instance, can_add_replicas_, node.writes_address));
    app.With(erasure::Sweep({absl::Hours(24), settings.data_dir + ".register"}));
    app.With(std::make_unique<erasure::EngineFinder>(node.engine));
    node.running = app.Start(settings).value();
    const auto post = [this](const process::OutsideCall& call, process::AnswerHandler done) {
      if (is_post_open_) return done(process::OutsideAnswer{call.type, ""});
      done(process::WithResponse(absl::UnavailableError("it is closed"), call.question));
    };
    node.engine->processes().CarryOut("post", {.retry = {{absl::Hours(1), absl::Hours(1)}}}, post);
  }

  virtual void Declare(App& /*app*/) {}

  bool IsSettled(std::size_t copies) {
    std::size_t replicas = 0;
    std::size_t leaders = 0;
    for (const auto& [number, node] : nodes_) {
      const auto& all = node.engine->partitions();
      const auto led = std::ranges::count_if(all, [](auto* one) { return one->term() != 0; });
      const auto kept = std::ranges::count_if(all, [](auto* one) { return !store::IsRemote(one->store()); });
      if (led == 0 || (copies == 2 && kept == kPartialPartitions) || Admin("/readyz", number).status != 200)
        return false;
      leaders += static_cast<std::size_t>(led);
      replicas += static_cast<std::size_t>(kept);
    }
    return leaders == kPartialPartitions && replicas == copies * kPartialPartitions;
  }

  void TearDown() override {
    for (auto& [number, node] : nodes_) node.proxy.reset();
  }

  Reply Api(const std::string& target, int node = 0) {
    return http::testing::Client(nodes_.at(node).running->http_port(), absl::Minutes(1)).Get(target).value();
  }
  Reply Admin(const std::string& target, int node = 0, std::string_view method = "GET") {
    return http::testing::Client(nodes_.at(node).running->admin_port(), absl::Minutes(1)).Send(method, target).value();
  }
  void Write(std::string_view method, int patient, const std::string& body = "") {
    http::testing::Client client(nodes_.at(0).running->http_port(), absl::Minutes(1));
    EXPECT_LT(client.Send(method, absl::StrCat("/patients/", patient), {{"Prefer", "wait=30"}}, body)->status, 300);
  }
  std::string Sagas(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), absl::StrCat("127.0.0.1:", nodes_.at(0).running->admin_port()));
    std::ostringstream out;
    const absl::Status status = tool::SagasCommand().run(arguments, out);
    return out.str() + status.ToString();
  }

  // Returns the streams on all pages.
  std::vector<std::string> Listed(const std::string& query, int node = 0) {
    std::vector<std::string> streams;
    for (json::value cursor = ""; cursor.is_string();) {
      const Reply reply =
          Admin(absl::StrCat("/console/processes?name=welcome&", query, "&cursor=", cursor.as_string().c_str()), node);
      if (reply.status != 200) return {reply.body};
      const json::value page = json::parse(reply.body);
      for (const json::value& one : page.at("instances").as_array())
        streams.emplace_back(one.at("stream").as_string().c_str());
      cursor = page.at("next");
    }
    return streams;
  }
  static std::vector<std::string> Letters(const std::vector<int>& patients = {0, 1, 10, 11, 2, 3, 4, 5, 6, 7, 8, 9}) {
    std::vector<std::string> streams;
    streams.reserve(patients.size());
    for (const int patient : patients) streams.push_back(absl::StrCat("welcome/to-", patient));
    return streams;
  }
  void ExpectListed(const std::string& query, const std::vector<std::string>& wanted, int node = 0) {
    std::vector<std::string> listed;
    Eventually([&] { return (listed = Listed(query, node)) == wanted; });
    EXPECT_EQ(listed, wanted) << query;
  }

  // Returns the first partition of which instance 0 has no replica.
  std::uint32_t Lacked() {
    std::uint32_t partition = 0;
    while (!store::IsRemote(nodes_.at(0).engine->partitions().at(partition)->store())) ++partition;
    return partition;
  }
  int FirstIn(std::uint32_t partition, std::string_view category, const std::string& prefix = "") {
    runtime::Partition& all = nodes_.at(0).engine->partition();
    int number = 0;
    while (all.PartitionOf(StreamId(category, absl::StrCat(prefix, number)))->value() != partition) ++number;
    return number;
  }
  Node& LeaderOf(std::uint32_t partition) {
    return nodes_.at(nodes_.at(1).engine->partitions()[partition]->term() != 0 ? 1 : 2);
  }
  void StopPeers() {
    can_add_replicas_ = false;
    for (const int number : {1, 2}) nodes_.at(number).proxy.reset();
    for (const int number : {1, 2}) nodes_.erase(number);
  }
  static void ExpectUnavailable(const Reply& reply, const std::string& partition) {
    EXPECT_EQ(reply.status, 503);
    EXPECT_THAT(reply.body, AllOf(HasSubstr("partition-unavailable"), HasSubstr("Partition " + partition)));
  }

  const std::shared_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  const testing::TemporaryDirectory directory_;
  std::atomic<bool> can_add_replicas_ = true;
  std::atomic<bool> is_post_open_ = false;
  std::map<int, Node> nodes_;
};

TEST_F(PartialReadsTest, EveryInstanceListsAndCountsTheProcessesOfAllPartitions) {
  StartCluster();
  for (int node = 0; node < 3; ++node) {
    for (const char* const query : {"limit=1", "failing&limit=5", "key=to-"}) ExpectListed(query, Letters(), node);
    ExpectListed("key=to-1&limit=2", Letters({1, 10}), node);
    EXPECT_THAT(Admin("/console/calls", node).body,
                AllOf(HasSubstr(R"("failing":12)"), HasSubstr(R"("process_calls_waiting":{"welcome":12})"),
                      HasSubstr(R"("process_held":{"welcome":12})")));
  }
  EXPECT_THAT(Sagas({}), EndsWith("12 failing or stuck\nOK"));
  EXPECT_EQ(Admin("/console/processes?name=welcome&limit=0").status, 400);
  EXPECT_EQ(Admin("/console/processes?name=farewell").status, 404);
  http::testing::Client stranger(nodes_.at(0).running->admin_port());
  EXPECT_EQ(stranger.Get("/console/processes?name=welcome", {{"Origin", "http://example.org"}})->status, 403);
}

TEST_F(PartialReadsTest, AnyInstanceRetriesTheCallsOfAllPartitions) {
  StartCluster();
  is_post_open_ = true;
  EXPECT_EQ(Sagas({"retry", absl::StrCat("welcome/to-", FirstIn(Lacked(), "welcome", "to-"))}), "1 retried\nOK");
  EXPECT_TRUE(Eventually([&] { return Listed("failing").size() == kLetters - 1; }));
  EXPECT_EQ(Sagas({"retry", "--all"}), "11 retried\nOK");
  ExpectListed("failing", {});
}

TEST_F(PartialReadsTest, TheProcessesOfOtherLeadersShowNoErasedValues) {
  StartCluster();
  const std::string target = "/console/processes?name=welcome&failing";
  ExpectListed("failing", Letters());
  EXPECT_THAT(Admin(target).body, HasSubstr(erasure::kName));
  for (int i = 0; i < kLetters; ++i) Write("DELETE", i);
  Reply reply;
  EXPECT_TRUE(Eventually([&] {
    reply = Admin(target);
    return reply.status == 200 && !absl::StrContains(reply.body, erasure::kName);
  })) << reply.body;
}

TEST_F(PartialReadsTest, AnInstanceWithAllReplicasListsThemWithoutTheirLeaders) {
  StartCluster(0);
  ExpectListed("failing", Letters());
  for (const int number : {1, 2}) nodes_.at(number).proxy.reset();
  const Reply reply = Admin("/console/processes?name=welcome");
  EXPECT_THAT(reply.body, Not(HasSubstr("has_all_leaders")));
  ExpectListed("", Letters());
}

TEST_F(PartialReadsTest, APartitionWithoutHoldersFailsReadsInTimeAndKeepsTheInstanceInService) {
  StartCluster();
  const std::string lacked = absl::StrCat(Lacked());
  const std::string row = absl::StrCat("/patients/", FirstIn(Lacked(), "patient"));
  StopPeers();
  const absl::Duration deadline = MonotonicNow() + kSessionTimeout + absl::Seconds(5);
  for (const char* const target : {"/console/processes?name=welcome", "/console/calls"})
    ExpectUnavailable(Admin(target), "");
  // Another partition may be named first. A slow machine only makes the checks later than the deadline.
  EXPECT_TRUE(
      Eventually([&] { return MonotonicNow() > deadline || absl::StrContains(Api(row).body, "Partition " + lacked); }));
  ExpectUnavailable(Api(row), lacked);
  ExpectUnavailable(Admin("/erasures"), lacked);
  EXPECT_EQ(Admin("/readyz").status, 503);
  EXPECT_THAT(Admin("/readyz?verbose").body, HasSubstr("[-]follows: PARTITION_UNAVAILABLE: Partition " + lacked));
  EXPECT_TRUE(Eventually([&] { return Admin("/readyz?exclude=follows").status == 200; }))
      << Admin("/readyz?verbose").body;

  nodes_.erase(0);
  Start(0);
  EXPECT_EQ(Api(row).status, 503);
  EXPECT_TRUE(Eventually([&] { return absl::StrContains(Admin("/readyz?verbose").body, "Partition " + lacked); }));
}

TEST_F(PartialReadsTest, OnlyTheFirstReadWaitsForAFrozenLeader) {
  StartCluster();
  const std::uint32_t lacked = Lacked();
  const int first = FirstIn(lacked, "patient");
  const std::string second = absl::StrCat("second", FirstIn(lacked, "patient", "second"));
  const std::string history = absl::StrCat("/patients/", first, "/history");
  ASSERT_TRUE(Eventually([&] { return Api(history).status == 200; }));
  FreezableProxy& leader = *LeaderOf(lacked).proxy;
  leader.Freeze();
  EXPECT_THAT(Api(history).body, HasSubstr(absl::StrCat("artition ", lacked)));
  EXPECT_THAT(Api("/patients/" + second + "/history").status, ::testing::AnyOf(503, 404));  // 404 from a new leader
  EXPECT_TRUE(leader.HasWithheld(absl::StrCat("patient/", first)));
  EXPECT_FALSE(leader.HasWithheld("patient/" + second));
  EXPECT_TRUE(Eventually([&] { return Api(history).status == 200; }));  // after the failover
}

namespace pb = daybook_test::v1;

// It has a patient's key, but usually another partition.
struct Card {
  static constexpr std::string_view kCategory = "card";
  using State = pb::PatientRow;
  using Command = std::variant<pb::Viewed>;
  using Event = std::variant<pb::VisitedUnmarked>;

  static std::string PlacementOf(std::string_view key) { return "card-" + std::string(key); }
  static void Evolve(State& /*state*/, const pb::VisitedUnmarked& /*event*/) {}
  static Decision<Event> Decide(const State& /*state*/, const pb::Viewed& /*command*/, const Context& /*context*/) {
    return Emit(pb::VisitedUnmarked());
  }
};
struct Cards : projection::States<Card> {
  static constexpr std::string_view kName = "cards.v1";
};

// Every patient changes all rows, although they have the keys of patients.
struct Neighbours {
  static constexpr std::string_view kName = "neighbours.v1";
  using RowMessage = pb::PatientRow;

  template <class Event>
  static void On(const Recorded<Event>& recorded, ViewWriter& out) {
    pb::PatientRow row;
    row.set_name(std::string(recorded.stream.key()));
    for (int i = 0; i < kLetters; ++i) out.Put(absl::StrCat(i), row.SerializeAsString());
  }
  static void On(const Recorded<pb::Forgotten>& recorded, ViewWriter& out) { On<pb::Forgotten>(recorded, out); }
};

pb::PatientRow NoticeOf(std::string_view sender, const StreamId& patient) {
  pb::PatientRow notice;
  notice.set_id(StreamId(sender, patient.key()).text());
  return notice;
}

// Two sagas and an outbox, which each make one call when a patient is discharged.
struct Farewell {
  static constexpr std::string_view kCategory = "farewell";
  using Data = pb::PatientRow;
  using StartsOn = std::variant<pb::Discharged>;
  using CancelsOn = void;

  static Data Start(const Recorded<pb::Discharged>& event) { return NoticeOf(kCategory, event.stream); }
  static std::vector<process::SagaStep> Steps(const Data& notice) {
    return {{.name = "notify", .action = process::SagaStep::Call("notify", notice)}};
  }
};
struct Recall : Farewell {
  static constexpr std::string_view kCategory = "recall";
  using CancelsOn = std::variant<pb::VisitedUnmarked>;

  static Data Start(const Recorded<pb::Discharged>& event) { return NoticeOf(kCategory, event.stream); }
};
struct Notices {
  static constexpr std::string_view kCategory = "notices";
  using Input = std::variant<pb::Discharged>;

  static void On(const pb::PatientState& /*state*/, const Recorded<pb::Discharged>& event, Outgoing& out) {
    out.Call("notify", NoticeOf(kCategory, event.stream));
  }
};

// Instance 0 is left alone, with some of the partitions.
class PartialLossTest : public PartialReadsTest {
 protected:
  void Declare(App& app) override {
    using erasure::Patient;
    app.Add<Card>().Project<Cards, Card>().Project<Neighbours, Patient>();
    app.Command<Card, pb::Viewed>(http::Method::kPut, "/cards/{id}");
    app.View<Cards, pb::PatientRow>("/cards/{id}").List<Cards, pb::PatientRow>("/cards");
    app.Query<Cards, pb::PatientRow, pb::PatientRow>(
        "/checks/{id}", [](const pb::PatientRow& request, const QueryRows& rows) -> absl::StatusOr<pb::PatientRow> {
          return rows.Get<pb::PatientRow>(request.id()).value_or(request).value_or(request);
        });
    app.View<Neighbours, pb::PatientRow>("/neighbours/{id}");
    app.Process<process::Saga<Farewell>, process::From::kBeginning, Patient>();
    app.Process<process::Saga<Recall>, process::From::kBeginning, Patient, Card>();
    app.Outbox<Notices, Patient>();
  }

  void SetUp() override {
    StartCluster();
    for (runtime::Partition* const log : engine().partitions()) is_kept_.push_back(!store::IsRemote(log->store()));
  }
  void TearDown() override {
    PartialReadsTest::TearDown();
    nodes_.clear();
  }
  void LosePeers() {
    StopPeers();
    ASSERT_TRUE(Eventually([&] {
      return std::ranges::all_of(engine().partitions(), [](auto* log) {
        return log->term() != 0 || !store::CheckReachable(log->store()).ok();
      });
    }));
  }

  app::Engine& engine() { return *nodes_.at(0).engine; }
  bool IsKept(std::string_view category, const std::string& key) {
    return is_kept_[engine().partition().PartitionOf(StreamId(category, key))->value()];
  }
  std::string NewKey(absl::FunctionRef<bool(const std::string&)> fits) {
    while (!fits(absl::StrCat(++last_key_))) {
    }
    return absl::StrCat(last_key_);
  }
  void Send(std::string_view method, const std::string& target, const std::string& body = "") {
    http::testing::Client client(nodes_.at(0).running->http_port(), absl::Minutes(1));
    EXPECT_LT(client.Send(method, target, {{"Prefer", "wait=30"}}, body)->status, 300) << target;
  }
  void Admit(const std::string& key) { Send("PUT", "/patients/" + key, absl::StrCat(R"({"name":"n)", key, R"("})")); }
  bool HasCalled(const std::string& sender) {
    const absl::MutexLock lock(&mu_);
    return senders_.contains(sender);
  }

  void ExpectOnlyOwnRows() {
    for (int i = 0; i < kLetters; ++i) {
      const std::string key = absl::StrCat(i);
      EXPECT_EQ(Api("/patients/" + key).status, IsKept("patient", key) ? 200 : 503) << key;
      ExpectUnavailable(Api("/neighbours/" + key), "");
    }
    const std::string kept = NewKey([&](const auto& key) { return IsKept("card", key) && IsKept("patient", key); });
    const std::string lost = NewKey([&](const auto& key) { return !IsKept("card", key); });
    EXPECT_EQ(Api("/cards/" + kept).status, 404);
    Send("PUT", "/cards/" + kept, "{}");
    for (const std::string route : {"/cards/", "/checks/"}) {
      EXPECT_EQ(Api(route + kept).status, 200) << route;
      ExpectUnavailable(Api(route + lost), "");
    }
    ExpectUnavailable(Api("/cards"), "");
    ExpectUnavailable(Api("/patients/" + kept), "");  // only a model of states knows that the row does not exist
  }

  void ExpectOwnCalls() {
    engine().processes().AnswerCalls<pb::PatientRow, pb::PatientRow>(
        "notify", {}, [this](const auto& /*call*/, const pb::PatientRow& notice, auto done) {
          done(notice);
          const absl::MutexLock lock(&mu_);
          senders_.insert(notice.id());
        });
    const std::string patient = NewKey([&](const auto& key) {
      return IsKept("patient", key) && IsKept("card", key) && IsKept("farewell", key + "/1");
    });
    Send("DELETE", "/patients/" + patient + "/stay");
    for (const std::string sender : {"farewell/", "recall/", "notices/"})
      EXPECT_TRUE(Eventually([&] { return HasCalled(sender + patient); })) << sender;
  }

 private:
  std::vector<bool> is_kept_;  // by partition
  int last_key_ = kLetters;
  absl::Mutex mu_;
  std::set<std::string> senders_;
};

TEST_F(PartialLossTest, RowsAndCallsOfTheOtherPartitionsContinueAlsoAfterARestart) {
  LosePeers();
  ExpectOnlyOwnRows();
  ExpectOwnCalls();
  nodes_.erase(0);
  Start(0);
  ASSERT_TRUE(Eventually([&] { return Admin("/readyz?exclude=follows").status == 200; }))
      << Admin("/readyz?verbose").body;
  ExpectOnlyOwnRows();
  ExpectOwnCalls();
}

TEST_F(PartialLossTest, AQueryServiceFollowsTheOtherPartitions) {
  internal::QueryRoleOptions options;
  options.events_from = internal::EventsFrom::kCommandSide;
  options.writes.address = nodes_.at(0).writes_address;
  App app = erasure::PatientApp();
  app.With(internal::NewQueryRole(options, nullptr)).With(erasure::Sweep({}));
  const auto query = app.Start(app::Settings::ForTests(directory_.path() + "/query")).value();
  const auto passes = [](std::uint16_t port, const std::string& target) {
    return http::testing::Client(port, absl::Minutes(1)).Get(target).value().status == 200;
  };
  ASSERT_TRUE(Eventually([&] { return passes(query->admin_port(), "/readyz"); }));
  LosePeers();
  ASSERT_TRUE(Eventually([&] { return !passes(query->admin_port(), "/readyz"); }));
  const std::string patient = NewKey([&](const auto& key) { return IsKept("patient", key); });
  Send("DELETE", "/patients/" + patient + "/stay");  // this ends a request for events that is still in flight
  Admit(patient);
  EXPECT_TRUE(Eventually([&] { return passes(query->http_port(), "/patients/" + patient); }));
}

TEST_F(PartialLossTest, WorkThatMayDependOnTheLostPartitionWaitsForIt) {
  // The lost partition could hold an erasure of the first patient, and earlier inputs for the others' processes.
  const std::string erasable =
      NewKey([&](const auto& key) { return !IsKept("patient", key) && IsKept("welcome", "to-" + key); });
  const std::string recalled = NewKey([&](const auto& key) { return IsKept("patient", key) && !IsKept("card", key); });
  const std::string admitted =
      NewKey([&](const auto& key) { return IsKept("patient", key) && IsKept("welcome", "to-" + key); });
  const auto steps_of = [&](const std::string& key) {
    return engine().store().Head(StreamId("welcome", "to-" + key)).value_or(store::StreamHead()).revision.value();
  };
  Admit(erasable);
  ASSERT_TRUE(Eventually([&] { return steps_of(erasable) == 1; }));
  LosePeers();
  is_post_open_ = true;
  engine().processes().RetryAllNow("welcome");
  Admit(admitted);
  Send("DELETE", "/patients/" + recalled + "/stay");
  ExpectOwnCalls();
  EXPECT_FALSE(HasCalled("recall/" + recalled));
  EXPECT_EQ(steps_of(erasable), 1);
  EXPECT_EQ(steps_of(admitted), 0);

  can_add_replicas_ = true;
  EXPECT_TRUE(Eventually([&] { return HasCalled("recall/" + recalled); }));
  EXPECT_TRUE(Eventually([&] { return steps_of(erasable) == 2 && steps_of(admitted) == 2; }));
}

}  // namespace
}  // namespace daybook::topics::partial_reads_test
