#include "daybook/engine/internal/sealed_cursor.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/strings/escaping.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/seal.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/engine/internal/engine_core.h"

namespace daybook::app::internal {
namespace {

constexpr char kCursorSecretSource[] = "daybook.cursor_secret";  // stored as the position of an input
constexpr std::size_t kCursorPaddingBytes = 256;                 // hides the length of the key

class NewCursorSecret final : public runtime::InputProgress {
 public:
  void Decided(std::uint64_t /*number*/) override {}
  store::InputPosition position() override { return {kCursorSecretSource, secret_}; }

 private:
  const std::string secret_ = ToHex(daybook::internal::RandomBytes(32));
};

absl::StatusOr<std::string> CursorSecretOf(Engine& engine) {
  if (!EngineCore::Of(engine).cursor_secret().empty()) return EngineCore::Of(engine).cursor_secret();
  store::EventStore& log = EngineCore::Of(engine).raw_log(PartitionId());
  DAYBOOK_ASSIGN_OR_RETURN(std::optional<std::string> secret, log.FindInputPosition(kCursorSecretSource));
  if (!secret) return absl::UnavailableError("This list cannot be paged until the service accepts writes. Try again.");
  return *std::move(secret);
}

}  // namespace

absl::Status EnsureCursorSecret(runtime::Partition& deciding) {
  const auto warn = [](const absl::Status& error) {
    if (!error.ok())
      Log(LogLevel::kWarning, "the secret of list cursors was not stored", {{"error", error.ToString()}});
  };
  const auto stored = deciding.store().FindInputPosition(kCursorSecretSource);
  warn(stored.status());
  if (stored.ok() && !stored->has_value()) {
    deciding.StoreInput(std::make_shared<NewCursorSecret>(), [warn](const auto& outcome) { warn(outcome.status()); });
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> SealCursor(Engine& engine, std::string_view list, std::string_view key) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string secret, CursorSecretOf(engine));
  std::string padded;
  AppendLengthPrefixed(padded, key);
  padded.resize((padded.size() / kCursorPaddingBytes + 1) * kCursorPaddingBytes);
  return std::string(kSealedCursorPrefix) + absl::WebSafeBase64Escape(daybook::internal::Seal(secret, list, padded));
}

absl::StatusOr<std::optional<std::string>> UnsealCursor(Engine& engine, std::string_view list,
                                                        std::string_view cursor) {
  std::string sealed;
  if (!absl::WebSafeBase64Unescape(ToAbsl(cursor.substr(kSealedCursorPrefix.size())), &sealed)) return std::nullopt;
  DAYBOOK_ASSIGN_OR_RETURN(const std::string secret, CursorSecretOf(engine));
  const std::string padded = daybook::internal::Unseal(secret, list, sealed).value_or("");
  std::string_view rest = padded;
  std::string_view key;
  if (!ConsumeLengthPrefixed(rest, key)) return std::nullopt;
  return std::string(key);
}

}  // namespace daybook::app::internal
