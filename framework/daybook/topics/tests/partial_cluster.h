#ifndef DAYBOOK_TOPICS_TESTS_PARTIAL_CLUSTER_H_
#define DAYBOOK_TOPICS_TESTS_PARTIAL_CLUSTER_H_

#include <filesystem>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/erasure/tests/patients.h"
#include "daybook/store/internal/movable_log.h"
#include "daybook/tool/erasures_command.h"
#include "daybook/topics/internal/cluster/backup_catch_up.h"
#include "daybook/topics/internal/cluster/cluster_log.h"
#include "daybook/topics/internal/cluster/journal_start.h"
#include "daybook/topics/internal/cluster/replica_folders.h"

namespace daybook::topics {

inline constexpr std::uint32_t kPartialPartitions = 4;

// Keeps each name in a process of any partition. Its route depends on a personal field.
struct Badge {
  static constexpr std::string_view kCategory = "badge";
  using State = daybook_test::v1::Letter;
  using Input = std::variant<daybook_test::v1::Admitted>;

  static Route RouteOf(const Recorded<daybook_test::v1::Admitted>& admitted) {
    if (admitted.event.name().empty()) return Route::Ignore();
    return Route::Start(absl::StrCat("for-", std::string(admitted.stream.key()), "-", admitted.revision.value()));
  }
  static void React(State& state, const Recorded<daybook_test::v1::Admitted>& admitted, Reaction& out) {
    state.set_name(admitted.event.name());
    out.End();
  }
  static void React(State& /*state*/, const auto& /*other*/, Reaction& /*out*/) {}
};

inline App BadgeApp() {
  App app = erasure::PatientApp();
  app.Process<Badge, process::From::kBeginning, erasure::Patient>();
  return app;
}

// Like Cluster(), on the given bus.
class MemoryCluster final : public app::Extension {
 public:
  MemoryCluster(std::shared_ptr<bus::Bus> bus, std::size_t copies) : bus_(std::move(bus)), copies_(copies) {}

  absl::Status Configure(app::EngineOptions& options, app::Host& /*host*/) override {
    internal::JournalRequest request = {.topic = "journal", .data_dir = options.data_dir, .replication = 1};
    request.Require(kPartialPartitions);
    DAYBOOK_ASSIGN_OR_RETURN(const internal::JournalPlan plan, PlanJournal(request, *bus_));
    DAYBOOK_RETURN_IF_ERROR(CreateJournal(request, plan, *bus_));
    replicas_ = {options.data_dir, kPartialPartitions, options.outcome_retention};
    cluster::InstanceOptions instance;
    instance.journal = request.topic;
    instance.drain_timeout = absl::ZeroDuration();
    instance.session_timeout = absl::Seconds(2);
    instance.copies = copies_;
    instance.copies_move_after = absl::ZeroDuration();
    instance.folders = ReplicaFoldersOf(replicas_);
    const auto log = std::make_shared<internal::ClusterLog>(*bus_, instance, kPartialPartitions);
    log_ = log.get();
    options.shared_log = log;
    return absl::OkStatus();
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    return internal::ServeClusterBackups({"journal", replicas_, [this] { return bus_; }, [](absl::Duration) {}}, engine,
                                         *log_, host);
  }

 private:
  const std::shared_ptr<bus::Bus> bus_;
  const std::size_t copies_;
  ReplicaFoldersOptions replicas_;
  internal::ClusterLog* log_ = nullptr;
};

// The instances a, b and c with --copies=2, and patients in all partitions.
class PartialClusterTest : public ::testing::Test {
 protected:
  static constexpr int kPatients = 8;

  void SetUp() override {
    for (const char* const name : {"a", "b", "c"}) Start(name);
    AwaitPlacement();
    AdmitAll();
  }

  virtual App NewApp() const { return BadgeApp(); }

  void Start(const std::string& name, std::size_t copies = 2, absl::Duration sweep = absl::Hours(24)) {
    Stop(name);
    App app = NewApp();
    app.With(std::make_unique<MemoryCluster>(bus_, copies));
    app.With(erasure::Sweep({sweep, PathOf(name + ".register")}));
    app.With(std::make_unique<erasure::EngineFinder>(instances_[name].engine));
    instances_[name].running = app.Start(app::Settings::ForTests(PathOf(name))).value();
  }
  absl::Status StartWithoutRegister(const std::string& name) const {
    App app = BadgeApp();
    app.With(std::make_unique<MemoryCluster>(bus_, 2)).With(erasure::Sweep({absl::Hours(24), ""}));
    return app.Start(app::Settings::ForTests(PathOf(name))).status();
  }
  void Stop(const std::string& name) { instances_.erase(name); }
  void StopAll() { instances_.clear(); }

  // Waits until the replicas are spread evenly.
  void AwaitPlacement() const {
    EXPECT_TRUE(testing::Eventually([&] {
      std::vector<std::size_t> holders(kPartialPartitions);
      for (const auto& [name, instance] : instances_) {
        std::size_t held = 0;
        for (std::size_t i = 0; i < holders.size(); ++i) {
          store::EventStore& log = instance.engine->partitions()[i]->store();
          if (store::IsRemote(log) && store::MovableLog::Of(log)->is_on_disk()) return false;  // it is moving
          if (store::IsRemote(log)) continue;
          ++holders[i];
          ++held;
        }
        if (held == 0 || (held - 1) * instances_.size() >= 2 * holders.size() || Admin(name, "/readyz").status != 200)
          return false;
      }
      return holders == std::vector(holders.size(), std::min<std::size_t>(2, instances_.size()));
    }));
  }

  std::string Api(const std::string& name, std::string_view method, const std::string& target,
                  const std::string& body = "") {
    const std::string key = absl::StrCat(++requests_);
    http::testing::Reply reply;
    EXPECT_TRUE(testing::Eventually([&] {
      http::testing::Client client(instances_.at(name).running->http_port(), absl::Minutes(1));
      reply = client.Send(method, target, {{"Prefer", "wait=30"}, {"Idempotency-Key", key}}, body).value();
      return reply.status < 500;
    }));
    EXPECT_EQ(reply.status / 100, 2) << reply.body;
    return reply.body;
  }
  http::testing::Reply Admin(const std::string& name, const std::string& target, std::string_view method = "GET",
                             const std::string& body = "") const {
    return http::testing::Client(instances_.at(name).running->admin_port(), absl::Minutes(1))
        .Send(method, target, {}, body)
        .value();
  }
  void AdmitAll() {
    for (int i = 0; i < kPatients; ++i)
      Api("a", "PUT", absl::StrCat("/patients/", i), absl::StrCat(R"({"name":")", erasure::kName, requests_, R"("})"));
  }
  void ForgetAll() {
    for (int i = 0; i < kPatients; ++i) Api("a", "DELETE", absl::StrCat("/patients/", i));
  }

  // Returns the command's output, followed by "OK" or its error.
  static std::string Tool(const tool::Subcommand& command, const std::vector<std::string>& arguments) {
    std::ostringstream out;
    const absl::Status status = command.run(arguments, out);
    return out.str() + status.ToString();
  }
  v1::ErasureReport Report(const std::string& name) const {
    v1::ErasureReport report;
    EXPECT_TRUE(google::protobuf::util::JsonStringToMessage(Admin(name, "/erasures").body, &report).ok());
    return report;
  }
  void ForgetAbsentInstance() const {
    ASSERT_TRUE(testing::Eventually([&] { return Report("a").absent_instances_size() == 1; }));
    const std::string absent = Report("a").absent_instances(0);
    EXPECT_THAT(Tool(tool::ErasuresCommand(), {AddressOf("a"), "--forget=" + absent.substr(0, absent.find(' '))}),
                ::testing::EndsWith("OK"));
  }
  std::string Sweep(const std::string& name) const { return Tool(tool::ErasuresCommand(), {AddressOf(name), "sweep"}); }
  void SweepAll(const std::string& name) const {
    std::string output;
    EXPECT_TRUE(testing::Eventually([&] {
      output = Sweep(name);
      return output.ends_with("OK") && absl::StrContains(output, "Pending: 0.");
    })) << output;
  }

  std::vector<std::string> Traces(const std::string& name = "") const {
    return store::FilesWith(erasure::kName, PathOf(name));
  }
  std::string AddressOf(const std::string& name) const {
    return absl::StrCat("127.0.0.1:", instances_.at(name).running->admin_port());
  }
  std::string PathOf(const std::string& name) const { return directory_.path() + "/" + name; }

 private:
  struct Running {
    std::unique_ptr<RunningApp> running;
    app::Engine* engine = nullptr;
  };

  const std::shared_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  const testing::TemporaryDirectory directory_;
  std::map<std::string, Running> instances_;
  int requests_ = 0;
};

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_TESTS_PARTIAL_CLUSTER_H_
