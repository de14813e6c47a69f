#ifndef DAYBOOK_TOPICS_TESTS_QUERY_ROLE_FIXTURE_H_
#define DAYBOOK_TOPICS_TESTS_QUERY_ROLE_FIXTURE_H_

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "daybook/engine/internal/engine_core.h"
#include "daybook/testing/internal/forgetting_bus.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/testing/tests/reserved_address.h"
#include "daybook/topics/internal/cluster/cluster_log.h"
#include "daybook/topics/internal/cluster/journal_start.h"
#include "daybook/topics/internal/publish/publishing.h"
#include "daybook/topics/internal/query/query_role.h"
#include "daybook/topics/internal/query/writes_server.h"
#include "daybook/topics/tests/parcel_caller.h"

// Starts command sides and query services in one process.
namespace daybook::topics {

using app::MakeParcelApp;
using internal::EventsFrom;

struct SideOptions {
  std::string name = "command";
  std::size_t partitions = 1;
  std::string address = testing::ReserveAddress();  // a restart uses it again
  bus::Bus* journal = nullptr;
  bus::Bus* topics = nullptr;
  const std::atomic<bool>* is_loading = nullptr;
  std::string topic = "journal";
  absl::Duration session_timeout = absl::Minutes(1);
};

class SideRoles final : public app::Extension {
 public:
  explicit SideRoles(SideOptions& options) : options_(options) {}

  absl::Status Configure(app::EngineOptions& engine, app::Host& /*host*/) override {
    engine.partitions = options_.partitions;
    if (options_.journal == nullptr) return absl::OkStatus();
    const internal::JournalRequest request = {options_.topic, engine.data_dir, options_.partitions, 1};
    DAYBOOK_ASSIGN_OR_RETURN(const auto plan, internal::PlanJournal(request, *options_.journal));
    DAYBOOK_RETURN_IF_ERROR(internal::CreateJournal(request, plan, *options_.journal));
    cluster::InstanceOptions instance;
    instance.journal = request.topic;
    instance.replication = 1;
    instance.session_timeout = options_.session_timeout;
    instance.drain_timeout = absl::ZeroDuration();
    const auto log = std::make_shared<internal::ClusterLog>(*options_.journal, instance, plan.partitions);
    engine.shared_log = log;
    log_ = log.get();
    return absl::OkStatus();
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    host.health().AddCheck("first_load", [loading = options_.is_loading] {
      return loading != nullptr && *loading ? absl::UnavailableError("importing") : absl::OkStatus();
    });
    const internal::WritesServerOptions serving = {.writes = {options_.address, {}},
                                                   .instance = log_ == nullptr ? nullptr : log_->instance()};
    DAYBOOK_ASSIGN_OR_RETURN(options_.address, internal::ServeWrites(serving, engine, host));
    if (options_.topics == nullptr) return absl::OkStatus();
    const internal::PublishingOptions publishing = {
        .routes = {{.category = "parcel", .events_topic = "parcels.events"}},
        .aggregates = app::internal::EngineCore::Of(engine).aggregates(),
        .topics_expire = true};
    for (const bus::TopicSpec& topic : internal::PublishedTopics(publishing.routes, options_.partitions, 1)) {
      DAYBOOK_RETURN_IF_ERROR(options_.topics->admin().CreateTopic(topic, absl::Minutes(1)));
    }
    DAYBOOK_ASSIGN_OR_RETURN(auto started,
                             internal::Publishing::Start(publishing, *options_.topics, engine.partitions()));
    host.Keep(std::move(started));
    return absl::OkStatus();
  }

 private:
  SideOptions& options_;
  const internal::ClusterLog* log_ = nullptr;
};

class QueryRoleTest : public ::testing::Test {
 protected:
  std::string Path(const std::string& name) const { return directory_.path() + "/" + name; }

  std::unique_ptr<Node> StartSide(SideOptions& options, App declared = MakeParcelApp()) {
    declared.With(std::make_unique<SideRoles>(options));
    return std::make_unique<Node>(std::move(declared), Path(options.name));
  }

  App QueryApp(const std::string& addresses, EventsFrom from = EventsFrom::kCommandSide,
               App declared = MakeParcelApp()) {
    internal::QueryRoleOptions options;
    options.program = "parcels-query";
    options.events_from = from;
    options.events_topics = {"parcels.events"};
    options.writes.address = addresses;
    options.writes_timeout = absl::Seconds(30);
    declared.With(internal::NewQueryRole(options, from == EventsFrom::kTopics ? bus_.get() : nullptr));
    return declared;
  }
  std::unique_ptr<Node> StartQuery(const std::string& addresses, const std::string& name = "query") {
    return std::make_unique<Node>(QueryApp(addresses), Path(name));
  }
  std::string Refusal(const App& declared, const std::string& name = "query") {
    return declared.Start(RestrictingSettings(Path(name))).status().ToString();
  }

  static Reply Post(const Caller& caller, const std::string& key) {
    return caller.Send("POST", "/clients/ACME/parcels", Writing("ACME", key), kRiga);
  }
  static Reply Create(const Caller& caller, const std::string& key) {
    Reply reply = Post(caller, key);
    EXPECT_EQ(reply.status, 201) << reply.body;
    return reply;
  }
  // Reads a parcel with the consistency token of its creation.
  static Reply ReadBack(const Caller& caller, const Reply& created) {
    return caller.Send("GET", std::string(created.Header("Location")),
                       As("ACME", {{"Consistency-Token", std::string(created.Header("Consistency-Token"))}}));
  }
  static bool Shows(const Caller& caller, const Reply& created) {
    return testing::Eventually([&] { return ReadBack(caller, created).status == 200; });
  }
  // Makes `leader` lead all partitions of a cluster of two.
  static bool HandOver(const Node& follower, const Node& leader) {
    follower.engine().Leave();
    return testing::Eventually([&] {
      for (const runtime::Partition* const partition : leader.engine().partitions()) {
        if (partition->term() == 0) return false;
      }
      return true;
    });
  }

  void ExpectSameResponses(const Caller& query, std::size_t partitions) {
    SideOptions options = {.name = "single", .partitions = partitions};
    const auto single = StartSide(options);
    ASSERT_TRUE(single->BecomesReady() && query.BecomesReady());
    const std::vector<std::string> expected = PlayAll(*single);
    const std::vector<std::string> actual = PlayAll(query);
    ASSERT_EQ(actual.size(), expected.size());
    for (std::size_t i = 0; i < expected.size(); ++i) EXPECT_EQ(actual[i], expected[i]);
  }

  // Waits until the side has published so many events, and deletes them from the topic.
  void ExpireEvents(std::int64_t count) {
    const bus::TopicPartition topic = {"parcels.events", bus::BusPartition(0)};
    const auto reader = bus_->NewConsumer({}).value();
    ASSERT_TRUE(testing::Eventually([&] { return reader->Offsets(topic, absl::Minutes(1))->end.value() >= count; }));
    ASSERT_EQ(bus_->admin().DeleteRecords(topic, bus::Offset(count), absl::Minutes(1)), absl::OkStatus());
  }

  testing::TemporaryDirectory directory_;
  std::unique_ptr<bus::Bus> bus_ = testing::NewForgettingMemoryBus();
};

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_TESTS_QUERY_ROLE_FIXTURE_H_
