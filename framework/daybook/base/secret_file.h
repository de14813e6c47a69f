#ifndef DAYBOOK_BASE_SECRET_FILE_H_
#define DAYBOOK_BASE_SECRET_FILE_H_

#include <string>

#include "absl/status/statusor.h"

namespace daybook {

// Reads a token or password from a file. It returns the first line that is neither blank nor a "# comment", without
// surrounding whitespace, quotes or a trailing comment. Quote a secret that contains " #". The file may be UTF-8 or
// UTF-16, with a byte order mark and any line endings.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const std::string token, ReadSecretFile("/run/secrets/provider"));
//
// Errors name the file, and never contain the secret: kNotFound or kPermissionDenied if the file cannot be read;
// kInvalidArgument if it holds no secret, or the secret contains a control character.
absl::StatusOr<std::string> ReadSecretFile(const std::string& path);

}  // namespace daybook

#endif  // DAYBOOK_BASE_SECRET_FILE_H_
