#include "beneficiary/migration/compat/compat_rows.h"

#include <cstddef>
#include <utility>

#include "daybook/base/strings.h"

namespace beneficiary::internal {

namespace {

constexpr std::size_t kClientFixedSize = 8 + 8;

std::string Key(char kind, std::string_view instance, std::string_view client_id) {
  std::string out(1, kind);
  daybook::AppendLengthPrefixed(out, instance);
  daybook::AppendLengthPrefixed(out, client_id);
  return out;
}

}  // namespace

std::string CompatClientKey(std::string_view instance, std::string_view client_id) {
  return Key('c', instance, client_id);
}

std::string CompatClientPrefix(std::string_view instance) {
  std::string out(1, 'c');
  daybook::AppendLengthPrefixed(out, instance);
  return out;
}

std::string_view ClientIdInKey(std::string_view key, std::string_view instance) {
  std::string_view client_id;
  key.remove_prefix(CompatClientPrefix(instance).size());
  return daybook::ConsumeLengthPrefixed(key, client_id) ? client_id : std::string_view();
}

std::string EncodeCompatClient(const CompatClient& client) {
  std::string out;
  daybook::AppendBigEndian64(out, client.changes);
  daybook::AppendBigEndian64(out, client.listings);
  return out.append(client.rows.bytes());
}

std::optional<CompatClient> DecodeCompatClient(std::string_view row) {
  if (row.size() < kClientFixedSize) return std::nullopt;
  std::optional<RowCounts> rows = RowCounts::Decode(row.substr(kClientFixedSize));
  if (!rows) return std::nullopt;
  return CompatClient{daybook::ReadBigEndian64(row.data()), daybook::ReadBigEndian64(row.data() + 8), *std::move(rows)};
}

std::string CompatRowPrefix(std::string_view instance, std::string_view client_id) {
  return Key('r', instance, client_id);
}

std::string CompatIbanPrefix(std::string_view instance, std::string_view client_id, std::string_view iban) {
  std::string out = Key('i', instance, client_id);
  daybook::AppendLengthPrefixed(out, iban);
  return out;
}

std::string CompatCountsKey(std::string_view instance, std::string_view client_id, std::string_view order_prefix) {
  return Key('k', instance, client_id).append(order_prefix);
}

std::string CompatIdKey(std::string_view instance, std::string_view legacy_id) { return Key('b', instance, legacy_id); }

std::string CompatInstanceKey(std::string_view instance) { return std::string(kCompatInstancePrefix).append(instance); }

}  // namespace beneficiary::internal
