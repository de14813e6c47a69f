#ifndef DAYBOOK_CLUSTER_INTERNAL_INSTANCE_COPY_H_
#define DAYBOOK_CLUSTER_INTERNAL_INSTANCE_COPY_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "daybook/base/internal/peer_secret.h"
#include "daybook/base/internal/tls.h"
#include "daybook/bus/internal/bus.h"

namespace daybook::cluster {

struct InstanceCopyOptions {
  std::string journal;  // the topic
  std::size_t partitions = 1;
  std::optional<TlsFiles> tls;   // between the instances
  std::string data_dir;          // has no logs yet, unless `old_data_to` is set
  bool journal_expires = false;  // then the marker topic also says where the others are
  // A new folder, to which the logs and read models in `data_dir` are moved once the copy has arrived.
  std::string old_data_to = {};
  // Called on the calling thread as the data arrives.
  std::function<void(std::uint64_t bytes, std::uint64_t total_bytes)> on_progress = {};
  // Checks the folder that has arrived. After an error, the next instance is asked. May be empty.
  std::function<absl::Status(const std::string& folder)> verify = {};
  PeerSecret secret = {};  // of the instances
};

// Fills the data directory of a new instance with the logs and read models of another one, so that it need not read the
// whole journal. The journal says where the others are. The copies are opened as after a restart: they continue from
// their place in the journal, and stop if it is another one.
//
//   const absl::Status copied = CopyFromInstance({"payees.journal", 16, std::nullopt, data_dir}, bus);
//   if (!copied.ok()) Log(…);   // the journal has everything, too
//
// Either all files are there afterwards, or none. What an interrupted call has left is removed by the next one.
//
// Thread safety: a free function. kNotFound: there is no other instance. kFailedPrecondition: another process fills the
// same directory. kDataLoss: a copy was damaged. Otherwise the error of the last one that was asked.
absl::Status CopyFromInstance(const InstanceCopyOptions& options, bus::Bus& bus);

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_INSTANCE_COPY_H_
