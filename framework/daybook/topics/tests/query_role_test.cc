// Query services against command sides with several partitions, process managers or a cluster.
#include "daybook/topics/internal/query/query_role.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/process/saga.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/topics/tests/freezable_proxy.h"
#include "daybook/topics/tests/parcel_caller.h"
#include "daybook/topics/tests/parcel_processes.h"
#include "daybook/topics/tests/pausable_bus.h"
#include "daybook/topics/tests/query_role_fixture.h"

namespace daybook::topics {
namespace {

using app::ParcelAggregate;

struct Weighings {
  static constexpr std::string_view kName = "weighings.v1";
  template <class E>
  static void On(const Recorded<E>& recorded, ViewWriter& out) {
    out.Put(recorded.stream.key(), "");
  }
};

App WithScales() {
  App declared = MakeParcelApp();
  declared.Process<Scales, process::From::kBeginning, ParcelAggregate>();
  return declared;
}

TEST_F(QueryRoleTest, WithoutKafkaItRespondsLikeOneProcess) {
  SideOptions options = {.partitions = 3};
  const auto side = StartSide(options);
  ExpectSameResponses(*StartQuery(options.address), 3);
}

TEST_F(QueryRoleTest, OnPartitionedTopicsItRespondsLikeOneProcess) {
  SideOptions options = {.partitions = 3, .topics = bus_.get()};
  const auto side = StartSide(options);
  ExpectSameResponses(Node(QueryApp(options.address, EventsFrom::kTopics), Path("query")), 3);
  EXPECT_THAT(Refusal(QueryApp(options.address)), HasSubstr("was built with --events_from=topics"));
}

TEST_F(QueryRoleTest, ItServesNothingIfItAssumedTooFewPartitions) {
  internal::QueryRoleOptions role;
  role.program = "parcels-query";
  role.events_topics = {"parcels.events"};
  role.assumed_partitions = 1;
  const auto start = [&] {
    App declared = MakeParcelApp();
    declared.With(internal::NewQueryRole(role, bus_.get()));
    return std::make_unique<Node>(std::move(declared), Path("query"));
  };
  auto query = start();
  SideOptions options = {.partitions = 3, .topics = bus_.get()};
  const auto side = StartSide(options);
  EXPECT_TRUE(query->Reports("more partitions than this process assumed"));
  EXPECT_EQ(query->Get("/parcels/1").status, 503);
  query.reset();
  EXPECT_TRUE(Shows(*start(), Create(*side, "a")));
}

TEST_F(QueryRoleTest, ThroughAnInstanceThatLeadsNothingItRespondsLikeOneProcess) {
  SideOptions a = {.name = "a", .partitions = 2, .journal = bus_.get()};
  SideOptions b = {.name = "b", .partitions = 2, .journal = bus_.get()};
  const auto leader = StartSide(a);
  const auto follower = StartSide(b);
  ASSERT_TRUE(HandOver(*follower, *leader));
  ExpectSameResponses(*StartQuery(b.address), 2);
}

TEST_F(QueryRoleTest, ReadsAndWritesFailOverFromAFrozenInstance) {
  SideOptions a = {.name = "a", .partitions = 2, .journal = bus_.get()};
  SideOptions b = {.name = "b", .partitions = 2, .journal = bus_.get()};
  const auto leader = StartSide(a);
  const auto follower = StartSide(b);
  ASSERT_TRUE(HandOver(*follower, *leader));
  FreezableProxy proxy(static_cast<std::uint16_t>(std::stoi(a.address.substr(a.address.find(':') + 1))));
  const auto query = StartQuery(b.address + "," + proxy.address());
  ASSERT_TRUE(query->BecomesReady());
  Create(*query, "before");
  proxy.Freeze();
  std::jthread unguarded(
      [&] { EXPECT_EQ(query->Send("POST", "/clients/ACME/parcels", Writing("*", "any"), kRiga).status, 201); });
  Create(*query, "guarded");
  unguarded.join();
  EXPECT_EQ(leader->engine().partition().stats().durable, Position(3));
  EXPECT_TRUE(query->BecomesReady());
}

TEST_F(QueryRoleTest, AReplicaThatIsBehindIsWaitedFor) {
  PausableBus slow(*bus_);
  SideOptions a = {.name = "a", .partitions = 2, .journal = bus_.get()};
  SideOptions b = {.name = "b", .partitions = 2, .journal = &slow};
  const auto leader = StartSide(a);
  const auto follower = StartSide(b);
  ASSERT_TRUE(HandOver(*follower, *leader));
  auto query = StartQuery(a.address);
  ASSERT_TRUE(query->BecomesReady());
  slow.is_paused = true;
  const Reply created = Create(*query, "a");
  query.reset();
  query = StartQuery(b.address);
  EXPECT_TRUE(query->Reports("has not caught up with the journal"));
  EXPECT_TRUE(Shows(*query, created));
  slow.is_paused = false;
  EXPECT_TRUE(Shows(*query, Create(*leader, "b")));
}

struct RolesHeader final : app::Extension {
  void AdjustSettings(const App& /*app*/, app::Settings& settings) override {
    settings.edges.admission.roles_header = "x-roles";
  }
};

App WithRolesIndexesAndHistory() {
  App declared = MakeParcelApp();
  declared.OwnedBy("client_id").With(std::make_unique<RolesHeader>());
  declared.Command<ParcelAggregate, pb::Discard>(http::Method::kPut, "/parcels/{id}:discard").Needs("support");
  declared.List<app::Parcels<false>, pb::Parcel>("/parcels").IndexedBy("to").SortedBy("to").SearchedBy("to");
  declared.Query<app::Parcels<false>, pb::Discard, pb::Parcel>("/last", [](const pb::Discard&, const QueryRows& rows) {
    pb::Parcel last;
    const auto keep = [&](std::string_view /*key*/, const pb::Parcel& parcel) {
      last = parcel;
      return true;
    };
    EXPECT_TRUE(rows.ScanPrefix<pb::Parcel>("", keep).ok());
    return last;
  });
  declared.History<ParcelAggregate>("/parcels/{id}/history").StateAt<ParcelAggregate>("/parcels/{id}/state");
  return declared;
}

TEST_F(QueryRoleTest, RolesIndexesAndHistoriesWorkOnReplicasAndInQueryServices) {
  PausableBus slow(*bus_);
  SideOptions a = {.name = "a", .partitions = 2, .journal = bus_.get()};
  SideOptions b = {.name = "b", .partitions = 2, .journal = &slow};
  const auto leader = StartSide(a, WithRolesIndexesAndHistory());
  const auto follower = StartSide(b, WithRolesIndexesAndHistory());
  ASSERT_TRUE(HandOver(*follower, *leader));
  const Node query(QueryApp(a.address, EventsFrom::kCommandSide, WithRolesIndexesAndHistory()), Path("query"));
  ASSERT_TRUE(query.BecomesReady());
  slow.is_paused = true;
  const Reply created = Create(query, "a");
  const std::string path(created.Header("Location"));
  const Headers fresh = As("ACME", {{"Consistency-Token", std::string(created.Header("Consistency-Token"))}});
  EXPECT_EQ(follower->Send("GET", path + "/history", fresh).status, 503);
  EXPECT_EQ(follower->Send("GET", path + "/state", fresh).status, 503);
  slow.is_paused = false;
  for (const Node* const node : std::vector<const Node*>{follower.get(), &query}) {
    ASSERT_TRUE(Shows(*node, created));
    EXPECT_THAT(node->Send("GET", path + "/history", fresh).body, HasSubstr("daybook_test.v1.Sent"));
    EXPECT_EQ(node->Get(path + "/history", "OTHER").status, 403);
    EXPECT_EQ(node->Send("GET", path + "/state?at=2999-01-01T00:00:00Z", fresh).Header("Revision"), "1");
    EXPECT_EQ(node->Get(path + "/state", "OTHER").status, 403);
    for (const char* const target : {"/parcels?to=Riga", "/parcels?sort=-to&to.gte=m", "/parcels?q=rig", "/last"}) {
      EXPECT_THAT(node->Send("GET", target, fresh).body, HasSubstr(StringIn(created, "id")));
      EXPECT_THAT(node->Get(target, "OTHER").body, ::testing::Not(HasSubstr("Riga")));
    }
    EXPECT_THAT(node->Send("DELETE", path, As("ACME")).body, HasSubstr("needs the role support"));
  }
  EXPECT_EQ(query.Send("DELETE", path, As("ACME", {{"x-roles", "support"}})).status, 202);
}

TEST_F(QueryRoleTest, WithoutTheCommandSideItRefusesHistories) {
  SideOptions options = {.topics = bus_.get()};
  const auto side = StartSide(options);
  const Node query(QueryApp("", EventsFrom::kTopics, WithRolesIndexesAndHistory()), Path("query"));
  ASSERT_TRUE(query.BecomesReady());
  const Reply refused = query.Get("/parcels/1/history");
  EXPECT_EQ(refused.status, 501);
  EXPECT_THAT(refused.body, HasSubstr("--writes_address"));
  EXPECT_EQ(query.Get("/parcels/1/state").status, 501);
}

TEST_F(QueryRoleTest, ItRestartsAndServesReadsWhileTheCommandSideIsDown) {
  SideOptions options = {.partitions = 2};
  auto side = StartSide(options);
  auto query = StartQuery(options.address);
  ASSERT_TRUE(query->BecomesReady());
  const Reply created = Create(*query, "a");
  EXPECT_EQ(Create(*side, "a").Header("Consistency-Token"), created.Header("Consistency-Token"));
  query.reset();
  side.reset();
  query = StartQuery(options.address);
  EXPECT_TRUE(Shows(*query, created));
  EXPECT_THAT(Post(*query, "b").body, HasSubstr("command-service-away"));
  EXPECT_EQ(query->Admin("/readyz").status, 503);
  EXPECT_EQ(query->Admin("/readyz?exclude=follows").status, 200);

  SideOptions unrelated = {.name = "unrelated", .partitions = 2};
  const auto other = StartSide(unrelated);
  ASSERT_TRUE(other->BecomesReady());
  EXPECT_THAT(ReadBack(*query, Create(*other, "a")).body, HasSubstr("consistency-token-lost"));

  std::unique_ptr<Node> added;
  std::jthread waiting([&, address = options.address] { added = StartQuery(address, "new"); });
  side = StartSide(options);
  waiting.join();
  ASSERT_TRUE(query->BecomesReady());
  EXPECT_TRUE(Shows(*added, Create(*query, "b")));

  query.reset();
  std::ofstream(Path("query/query-source")) << "daybook query-source 1\nevents-from command_side\npartition 0 0 0 \n";
  EXPECT_TRUE(Shows(*StartQuery(options.address), created)) << "a truncated file is ignored";
}

TEST_F(QueryRoleTest, ItWaitsForTheFirstLoadOfTheCommandSide) {
  std::atomic<bool> is_loading = true;
  SideOptions options = {.is_loading = &is_loading};
  const auto side = StartSide(options);
  StartQuery(options.address).reset();  // a restart must continue to wait
  const auto query = StartQuery(options.address);
  EXPECT_TRUE(query->Reports("importing"));
  EXPECT_EQ(query->Get("/parcels/1").status, 503);
  ASSERT_TRUE(side->engine().executor<ParcelAggregate>().ExecuteAndWait("1", SendOf("ACME"), {}).ok());
  is_loading = false;
  int status = 0;
  ASSERT_TRUE(testing::Eventually([&] { return (status = query->Get("/parcels/1").status) != 503; }));
  EXPECT_EQ(status, 200);
}

TEST_F(QueryRoleTest, AfterARestoreOnlyReadModelsWithoutLostEventsContinue) {
  SideOptions options;
  auto side = StartSide(options);
  ASSERT_TRUE(side->BecomesReady());
  const Reply kept = Create(*side, "kept");
  ASSERT_TRUE(Shows(*StartQuery(options.address, "early"), kept));
  side.reset();
  std::filesystem::copy(Path("command"), Path("restored"), std::filesystem::copy_options::recursive);
  ASSERT_TRUE(store::internal::RequestTimeline(Path("restored")).ok());
  side = StartSide(options);
  auto query = StartQuery(options.address);
  ASSERT_TRUE(query->BecomesReady());
  const Reply lost = Create(*query, "lost");
  side.reset();
  options.name = "restored";
  side = StartSide(options);
  EXPECT_EQ(Post(*query, "refused").status, 503);
  EXPECT_TRUE(query->Reports("HISTORY_CONFLICT"));
  EXPECT_TRUE(testing::Eventually([&] { return ReadBack(*query, lost).status == 503; }));
  EXPECT_EQ(side->engine().store().DurableWatermark(), Position(1));

  const auto early = StartQuery(options.address, "early");
  ASSERT_TRUE(early->BecomesReady());
  Create(*early, "replacement");
  EXPECT_EQ(ReadBack(*early, kept).status, 200);
  EXPECT_THAT(ReadBack(*early, lost).body, HasSubstr("consistency-token-lost"));
  query.reset();
  query = StartQuery(options.address);
  EXPECT_TRUE(query->Reports("has another event at position 2"));
  EXPECT_EQ(ReadBack(*query, lost).status, 503);
}

TEST_F(QueryRoleTest, ARestartedInstanceRefusesCommandsOfAnEarlierSession) {
  SideOptions options;
  const auto side = StartSide(options);
  const auto links = forwarding::CommandLinks::Open({.session_of = [](const std::string&) { return 1U; }}).value();
  runtime::CommandMessage command;
  command.stream = StreamId("parcel", "1");
  command.type = "daybook_test.v1.Send";
  command.payload = SendOf("ACME").SerializeAsString();
  const auto reason = std::make_shared<std::promise<std::string>>();
  links->Execute(options.address, std::move(command),
                 [reason](const auto& outcome) { reason->set_value(ReasonOf(outcome.status())); });
  EXPECT_EQ(reason->get_future().get(), "COMMAND_SERVICE_AWAY");
  EXPECT_EQ(side->engine().store().DurableWatermark(), Position());
}

TEST_F(QueryRoleTest, EvenWithoutEventsItRefusesAnotherClusterAtTheSameAddress) {
  SideOptions ours = {.partitions = 2, .journal = bus_.get()};
  auto side = StartSide(ours);
  const auto query = StartQuery(ours.address);
  ASSERT_TRUE(query->BecomesReady());
  side.reset();
  SideOptions staging = {
      .name = "staging", .partitions = 2, .address = ours.address, .journal = bus_.get(), .topic = "staging"};
  side = StartSide(staging);
  EXPECT_TRUE(
      testing::Eventually([&] { return absl::StrContains(query->Admin("/readyz?verbose").body, "another cluster"); }));
  EXPECT_EQ(Post(*query, "a").status, 503);
}

TEST_F(QueryRoleTest, ItIsNotReadyWhileItsOnlyInstanceIsIsolated) {
  PausableBus faulty(*bus_);
  SideOptions sound = {.name = "sound", .partitions = 2, .journal = bus_.get()};
  SideOptions cut = {.name = "cut", .partitions = 2, .journal = &faulty, .session_timeout = absl::Seconds(1)};
  const auto leader = StartSide(sound);
  const auto replica = StartSide(cut);
  const auto query = StartQuery(cut.address);
  ASSERT_TRUE(leader->BecomesReady() && query->BecomesReady());
  faulty.is_paused = true;
  int writes = 0;
  EXPECT_TRUE(testing::Eventually([&] {
    Post(*leader, absl::StrCat(++writes));
    return absl::StrContains(query->Admin("/readyz?verbose").body, "it is isolated");
  }));
  EXPECT_TRUE(testing::Eventually([&] { return query->Admin("/readyz").status == 503; }));
  faulty.is_paused = false;
  EXPECT_TRUE(query->BecomesReady());
}

TEST_F(QueryRoleTest, MistakesAreRefusedWithTheirCauseAndChangeNothing) {
  SideOptions options = {.topics = bus_.get()};
  const auto side = StartSide(options);
  ASSERT_TRUE(side->BecomesReady());
  const Reply created = Create(*side, "a");
  ASSERT_TRUE(Shows(*StartQuery(options.address), created));
  EXPECT_THAT(Refusal(QueryApp(options.address), "command"), HasSubstr("holds a log"));
  EXPECT_THAT(Refusal(QueryApp("", EventsFrom::kTopics)), HasSubstr("was built with --events_from=command_side"));
  ASSERT_TRUE(Shows(Node(QueryApp("", EventsFrom::kTopics), Path("topics")), created));
  EXPECT_TRUE(StartQuery(options.address, "topics")->Reports("was built with --events_from=topics"));
  EXPECT_THAT(Refusal(QueryApp(absl::StrCat("127.0.0.1:", side->grpc_port)), "new"),
              HasSubstr("not a command service"));

  SideOptions foreign = {.name = "foreign"};
  App scales({.name = "scales", .about = "Scales.", .version = "0.1.0"});
  scales.Add<process::ProcessAggregate<Scales>>();
  const auto another_service = StartSide(foreign, std::move(scales));
  EXPECT_THAT(Refusal(QueryApp(foreign.address), "new"), HasSubstr("belongs to another service"));
  SideOptions wider = {.name = "wider", .partitions = 2};
  const auto repartitioned = StartSide(wider);
  EXPECT_TRUE(StartQuery(wider.address)->Reports("PARTITION_COUNT_MISMATCH"));
  SideOptions empty = {.name = "empty"};
  const auto replaced = StartSide(empty);
  const Node on_topics(QueryApp(empty.address, EventsFrom::kTopics), Path("topics"));
  EXPECT_TRUE(Shows(on_topics, created));
  EXPECT_EQ(Post(on_topics, "b").status, 503);
  EXPECT_TRUE(on_topics.Reports("lacks events"));

  EXPECT_TRUE(Shows(*StartQuery(foreign.address + "," + options.address), created));
}

TEST_F(QueryRoleTest, OnTopicsItRefusesAnUnrelatedLongerLogAndItsTokens) {
  SideOptions options = {.topics = bus_.get()};
  SideOptions unrelated = {.name = "unrelated"};
  const auto side = StartSide(options);
  const auto other = StartSide(unrelated);
  ASSERT_TRUE(side->BecomesReady() && other->BecomesReady());
  const Reply foreign = Create(*other, "a");
  Create(*other, "b");
  auto query = std::make_unique<Node>(QueryApp(unrelated.address, EventsFrom::kTopics), Path("query"));
  const Reply created = Create(*side, "c");
  for (int start = 0; start < 2; ++start) {  // the event arrives while it runs, and is then already there
    EXPECT_TRUE(Shows(*query, created));
    ASSERT_TRUE(query->Reports("has another event at position 1"));
    EXPECT_THAT(ReadBack(*query, foreign).body, HasSubstr("consistency-token-lost"));
    EXPECT_EQ(Post(*query, "d").status, 503);
    query.reset();
    query = std::make_unique<Node>(QueryApp(unrelated.address, EventsFrom::kTopics), Path("query"));
  }
}

TEST_F(QueryRoleTest, UnpublishedEventsAreReportedAlsoWhileTheCommandSideIsDown) {
  SideOptions options = {.topics = bus_.get()};
  auto side = StartSide(options);
  ASSERT_TRUE(side->BecomesReady());
  Node query(QueryApp(options.address, EventsFrom::kTopics), Path("query"));
  ASSERT_TRUE(Shows(query, Create(*side, "a")));
  side.reset();
  options.topics = nullptr;
  side = StartSide(options);
  ASSERT_TRUE(side->BecomesReady());
  Create(*side, "b");
  ASSERT_TRUE(query.Reports("FALLEN_BEHIND"));
  side.reset();
  ASSERT_TRUE(query.Reports("does not respond"));
  EXPECT_EQ(query.Admin("/readyz").status, 503);
  EXPECT_EQ(query.Admin("/readyz?exclude=follows").status, 200);
}

TEST_F(QueryRoleTest, ExpiredEventsComeFromTheCommandSideAndLaterOnesFromTheTopics) {
  SideOptions options = {.topics = bus_.get()};
  const auto side = StartSide(options);
  ASSERT_TRUE(side->BecomesReady());
  const auto start = [&](const std::string& address, const std::string& name = "query") {
    return std::make_unique<Node>(QueryApp(address, EventsFrom::kTopics), Path(name));
  };
  const Reply first = Create(*side, "a");
  ExpireEvents(1);
  EXPECT_TRUE(start("", "alone")->Reports("set --writes_address"));
  EXPECT_TRUE(Shows(*start(options.address), first));
  const Reply second = Create(*side, "b");
  EXPECT_TRUE(Shows(*start(""), second));  // it needs only the topics again
  ExpireEvents(2);
  EXPECT_TRUE(start("")->BecomesReady());  // it has read all that has expired

  const Reply missed = Create(*side, "c");
  ExpireEvents(3);
  EXPECT_TRUE(start("")->Reports("set --writes_address"));
  SideOptions unrelated = {.name = "unrelated"};
  const auto other = StartSide(unrelated);
  ASSERT_TRUE(other->BecomesReady());
  for (const char* const key : {"x", "y", "z"}) Create(*other, key);
  EXPECT_TRUE(start(unrelated.address)->Reports("has another event at position 2"));
  const auto query = start(options.address);
  EXPECT_TRUE(Shows(*query, missed));
  EXPECT_TRUE(Shows(*query, Create(*side, "d")));
}

TEST_F(QueryRoleTest, ARefillContinuesAfterThePlaceholderOfAProcessEvent) {
  const auto declare = [] {
    App declared = MakeParcelApp();
    declared.Process<Ledger, process::From::kBeginning, ParcelAggregate>();
    return declared;
  };
  SideOptions options = {.topics = bus_.get()};
  const auto side = StartSide(options, declare());
  ASSERT_TRUE(side->BecomesReady());
  const auto start = [&] { return Node(QueryApp(options.address, EventsFrom::kTopics, declare()), Path("query")); };
  const bus::TopicPartition topic = {"parcels.events", bus::BusPartition(0)};
  Create(*side, "a");
  ASSERT_TRUE(testing::Eventually([&] {
    const bus::RecordBatch tail = bus::ReadTail(*bus_, topic, 100, absl::Minutes(1)).value();
    return tail.size() >= 2 && bus::DecodeEvent(tail.records().back())->type == bus::kOmittedType;
  }));
  ASSERT_TRUE(start().BecomesReady());
  const Reply missed = Create(*side, "b");
  ExpireEvents(static_cast<std::int64_t>(side->engine().LogEnds()[0].position.value()));
  EXPECT_TRUE(Shows(start(), missed));
}

TEST_F(QueryRoleTest, ProcessManagersRunOnlyOnTheCommandSide) {
  SideOptions options = {.partitions = 2, .topics = bus_.get()};
  const auto side = StartSide(options, WithScales());
  int number = 0;
  for (const EventsFrom from : {EventsFrom::kTopics, EventsFrom::kCommandSide}) {
    for (const auto declare : {MakeParcelApp, WithScales}) {
      const std::string name = absl::StrCat("query", ++number);
      const Node query(QueryApp(options.address, from, declare()), Path(name));
      ASSERT_TRUE(query.BecomesReady()) << name;
      const Reply created = Create(query, name);
      EXPECT_TRUE(
          testing::Eventually([&] { return ReadBack(query, created).body.find("grams\":777") != std::string::npos; }));
      EXPECT_EQ(query.engine().models().CatchUp(side->engine().LogEnds(), absl::Minutes(1)), absl::OkStatus());
      EXPECT_EQ(query.engine().models().Names().size(), 2U);
    }
  }
  const auto reading_processes = [&](EventsFrom from) {
    App declared = QueryApp(options.address, from, WithScales());
    declared.Project<Weighings, process::ProcessAggregate<Scales>>();
    return declared;
  };
  EXPECT_THAT(Refusal(reading_processes(EventsFrom::kTopics)), HasSubstr("weighings.v1 needs the events"));
  const Node query(reading_processes(EventsFrom::kCommandSide), Path("query"));
  ASSERT_TRUE(query.BecomesReady());
  EXPECT_GT(query.engine().models().Status().back().events, 0U);
}

TEST_F(QueryRoleTest, ASagaIsHeldToItsOwnerOnEveryInstanceOfACluster) {
  using Saga = process::Saga<Reweighing>;
  std::vector<std::unique_ptr<Node>> nodes;
  std::vector<SideOptions> options = {{.name = "a", .partitions = 4, .journal = bus_.get()},
                                      {.name = "b", .partitions = 4, .journal = bus_.get()}};
  for (SideOptions& one : options) {
    App declared = MakeParcelApp();
    declared.OwnedBy("client_id").Process<Saga, process::From::kBeginning, ParcelAggregate>();
    nodes.push_back(StartSide(one, std::move(declared)));
    ASSERT_TRUE(nodes.back()->BecomesReady());
  }
  app::Engine& engine = nodes.front()->engine();
  auto& sagas = engine.executor<process::ProcessAggregate<Saga>>();
  for (int i = 0; i < 16; ++i) {
    pb::Send send = SendOf(i % 2 == 0 ? "ACME" : "OTHER");
    send.set_to("0");
    ASSERT_TRUE(engine.executor<ParcelAggregate>().ExecuteAndWait(absl::StrCat(i), send, {}).ok());
  }
  for (int i = 0; i < 16; ++i) {
    const auto load = [&] { return sagas.Load(absl::StrCat(i, "/1"))->state; };
    ASSERT_TRUE(testing::Eventually([&] { return load().status() == daybook::v1::ProcessState::STATUS_ENDED; }));
    EXPECT_EQ(load().state().find("CLIENT_NOT_ALLOWED") != std::string::npos, i % 2 == 1) << i;
  }
  EXPECT_TRUE(
      testing::Eventually([&] { return engine.executor<ParcelAggregate>().Load("0")->revision == Revision(9); }));
}

TEST_F(QueryRoleTest, ItReadsEventsOfTheLargestSize) {
  SideOptions options;
  const auto side = StartSide(options);
  const auto query = StartQuery(options.address);
  pb::Send large = SendOf("ACME");
  large.add_tags(std::string(store::kEventBytesMax - 1024, 'x'));
  ASSERT_EQ(side->engine().executor<ParcelAggregate>().ExecuteAndWait("1", large, {}).status(), absl::OkStatus());
  ASSERT_EQ(query->engine().models().CatchUp(Position(1), absl::Minutes(1)), absl::OkStatus());
  const auto row = query->engine().models().Model("parcels.v1").value().Get("1").value();
  EXPECT_GT(row.value_or("").size(), large.tags(0).size());
}

}  // namespace

}  // namespace daybook::topics
