#ifndef DAYBOOK_CAPTURE_INTERNAL_GATEWAY_LETTERS_H_
#define DAYBOOK_CAPTURE_INTERNAL_GATEWAY_LETTERS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/app/host.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/dead_letter_box.h"
#include "daybook/capture/internal/database.h"

namespace daybook::capture {

// The dead letters of a live gateway, which operators see and decide about at the admin address: those in files, and
// those on topics. What is sent back goes to the source's replay topic.
//
//   DAYBOOK_ASSIGN_OR_RETURN(bus::DeadLetterBox* const on_topics, AddGatewayLetters(bus, options, host));
//
// Thread safety: as Host.
struct GatewayLettersOptions {
  const Database* database = nullptr;
  std::string data_dir;
  std::vector<Source> sources;
  // Where records that are not understood go: LiveGatewayOptions::sink.
  enum class Kept { kInFiles, kOnTopics } records = Kept::kOnTopics;
};

// The box of those on topics; nullptr: all are in files. The bus outlives the host's parts.
absl::StatusOr<bus::DeadLetterBox*> AddGatewayLetters(bus::Bus& bus, const GatewayLettersOptions& options,
                                                      app::Host& host);

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_GATEWAY_LETTERS_H_
