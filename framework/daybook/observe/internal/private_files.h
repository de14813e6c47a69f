#ifndef DAYBOOK_OBSERVE_INTERNAL_PRIVATE_FILES_H_
#define DAYBOOK_OBSERVE_INTERNAL_PRIVATE_FILES_H_

#include <string>

namespace daybook::observe {

// What a process creates from now on is for its own user alone: directories get mode 0700, files 0600. A service keeps
// personal data, and its directories hold whatever its stores and libraries create there.
//
// RunProgram calls it. Thread safety: before other threads, because the mask belongs to the whole process.
void KeepNewFilesPrivate();

// Logs a warning if other users can read what is in `directory`, with the command that ends it. It changes nothing: the
// access may be wanted, and is then the operator's to give in another way.
void WarnIfOthersCanRead(const std::string& directory);

}  // namespace daybook::observe

#endif  // DAYBOOK_OBSERVE_INTERNAL_PRIVATE_FILES_H_
