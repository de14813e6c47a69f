#ifndef DAYBOOK_ADMIN_INTERNAL_DEAD_LETTER_PAGES_H_
#define DAYBOOK_ADMIN_INTERNAL_DEAD_LETTER_PAGES_H_

#include <vector>

#include "daybook/app/host.h"
#include "daybook/bus/internal/dead_letter_box.h"

namespace daybook::app {

// Lets operators decide about the dead letters of a process one by one. It adds the metric dead_letters, and these
// routes of the admin address, which `daybook dead-letters` calls:
//
//   GET  /dead-letters?after=ID&limit=100          those that wait, the oldest first, up to 100, or up to 10,000
//   GET  /dead-letters/{id}                        one with its content, masked
//   GET  /dead-letters/{id}/plain                  the content as it is, to programs on this machine
//   POST /dead-letters/{id}:resend                 sends it back; with ?overtaken also if its key has a later record
//   POST /dead-letters/{id}:discard                takes it off the list
//   POST /dead-letters:resend, :discard            the same for {"letters": [ID, …]}, up to 10,000, in this order
//
// The host calls it with what it was given: Host::AddDeadLetters. Thread safety: as Host.
void AddDeadLetterPages(std::vector<bus::DeadLetterBox*> boxes, Host& host);

}  // namespace daybook::app

#endif  // DAYBOOK_ADMIN_INTERNAL_DEAD_LETTER_PAGES_H_
