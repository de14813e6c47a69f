#include "daybook/capture/internal/live_part.h"

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/host_access.h"
#include "daybook/app/local_only.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/capture/internal/first_snapshot.h"
#include "daybook/capture/internal/gateway_letters.h"
#include "daybook/capture/internal/gateway_status.h"
#include "daybook/capture/internal/incomplete_page.h"
#include "daybook/capture/internal/missing_rows_page.h"
#include "daybook/capture/internal/source_watch.h"
#include "daybook/observe/lag_watch.h"
#include "daybook/topics/internal/bus_figures.h"
#include "daybook/topics/internal/topic_copies.h"

namespace daybook::capture {

namespace {

// Whether changes arrive: the connectors live, and the gateway does not fall behind.
void AddFollowingChecks(const LiveGateway& live, SourceWatch& connectors, const std::vector<Source>& sources,
                        app::Host& host) {
  host.AddSharedCheck("follows",
                      [&live, &connectors, lag = std::make_shared<observe::LagWatch>("changes")]() -> absl::Status {
                        const LiveGatewayStatus status = live.status();
                        if (status.phase == LiveGatewayStatus::Phase::kStopped)
                          return absl::OkStatus();  // see "gateway"
                        DAYBOOK_RETURN_IF_ERROR(connectors.Check(status));
                        for (const LiveGatewayStatus::Instance& one : status.instances) {
                          DAYBOOK_RETURN_IF_ERROR(internal::CheckNoneBlocked(one.source.instance, one.counters));
                        }
                        const auto [position, end] = ReadOf(status);
                        return lag->Check(position, end, MonotonicNow());
                      });
  host.health().AddNote("follows", [&live, &connectors] { return connectors.Note(live.database()); });
  for (std::size_t i = 0; i < sources.size(); ++i) {
    host.metrics().AddCallback("gateway_connector_silent_seconds",
                               "Time since the last change or heartbeat of the connector; NaN without heartbeats",
                               {{live.database().name, sources[i].instance}},
                               [&connectors, i] { return connectors.SilentSeconds(i); });
  }
}

void AddCapturedCopies(bus::Admin& admin, const LiveGatewayOptions& gateway, app::Host& host) {
  const auto add = [&](const std::string& place, std::vector<std::string> names, const char* remedy) {
    app::internal::HostAccess(host).copies().push_back(
        topics::internal::CopyOnTopics(admin, place, std::move(names), remedy));
  };
  for (const Source& source : gateway.sources) {
    add(absl::StrCat("captured topics ", source.prefix, ".* (longer if they are idle)"),
        TableTopics(*gateway.database, source),
        "Compact the topics of the tables, and set max.compaction.lag.ms on them with kafka-configs.sh.");
    add("replay topic " + ReplayTopic(source), {ReplayTopic(source)},
        "Once every gateway has read the topic, empty it with kafka-delete-records.sh.");
    if (gateway.sink != nullptr) continue;  // its dead letters are in files
    std::vector<std::string> letters = CapturedTopics(*gateway.database, source);
    for (std::string& topic : letters) topic = bus::DeadLetterTopic(topic);
    add(absl::StrCat("dead-letter topics ", source.prefix, ".*.dlq"), std::move(letters),
        "Set retention.ms and segment.ms on the topics with kafka-configs.sh.");
  }
}

// `daybook resync` calls these.
void AddResyncPages(LiveGateway& live, http::Router& pages) {
  const auto progress = [&live] {
    const LiveGatewayStatus status = live.status();
    bool resending = false;
    std::uint64_t commands = 0;
    std::uint64_t waiting = 0;
    std::uint64_t parked = 0;
    for (const LiveGatewayStatus::Instance& one : status.instances) {
      resending = resending || one.counters.resending;
      commands += one.counters.commands;
      waiting += one.counters.outbox + one.counters.dirty;
      parked += one.counters.parked;
    }
    const boost::json::object body = {{"active", status.phase == LiveGatewayStatus::Phase::kActive},
                                      {"resending", resending},
                                      {"commands", commands},
                                      {"waiting", waiting},
                                      {"parked", parked}};
    return http::Response(http::StatusCode::kOk, http::kJson, boost::json::serialize(body) + "\n");
  };
  pages.Add(http::Method::kGet, "/resync", http::Answering([progress](const http::Request&) { return progress(); }));
  pages.Add(http::Method::kPost, "/resync",
            app::AdminAction([&live, progress](const http::Request&, http::Responder responder) {
              const absl::Status asked = live.Resend();
              if (!asked.ok()) return responder.Send(asked);
              responder.Send(progress());
            }));
}

}  // namespace

absl::Status StartLiveGateway(LivePartOptions options, app::Host& host) {
  options.kafka.figures = topics::BusFigures(host.metrics());
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<bus::Bus> opened, bus::OpenKafkaBus(options.kafka));
  bus::Bus& brokers = host.Keep(std::move(opened));
  const std::vector<Source> sources = options.gateway.sources;
  const std::string data_dir = options.gateway.data_dir;
  AddCapturedCopies(brokers.admin(), options.gateway, host);
  GatewayLettersOptions letters;
  letters.database = options.gateway.database;
  letters.data_dir = data_dir;
  letters.sources = sources;
  if (options.gateway.sink != nullptr) letters.records = GatewayLettersOptions::Kept::kInFiles;
  SourceWatch& connectors =
      host.Keep(SourceWatch::Start(brokers, {.sources = sources, .patience = options.gateway.heartbeat_timeout}));
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<LiveGateway> started,
                           LiveGateway::Start(brokers, std::move(options.gateway)));
  LiveGateway& live = host.Keep(std::move(started));
  host.AtStop([&live, grace = options.drain_timeout] { live.Stop(grace); });
  for (store::OpenStore& store : live.stores()) host.AddStore(data_dir, std::move(store));
  ExposeLiveGateway(live, sources, host.metrics());
  host.health().AddCheck("gateway", [&live, first = std::make_shared<FirstSnapshot>()] {
    DAYBOOK_RETURN_IF_ERROR(live.Readiness());
    const LiveGatewayStatus status = live.status();
    DAYBOOK_RETURN_IF_ERROR(CheckTopics(status));
    return first->Check(status);
  });
  AddFollowingChecks(live, connectors, sources, host);
  DAYBOOK_ASSIGN_OR_RETURN(const bus::DeadLetterBox* const on_topics, AddGatewayLetters(brokers, letters, host));
  host.Keep(std::make_unique<MissingRowsPage>(live, brokers)).AddPages(host.pages());
  AddResyncPages(live, host.pages());
  internal::AddIncompletePage(host.pages(), [&live] {
    internal::IncompleteBySource all;
    for (const auto& one : live.status().instances) all.emplace(one.source.instance, one.incomplete_transactions);
    return all;
  });
  const auto json = [&live, on_topics, directory = options.directory] {
    LiveGatewayStatus status = live.status();
    if (on_topics != nullptr) status.dead_letters = on_topics->Counts();
    return StatusJson(status, directory);
  };
  if (options.page == "/status") {
    host.AddStatus("", json);
  } else {
    host.pages().Add(http::Method::kGet, options.page, http::Answering([json](const http::Request&) {
                       return http::Response(http::StatusCode::kOk, "application/json", json());
                     }));
  }
  return absl::OkStatus();
}

}  // namespace daybook::capture
