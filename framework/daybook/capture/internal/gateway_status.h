#ifndef DAYBOOK_CAPTURE_INTERNAL_GATEWAY_STATUS_H_
#define DAYBOOK_CAPTURE_INTERNAL_GATEWAY_STATUS_H_

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/capture/internal/live_gateway.h"
#include "daybook/cdc/internal/gateway.h"
#include "daybook/observe/metrics.h"

namespace daybook::capture {

// Shows what a gateway counts, under these labels. `counters` is asked at every scrape.
void ExposeCounters(const observe::Labels& labels, const std::function<cdc::GatewayCounters()>& counters,
                    observe::Metrics& metrics);

// Shows what a live gateway counts, by instance. It outlives the metrics.
void ExposeLiveGateway(const LiveGateway& live, const std::vector<Source>& sources, observe::Metrics& metrics);

// For LiveGatewayOptions::on_published: a histogram of the time from commit at the source to commit in the topic.
std::function<void(absl::Duration)> PublishedLatency(observe::Metrics& metrics);

// The topics of a source's captured tables that do not exist. A table without a row may have none yet.
std::vector<std::string> MissingTopics(const LiveGatewayStatus& status, const Source& source);

// How many records of the sources were read, and how many there are.
std::pair<std::uint64_t, std::uint64_t> ReadOf(const LiveGatewayStatus& status);

// kNotFound if a source has none of its topics: its prefix is another one, or its connector has never run.
absl::Status CheckTopics(const LiveGatewayStatus& status);

// {"phase","error","bus","delivery","caught_up","takeovers","transactions","instances":[…],"partitions":[…]}: what an
// operator asks for first; with "data_dir" if the directory has a path.
std::string StatusJson(const LiveGatewayStatus& status, const app::DataDirectory& directory = {});

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_GATEWAY_STATUS_H_
