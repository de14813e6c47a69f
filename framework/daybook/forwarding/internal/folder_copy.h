#ifndef DAYBOOK_FORWARDING_INTERNAL_FOLDER_COPY_H_
#define DAYBOOK_FORWARDING_INTERNAL_FOLDER_COPY_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/base/internal/peer_secret.h"
#include "daybook/base/internal/tls.h"
#include "daybook/core/strong.h"

namespace daybook::forwarding {

// Makes a folder whose files nobody changes, for another instance to copy. It is needed until the last copy of the
// pointer is gone. Called on a thread of its own.
using MakeFolder = std::function<absl::StatusOr<std::shared_ptr<const std::string>>()>;

// The same for the replica of one partition.
using MakePartitionFolder = std::function<MakeFolder::result_type(PartitionId partition)>;

struct FolderCopyOptions {
  std::string address;          // of the instance that has it, "host:port"
  std::string journal;          // another cluster's instance refuses
  std::optional<TlsFiles> tls;  // as CommandLinksOptions::tls
  // Internal to the framework: the journal's terms, as in v1::LogName.
  std::vector<std::uint64_t> terms = {};
  // Copies only this partition's replica. A busy instance then gives kAborted, and one without it kNotFound.
  std::optional<PartitionId> partition = std::nullopt;
  PeerSecret secret = {};  // as CommandLinksOptions::secret
};

// The next bytes of a file.
struct FolderPiece {
  std::string_view path;  // of the file, within the folder
  std::string_view bytes;
  std::uint64_t folder_bytes = 0;  // of all files together
};

// Copies the folder that another instance makes (CommandServerOptions::make_folder). `take` gets the pieces of one file
// after the other. Its first error ends the copy.
//
//   DAYBOOK_RETURN_IF_ERROR(CopyFolder({.address = "10.0.0.2:7000", .journal = "payees.journal"}, take));
//
// OK: these were all files. kUnavailable: nobody answers, or the connection broke; also if the instance is sending a
// copy already. kDataLoss: something was changed on the way.
// Thread safety: a free function.
absl::Status CopyFolder(const FolderCopyOptions& options,
                        absl::FunctionRef<absl::Status(const FolderPiece& piece)> take);

}  // namespace daybook::forwarding

#endif  // DAYBOOK_FORWARDING_INTERNAL_FOLDER_COPY_H_
