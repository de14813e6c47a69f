#include "beneficiary/read_models/compat_v1.h"

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>

#include "beneficiary/read_models/internal/compat_order.h"
#include "beneficiary/read_models/internal/compat_place.h"
#include "beneficiary/read_models/internal/compat_rows.h"
#include "daybook/base/strings.h"

namespace beneficiary {

namespace {

using internal::CompatClientV1;
using internal::CompatPlace;
using State = state::v1::BeneficiaryState;

enum OrderClassV1 : char { kLegacyNumberV1 = 1, kLegacyTextV1 = 2, kCreatedHereV1 = 3 };

std::string LegacyOrderV1(std::string_view id) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(id.data(), id.data() + id.size(), number);
  if (error != std::errc() || end != id.data() + id.size()) {
    return std::string(1, kLegacyTextV1).append(id);
  }
  std::string out(1, kLegacyNumberV1);
  daybook::AppendBigEndian64(out, static_cast<std::uint64_t>(number) ^ (std::uint64_t{1} << 63));
  return out;
}

// One that was created here keeps the order of its first command.
std::string OrderV1(const State& s, daybook::Position position, const std::optional<CompatPlace>& before) {
  if (internal::KeyOf(s).system() == "bos") return LegacyOrderV1(internal::KeyOf(s).id());
  if (before && before->order.starts_with(kCreatedHereV1)) return before->order;
  std::string out(1, kCreatedHereV1);
  daybook::AppendBigEndian64(out, position.value());
  return out;
}

// Reads a client's counters, lets `change` change them, and writes them back.
template <class Change>
void UpdateClientV1(std::string_view instance, std::string_view client_id, daybook::Position position,
                    daybook::ViewWriter& out, Change change) {
  const std::string key = internal::CompatClientKey(instance, client_id);
  CompatClientV1 client;
  if (const std::optional<std::string> row = out.Get(key)) {
    const std::optional<CompatClientV1> decoded = internal::DecodeCompatClientV1(*row);
    if (!decoded) return out.Fail("the counters of a client are damaged");
    client = *decoded;
  }
  change(client);
  client.changed = position;
  out.Put(key, internal::EncodeCompatClient(client));
}

void HideV1(const CompatPlace& place, daybook::Position position, daybook::ViewWriter& out) {
  internal::DeleteCompatRows(place, out);
  UpdateClientV1(place.instance, place.client_id, position, out, [](CompatClientV1& c) { --c.visible; });
}

// What a memo holds besides the place: whether the row is there. A hidden beneficiary created here keeps its order.
constexpr char kShownV1 = '+';
constexpr char kHiddenV1 = '-';

}  // namespace

void CompatProjectionV1::On(const daybook::projection::Folded<State>& folded, daybook::ViewWriter& out) {
  const State& s = folded.state;
  std::optional<CompatPlace> before;
  bool was_shown = false;
  if (!folded.memo.empty()) {
    was_shown = folded.memo.front() == kShownV1;
    before = CompatPlace::Decode(std::string_view(folded.memo).substr(1));
    if (!before) return out.Fail("the memo is damaged");
  }
  if (s.lifecycle() != State::LIFECYCLE_REGISTERED) {
    if (was_shown) HideV1(*before, folded.position, out);
    folded.memo.clear();
    return;
  }

  const CompatPlace now = CompatPlace::Of(s, OrderV1(s, folded.position, before));
  const bool shown = !s.removed();
  folded.memo = std::string(1, shown ? kShownV1 : kHiddenV1).append(now.Encode());
  const bool stays = was_shown && shown && now.IsSameRow(*before);
  if (was_shown && !stays) HideV1(*before, folded.position, out);
  if (!shown) return;
  if (s.has_at_bos()) out.Put(internal::CompatIdKey(s.at_bos().instance(), s.at_bos().id()), s.id());
  internal::PutCompatRows(s, now, stays ? &*before : nullptr, out);
  UpdateClientV1(now.instance, now.client_id, folded.position, out,
                 [&](CompatClientV1& c) { c.visible += stays ? 0 : 1; });
}

void CompatProjectionV1::On(const daybook::projection::Folded<state::v1::ClientState>& folded,
                            daybook::ViewWriter& out) {
  internal::FollowListing(folded, out, [&](std::string_view instance, std::string_view client_id, int by) {
    UpdateClientV1(instance, client_id, folded.position, out,
                   [by](CompatClientV1& c) { c.listings += static_cast<std::uint64_t>(by); });
  });
}

void CompatProjectionV1::Trim(State& state) {
  state.clear_bos_image();
  state.clear_changes_here();
  state.clear_write_notes();
  state.clear_screened_revision();
}

}  // namespace beneficiary
