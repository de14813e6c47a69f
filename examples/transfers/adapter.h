#ifndef DAYBOOK_TRANSFERS_ADAPTER_H_
#define DAYBOOK_TRANSFERS_ADAPTER_H_

#include <string_view>

#include "absl/status/status.h"
#include "daybook/app/app.h"

// Transfers through Kafka. A trusted adapter sends its participants' requests as commands, and reads the results from
// the transfers' event topic. proto/transfers/v1/topics.proto is their contract.
namespace transfers {

inline constexpr char kCommandsTopic[] = "transfers.transfer.commands.v1";
// The endpoint of an account whose participant gets no HTTP calls.
inline constexpr std::string_view kTopicsEndpoint = "kafka";

// Adds the settings --consume_commands and --publish_events. Call it before adding any other extension.
void AddAdapterTopics(daybook::App& app);

// kUnavailable: this instance does not publish, so an adapter would miss its results.
absl::Status CheckResultsArePublished();

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_ADAPTER_H_
