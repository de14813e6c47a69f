#ifndef DAYBOOK_ADMIN_INTERNAL_STATE_PAGE_H_
#define DAYBOOK_ADMIN_INTERNAL_STATE_PAGE_H_

#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "daybook/app/engine.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/http/router.h"

namespace daybook::app {

// A page of the admin address that shows an aggregate as it was, to programs on this machine; `daybook state` calls it.
//
//   GET /state?stream=payee/7
//   GET /state?stream=payee/7&at=3                       after its third event
//   GET /state?stream=payee/7&at=2026-03-01T12:00:00Z    after the last event recorded by then
//
// Thread safety: the page from any thread. The engine outlives it.
void AddStatePage(Engine& engine, http::Router& router);

// The same for a data directory or a backup that no service uses; `at` = "" means now. Nothing in it changes.
absl::Status PrintState(const std::vector<internal::AggregatePart>& aggregates, const std::string& data_dir,
                        std::string_view stream, std::string_view at, std::ostream& out);

}  // namespace daybook::app

#endif  // DAYBOOK_ADMIN_INTERNAL_STATE_PAGE_H_
