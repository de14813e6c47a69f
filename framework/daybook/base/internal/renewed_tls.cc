// Watches TLS files. It compares their contents, which works however a file was replaced, and on any file system.
#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/synchronization/mutex.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/certificates.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/base/internal/tls.h"
#include "daybook/base/log.h"
#include "daybook/base/secret_file.h"
#include "daybook/base/status.h"

namespace daybook::internal {
namespace {

constexpr absl::Duration kTlsPollInterval = absl::Seconds(1);
constexpr absl::Duration kExpiryWarningInterval = absl::Hours(1);
constexpr absl::Duration kExpiryNoticeMax = absl::Hours(14 * 24);
// The share of a certificate's lifetime in which its renewal is overdue. Issuers usually renew when a third is left.
constexpr double kExpiryNoticeShare = 0.2;

// The contents of a set's files, by path.
using PemTexts = std::map<std::string, std::string>;

class TlsWatch final : public RenewedTls {
 public:
  TlsWatch(const TlsFiles& files, std::string key_password)
      : files_(files),
        key_password_(std::move(key_password)),
        name_(files.certificate_chain.empty() ? files.client_authority : files.certificate_chain),
        status_(name_) {}

  // An expired certificate only causes a warning here, because there is no better one to keep.
  absl::Status Start() {
    for (const std::string& path : {files_.certificate_chain, files_.private_key, files_.client_authority}) {
      if (path.empty() || in_use_.contains(path)) continue;
      DAYBOOK_ASSIGN_OR_RETURN(in_use_[path], ReadPemFile(path));
      std::error_code error;
      if (std::filesystem::is_regular_file(path, error)) watched_.insert(path);  // a pipe can be read only once
    }
    DAYBOOK_ASSIGN_OR_RETURN(TlsIdentity identity, Decode(in_use_));
    Use(std::move(identity));
    WarnOfExpiry();
    if (!watched_.empty()) poll_.emplace(kTlsPollInterval, [this] { Poll(); });
    return absl::OkStatus();
  }

  void AddRole(TlsRole role) {
    const absl::MutexLock lock(&renewal_mu_);
    roles_.insert(role);
  }

  std::shared_ptr<const TlsIdentity> Current() const override {
    const absl::MutexLock lock(&current_mu_);
    return current_;
  }

  void RequireAcceptanceAt(const std::string& address) override {
    const absl::MutexLock lock(&renewal_mu_);
    addresses_.insert(address);
  }

  absl::Status MirrorTo(std::function<absl::Status(const TlsIdentity&)> copy) override {
    const absl::MutexLock lock(&renewal_mu_);
    mirror_ = std::move(copy);
    return mirror_(*Current());
  }

 private:
  static absl::Time Now() { return ToAbslTime(Clock::System().Now()); }

  absl::StatusOr<TlsIdentity> Decode(PemTexts texts) const {
    return DecodeIdentity(files_,
                          {texts[files_.certificate_chain], texts[files_.private_key], texts[files_.client_authority]},
                          key_password_);
  }

  absl::StatusOr<PemTexts> ReadAgain() const {
    PemTexts texts = in_use_;
    for (const std::string& path : watched_) {
      DAYBOOK_ASSIGN_OR_RETURN(texts[path], ReadPemFile(path));
    }
    return texts;
  }

  // The files must be the same in two polls, because a bundle that ends between two certificates looks complete.
  void Poll() {
    WarnOfExpiry();
    const absl::StatusOr<PemTexts> texts = ReadAgain();
    if (std::exchange(last_read_, texts) != texts) return;
    const absl::Status renewed = texts.ok() ? Renew(*texts) : texts.status();
    if (!status_.NoteReload(renewed)) return;
    Log(LogLevel::kWarning,
        "the changed TLS files cannot be used, so the previous ones stay in use. Correct them before a restart",
        {{"error", std::string(renewed.message())}});
  }

  absl::Status Renew(const PemTexts& texts) {
    if (texts == in_use_) return absl::OkStatus();
    DAYBOOK_ASSIGN_OR_RETURN(TlsIdentity identity, Decode(texts));
    DAYBOOK_RETURN_IF_ERROR(CheckCompleteAndValid(files_, identity, Now()));
    const absl::MutexLock lock(&renewal_mu_);
    for (const TlsRole role : roles_) DAYBOOK_RETURN_IF_ERROR(CheckKeyUsage(files_, identity, role));
    for (const std::string& address : addresses_) DAYBOOK_RETURN_IF_ERROR(CheckAsPeer(files_, identity, address));
    if (mirror_) DAYBOOK_RETURN_IF_ERROR(mirror_(identity));
    in_use_ = texts;
    Use(std::move(identity));
    Log(LogLevel::kInfo, "TLS files reloaded", {{"file", name_}, {"ca_file", files_.client_authority}});
    return absl::OkStatus();
  }

  void Use(TlsIdentity identity) {
    expiries_ = ExpiryByFile(files_, identity);
    for (const auto& [file, expiry] : expiries_) {
      status_.SetExpiry(file, expiry);
      const absl::Duration lifetime =
          file == files_.certificate_chain ? expiry - ValidFrom(identity) : absl::InfiniteDuration();
      next_warning_[file] = expiry - std::min(lifetime * kExpiryNoticeShare, kExpiryNoticeMax);
    }
    const absl::MutexLock lock(&current_mu_);
    current_ = std::make_shared<const TlsIdentity>(std::move(identity));
  }

  void WarnOfExpiry() {
    const absl::Time now = Now();
    for (const auto& [file, expiry] : expiries_) {
      if (now < next_warning_[file]) continue;
      const bool has_expired = expiry <= now;
      next_warning_[file] = std::min(now + kExpiryWarningInterval, has_expired ? absl::InfiniteFuture() : expiry);
      Log(has_expired ? LogLevel::kError : LogLevel::kWarning,
          has_expired ? "a TLS certificate has expired, so new connections fail. Replace its file"
                      : "a TLS certificate expires soon. Replace its file",
          {{"file", file}, {"expiry", absl::FormatTime(expiry, absl::UTCTimeZone())}});
    }
  }

  const TlsFiles files_;
  const std::string key_password_;
  const std::string name_;
  CredentialStatus status_;

  // Used by Start, and then only by the polling thread.
  std::set<std::string> watched_;
  PemTexts in_use_;
  absl::StatusOr<PemTexts> last_read_;
  std::map<std::string, absl::Time> expiries_;
  std::map<std::string, absl::Time> next_warning_;

  absl::Mutex renewal_mu_;
  std::set<TlsRole> roles_ ABSL_GUARDED_BY(renewal_mu_);
  std::set<std::string> addresses_ ABSL_GUARDED_BY(renewal_mu_);
  std::function<absl::Status(const TlsIdentity&)> mirror_ ABSL_GUARDED_BY(renewal_mu_);

  mutable absl::Mutex current_mu_;  // separate, so that no handshake waits for the checks
  std::shared_ptr<const TlsIdentity> current_ ABSL_GUARDED_BY(current_mu_);

  std::optional<PeriodicTask> poll_;
};

}  // namespace

absl::StatusOr<std::shared_ptr<RenewedTls>> RenewedTls::Open(const TlsFiles& files, TlsRole role,
                                                             const std::string& key_password) {
  if (files.certificate_chain.empty() ? role == TlsRole::kServer : files.private_key.empty()) {
    return absl::InvalidArgumentError("TLS: a certificate needs both a certificate file and a key file");
  }
  static auto* const mu = new absl::Mutex;
  static auto* const watches = new std::map<std::array<std::string, 4>, std::weak_ptr<TlsWatch>>;
  const absl::MutexLock lock(mu);
  std::erase_if(*watches, [](const auto& entry) { return entry.second.expired(); });
  auto& known = (*watches)[{files.certificate_chain, files.private_key, files.client_authority, key_password}];
  std::shared_ptr<TlsWatch> watch = known.lock();
  if (watch == nullptr) {
    watch = std::make_shared<TlsWatch>(files, key_password);
    DAYBOOK_RETURN_IF_ERROR(watch->Start());
    known = watch;
  }
  watch->AddRole(role);
  return watch;
}

}  // namespace daybook::internal
