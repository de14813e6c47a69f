#ifndef BENEFICIARY_MIGRATION_WRITE_BACK_QUEUE_PAGE_H_
#define BENEFICIARY_MIGRATION_WRITE_BACK_QUEUE_PAGE_H_

#include "beneficiary/migration/write_back/queue.h"
#include "daybook/http/router.h"

namespace beneficiary::write_back {

// The pages of the admin address about what BOS does not have. Browsers get HTML, everybody else JSON.
//
//   GET  /write-back                       what waits for BOS, and what it has refused
//   POST /write-back/{beneficiary}:repeat  BOS gets the refused change again
//   POST /write-back/{beneficiary}:undo    the beneficiary becomes here as BOS has it
//   POST /write-back/{beneficiary}:accept  the difference stays
//   POST /write-back/{beneficiary}:retry   BOS gets the parked change again
//   POST /write-back:retry                 BOS gets every parked change again
//
// With ?seen=MARK, as in the list, a decision counts only as long as what was refused has not changed since.
//
// Thread safety: the pages from any thread. The queue outlives them.
void AddQueuePages(Queue& queue, daybook::http::Router& pages);

}  // namespace beneficiary::write_back

#endif  // BENEFICIARY_MIGRATION_WRITE_BACK_QUEUE_PAGE_H_
