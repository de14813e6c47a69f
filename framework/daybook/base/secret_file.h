#ifndef DAYBOOK_BASE_SECRET_FILE_H_
#define DAYBOOK_BASE_SECRET_FILE_H_

#include <map>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

namespace daybook {

namespace internal {

// The state of all certificates, tokens and passwords that the process uses.
struct CredentialReport {
  std::map<std::string, absl::Time> expiry_by_file;
  std::map<std::string, bool> is_failing_by_source;
};

CredentialReport ReportCredentials();

// One credential's part of the report, while it exists. Thread safety: every method from any thread.
class CredentialStatus {
 public:
  // `source` names the credential, usually by its file.
  explicit CredentialStatus(std::string source);
  ~CredentialStatus();
  CredentialStatus(const CredentialStatus&) = delete;
  CredentialStatus& operator=(const CredentialStatus&) = delete;

  // Records the result of a reload. Returns whether it is a new error, which the caller should log.
  bool NoteReload(const absl::Status& result);
  void SetExpiry(const std::string& file, absl::Time expiry);
};

}  // namespace internal

// A secret whose file another program renews, as Kubernetes does with a mounted secret.
//
// Thread safety: Get from any thread.
class RenewedSecret {
 public:
  // `secret` is what was read from `path` at startup. `setting` names the file in the log.
  RenewedSecret(const std::string& path, std::string secret, std::string setting);

  // Returns the secret that is in the file now. If the file cannot be read, it logs that once, and returns the last
  // secret. A pipe is not read again.
  std::string Get() ABSL_LOCKS_EXCLUDED(mu_);

 private:
  const std::string path_;  // "" if it cannot be read again
  const std::string setting_;
  internal::CredentialStatus status_;

  absl::Mutex mu_;
  std::string secret_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook

#endif  // DAYBOOK_BASE_SECRET_FILE_H_
