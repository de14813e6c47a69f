#ifndef DAYBOOK_CAPTURE_INTERNAL_RUNNING_MISSING_ROWS_H_
#define DAYBOOK_CAPTURE_INTERNAL_RUNNING_MISSING_ROWS_H_

#include <functional>
#include <memory>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/capture/internal/database.h"
#include "daybook/capture/internal/missing_rows.h"

namespace daybook::capture {

// Where a running gateway tells what it knows: StatusJson at an admin address.
struct GatewayPage {
  std::string admin_address;
  std::string path = "/status";  // with --gateway_only
  bool uses_tls = false;
};
// The path in a process that does more than that.
inline constexpr char kGatewayPage[] = "/gateway";

// --missing_rows of a gateway over live topics: prints the rows that the newest full snapshot lacks, as the running
// gateway knows them, and has them forgotten if that is what is asked for. kUnavailable: the gateway does not answer,
// or has not checked a snapshot yet; kNotFound: it does not read one of the sources.
using OpenBus = std::function<absl::StatusOr<std::unique_ptr<bus::Bus>>()>;
absl::Status HandleMissingRows(const GatewayPage& page, const Database& database, const std::vector<Source>& sources,
                               MissingRowsAction action, const OpenBus& open_bus, std::ostream& out);

// Reads StatusJson.
absl::StatusOr<std::vector<MissingRows>> ReadMissingRows(const Database& database, std::string_view status);

// Sends the deletion of each row to the source's replay topic, which every gateway of the group reads.
// kInvalidArgument, with nothing sent: a row of a table that is not captured.
absl::Status ForgetRows(bus::Bus& bus, const Database& database, const Source& source,
                        const std::vector<std::string>& rows, std::uint64_t lsn, absl::Duration timeout);

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_RUNNING_MISSING_ROWS_H_
