#ifndef DAYBOOK_ARCHIVE_REPLAYER_H_
#define DAYBOOK_ARCHIVE_REPLAYER_H_

#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/topics/client.h"

namespace archive {

// Runs the requested replays until the host stops. The bus must be a part of the host.
//
// Invariants:
//   1. A replay sends the matching events that were archived before its request, in the order of their arrival.
//   2. Progress is stored only after Kafka has acknowledged it. A crash or an error repeats at most per_second records.
void StartReplayer(daybook::app::Engine& engine, daybook::bus::Bus& bus, daybook::app::Host& host);

}  // namespace archive

#endif  // DAYBOOK_ARCHIVE_REPLAYER_H_
