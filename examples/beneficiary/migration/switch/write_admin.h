#ifndef BENEFICIARY_MIGRATION_SWITCH_WRITE_ADMIN_H_
#define BENEFICIARY_MIGRATION_SWITCH_WRITE_ADMIN_H_

#include <string>
#include <vector>

#include "beneficiary/migration/switch/mode_table.h"
#include "beneficiary/migration/switch/mover.h"
#include "beneficiary/migration/switch/write_gate.h"
#include "daybook/http/router.h"

namespace beneficiary::switching {

// What the operator's page shows of writes. All outlive the router.
struct WriteAdminContext {
  const ModeTable& modes;  // of writes
  Mover& mover;
  const WriteGate& gate;
  std::vector<std::string> host_names = {};  // as in AdminContext
};

// Adds the API that moves writes; for the admin address only. It is refused to the pages that AddAdmin refuses.
//
//   GET    /api/writes                   where writes go, the move under way, and the latest refusals, with an ETag
//   PUT    /api/writes/all               {"mode":"daybook","by":"…","reason":"…","accept":["PLACE",…]}
//   PUT    /api/writes/clients/{client}  likewise for one client
//   DELETE /api/writes/clients/{client}  gives it the mode of all again; ?accept=PLACE may repeat
//
// A change is answered when the writes have moved, or with 409 and the places that differ.
void AddWriteAdmin(const WriteAdminContext& context, daybook::http::Router& router);

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_WRITE_ADMIN_H_
