#ifndef DAYBOOK_CAPTURE_INTERNAL_MISSING_ROWS_PAGE_H_
#define DAYBOOK_CAPTURE_INTERNAL_MISSING_ROWS_PAGE_H_

#include "absl/status/statusor.h"
#include "daybook/app/long_reads.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/capture/internal/live_gateway.h"
#include "daybook/http/router.h"

namespace daybook::capture {

// Routes of the admin address by which operators forget rows that the newest full snapshot lacks (rule R12);
// `daybook prune-missing` calls them.
//
//   GET  /missing-rows                                  those of each source, up to 1,000 by name
//   POST /missing-rows:forget?source=uk&lsn=4711        has the gateways forget the rows that are named
//   POST /missing-rows:forget?source=uk&lsn=4711&empty_tables    also those of tables without a row in the snapshot
//
// `lsn` is that of the snapshot whose rows were shown.
//
//   auto& rows = host.Keep(std::make_unique<MissingRowsPage>(live, brokers));
//   rows.AddPages(host.pages());
//
// Thread safety: the routes from any thread. Gateway and bus outlive this object, and it outlives the routes.
class MissingRowsPage {
 public:
  MissingRowsPage(const LiveGateway& live, bus::Bus& bus);

  void AddPages(http::Router& router);

 private:
  absl::StatusOr<http::Response> Forget(const http::Request& request);

  const LiveGateway& live_;
  bus::Bus& bus_;
  app::LongReads work_;  // waits for the brokers
};

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_MISSING_ROWS_PAGE_H_
