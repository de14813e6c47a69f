// What callers and operators get from an instance that lacks some partitions, also while their holders are away.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <boost/json.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "daybook/tool/sagas_command.h"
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
    out.Call("post", state);
  }
  static void React(State& /*state*/, const auto& /*other*/, Reaction& out) { out.End(); }
};

// Joins the cluster behind a proxy.
class Joiner final : public app::Extension {
 public:
  Joiner(bus::Bus& bus, cluster::InstanceOptions instance, const std::atomic<bool>& can_add_replicas)
      : bus_(bus), instance_(std::move(instance)), can_add_replicas_(can_add_replicas) {}

  absl::Status Configure(app::EngineOptions& options, app::Host& /*host*/) override {
    instance_.folders = CopyFoldersOf({options.data_dir, kPartialPartitions, options.outcome_retention});
    instance_.folders.open = [&can_add = can_add_replicas_, folders = instance_.folders](PartitionId partition) {
      return can_add || folders.has(partition) ? folders.open(partition) : absl::UnavailableError("there is no room");
    };
    options.shared_log = std::make_shared<internal::ClusterLog>(bus_, instance_, kPartialPartitions);
    return absl::OkStatus();
  }

 private:
  bus::Bus& bus_;
  cluster::InstanceOptions instance_;
  const std::atomic<bool>& can_add_replicas_;
};

// Three instances, and a failing call for each patient. It is retried only on request.
class PartialReadsTest : public ::testing::Test {
 protected:
  struct Node {
    app::Engine* engine = nullptr;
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
    instance.address = FreezableProxy(0).address();  // a free port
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
    app.With(std::make_unique<Joiner>(*bus_, instance, can_add_replicas_));
    app.With(erasure::Sweep({absl::Hours(24), settings.data_dir + ".register"}));
    app.With(std::make_unique<erasure::EngineFinder>(node.engine));
    node.running = app.Start(settings).value();
    const auto post = [this](const process::OutsideCall& call, process::AnswerHandler done) {
      if (is_post_open_) return done(process::OutsideAnswer{call.type, ""});
      done(process::WithResponse(absl::UnavailableError("it is closed"), call.question));
    };
    node.engine->processes().CarryOut("post", {.retry = {{absl::Hours(1), absl::Hours(1)}}}, post);
  }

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
  StopPeers();
  const absl::Duration deadline = MonotonicNow() + kSessionTimeout + absl::Seconds(5);
  for (const char* const target : {"/console/processes?name=welcome", "/console/calls"})
    ExpectUnavailable(Admin(target), "");
  // Another partition may be named first. A slow machine only makes the checks later than the deadline.
  EXPECT_TRUE(Eventually(
      [&] { return MonotonicNow() > deadline || absl::StrContains(Api("/patients/0").body, "Partition " + lacked); }));
  ExpectUnavailable(Api("/patients/0"), lacked);
  ExpectUnavailable(Admin("/erasures"), lacked);
  EXPECT_EQ(Admin("/readyz").status, 503);
  EXPECT_THAT(Admin("/readyz?verbose").body, HasSubstr("[-]follows: PARTITION_UNAVAILABLE: Partition " + lacked));
  EXPECT_TRUE(Eventually([&] { return Admin("/readyz?exclude=follows").status == 200; }))
      << Admin("/readyz?verbose").body;

  nodes_.erase(0);
  Start(0);
  EXPECT_EQ(Api("/patients/0").status, 503);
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

}  // namespace
}  // namespace daybook::topics::partial_reads_test
