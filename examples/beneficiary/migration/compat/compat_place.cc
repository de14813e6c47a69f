#include "beneficiary/migration/compat/compat_place.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "beneficiary/migration/compat/compat_order.h"
#include "beneficiary/migration/compat/compat_rows.h"
#include "beneficiary/migration/compat/render.h"
#include "daybook/base/strings.h"

namespace beneficiary::internal {

namespace {

using daybook::AppendLengthPrefixed;
using daybook::ConsumeLengthPrefixed;

std::string IbanKey(const CompatPlace& place, std::string_view iban) {
  return CompatIbanPrefix(place.instance, place.client_id, iban).append(place.order);
}

void CountInstance(std::string_view instance, int by, daybook::ViewWriter& out) {
  const std::string key = CompatInstanceKey(instance);
  const std::optional<std::string> row = out.Get(key);
  if (row && row->size() != 8) return out.Fail("the count of an instance's clients is damaged");
  const std::uint64_t count = (row ? daybook::ReadBigEndian64(row->data()) : 0) + static_cast<std::uint64_t>(by);
  if (count == 0) return out.Delete(key);
  std::string value;
  daybook::AppendBigEndian64(value, count);
  out.Put(key, value);
}

}  // namespace

CompatPlace CompatPlace::Of(const state::v1::BeneficiaryState& state, std::string order) {
  CompatPlace out;
  out.order = std::move(order);
  if (KeyOf(state).system() == "bos") out.instance = KeyOf(state).instance();
  out.client_id = state.client_id();
  std::vector<std::string_view> ibans;
  for (const types::v1::BankAccount& account : state.bank_accounts()) {
    if (account.active()) ibans.push_back(account.iban());
  }
  out.ibans = IbanSet::Of(std::move(ibans));
  return out;
}

std::string CompatPlace::Encode() const {
  std::string out;
  AppendLengthPrefixed(out, order);
  AppendLengthPrefixed(out, instance);
  AppendLengthPrefixed(out, client_id);
  out.append(ibans.bytes());
  return out;
}

std::optional<CompatPlace> CompatPlace::Decode(std::string_view memo) {
  std::string_view order, instance, client_id;
  if (!ConsumeLengthPrefixed(memo, order) || !ConsumeLengthPrefixed(memo, instance) ||
      !ConsumeLengthPrefixed(memo, client_id)) {
    return std::nullopt;
  }
  std::optional<IbanSet> ibans = IbanSet::Decode(memo);
  if (!ibans) return std::nullopt;
  return CompatPlace{std::string(order), std::string(instance), std::string(client_id), *std::move(ibans)};
}

std::string CompatPlace::RowKey() const { return CompatRowPrefix(instance, client_id).append(order); }

bool CompatPlace::IsSameRow(const CompatPlace& other) const {
  return order == other.order && instance == other.instance && client_id == other.client_id;
}

void PutCompatRows(const state::v1::BeneficiaryState& state, const CompatPlace& now, const CompatPlace* before,
                   daybook::ViewWriter& out) {
  if (before != nullptr) {
    for (const std::string_view iban : before->ibans.Without(now.ibans)) out.Delete(IbanKey(now, iban));
  }
  for (const std::string_view iban : before == nullptr ? now.ibans.All() : now.ibans.Without(before->ibans)) {
    out.Put(IbanKey(now, iban), "");
  }
  std::string element;
  element.reserve(2048);
  AppendCompatJson(state, element);
  out.Put(now.RowKey(), element);
}

void DeleteCompatRows(const CompatPlace& place, daybook::ViewWriter& out) {
  out.Delete(place.RowKey());
  for (const std::string_view iban : place.ibans.All()) out.Delete(IbanKey(place, iban));
}

void FollowListing(const daybook::projection::Folded<state::v1::ClientState>& folded, daybook::ViewWriter& out,
                   CountListing count) {
  const state::v1::ClientState& s = folded.state;
  std::string now;
  if (s.listed()) {
    AppendLengthPrefixed(now, s.instance());
    AppendLengthPrefixed(now, s.client_id());
  }
  if (now == folded.memo) return;
  if (!folded.memo.empty()) {
    std::string_view memo = folded.memo;
    std::string_view instance, client_id;
    if (!ConsumeLengthPrefixed(memo, instance) || !ConsumeLengthPrefixed(memo, client_id)) {
      return out.Fail("the memo is damaged");
    }
    count(instance, client_id, -1);
    CountInstance(instance, -1, out);
  }
  if (s.listed()) {
    count(s.instance(), s.client_id(), 1);
    CountInstance(s.instance(), 1, out);
  }
  folded.memo = now;
}

}  // namespace beneficiary::internal
