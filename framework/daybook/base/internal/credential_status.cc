// Collects the state of the process's credentials, for metrics.
#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "daybook/base/secret_file.h"

namespace daybook::internal {
namespace {

struct CredentialEntry {
  std::string source;
  absl::Status last_reload;
  std::map<std::string, absl::Time> expiry_by_file;
};

struct CredentialRegistry {
  absl::Mutex mu;
  std::map<const CredentialStatus*, CredentialEntry> entries ABSL_GUARDED_BY(mu);
};

CredentialRegistry& Credentials() {
  static auto* const registry = new CredentialRegistry;
  return *registry;
}

}  // namespace

CredentialStatus::CredentialStatus(std::string source) {
  CredentialRegistry& registry = Credentials();
  const absl::MutexLock lock(&registry.mu);
  registry.entries[this].source = std::move(source);
}

CredentialStatus::~CredentialStatus() {
  CredentialRegistry& registry = Credentials();
  const absl::MutexLock lock(&registry.mu);
  registry.entries.erase(this);
}

bool CredentialStatus::NoteReload(const absl::Status& result) {
  CredentialRegistry& registry = Credentials();
  const absl::MutexLock lock(&registry.mu);
  return std::exchange(registry.entries[this].last_reload, result) != result && !result.ok();
}

void CredentialStatus::SetExpiry(const std::string& file, absl::Time expiry) {
  CredentialRegistry& registry = Credentials();
  const absl::MutexLock lock(&registry.mu);
  registry.entries[this].expiry_by_file[file] = expiry;
}

// A file can be part of several credentials. The worst state counts.
CredentialReport ReportCredentials() {
  CredentialRegistry& registry = Credentials();
  const absl::MutexLock lock(&registry.mu);
  CredentialReport report;
  for (const auto& [status, entry] : registry.entries) {
    if (!entry.source.empty()) report.is_failing_by_source[entry.source] |= !entry.last_reload.ok();
    for (const auto& [file, expiry] : entry.expiry_by_file) {
      absl::Time& earliest = report.expiry_by_file.try_emplace(file, expiry).first->second;
      earliest = std::min(earliest, expiry);
    }
  }
  return report;
}

}  // namespace daybook::internal
