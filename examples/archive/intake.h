#ifndef DAYBOOK_ARCHIVE_INTAKE_H_
#define DAYBOOK_ARCHIVE_INTAKE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "archive/selection.h"
#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/topics/client.h"

namespace archive {

struct IntakeOptions {
  std::string name;  // in dead letters
  std::vector<std::string> topics;
  std::vector<std::string> forget_positions;
  Selection erasing;  // the events whose attribute `erases` is followed; without sources, none
  bool own_dead_letters = false;
  std::vector<std::string> identify_by_offset = {};  // topics
};

// Kafka's clients and topics take 1 MB by default. A record that could not be dead-lettered would block its partition.
inline constexpr char kRecordBytesMax[] = "67108864";

// Archives the topics' events until the host stops. The bus must be a part of the host.
absl::Status StartIntake(const IntakeOptions& options, daybook::app::Engine& engine, daybook::bus::Bus& bus,
                         daybook::app::Host& host);

}  // namespace archive

#endif  // DAYBOOK_ARCHIVE_INTAKE_H_
