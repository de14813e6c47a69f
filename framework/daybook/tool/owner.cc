#include "daybook/tool/owner.h"

#include <sys/stat.h>
#include <unistd.h>

#include "daybook/base/internal/check.h"

namespace daybook::tool {

ActingAsOwner::ActingAsOwner(const std::filesystem::path& folder) {
  struct stat owner = {};
  if (geteuid() != 0 || stat(folder.c_str(), &owner) != 0 || owner.st_uid == 0) return;
  // In a container, root may not be allowed to. It then stays root.
  if (setegid(owner.st_gid) != 0) return;
  changed_ = true;
  [[maybe_unused]] const int refused = seteuid(owner.st_uid);
}

ActingAsOwner::~ActingAsOwner() {
  if (!changed_) return;
  DAYBOOK_CHECK(seteuid(0) == 0 && setegid(0) == 0, "a program of root may become root again");
}

}  // namespace daybook::tool
