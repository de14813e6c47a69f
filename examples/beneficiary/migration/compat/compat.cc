#include "beneficiary/migration/compat/compat.h"

#include <cstddef>
#include <cstdint>
#include <optional>

#include "beneficiary/migration/compat/compat_order.h"
#include "beneficiary/migration/compat/compat_place.h"
#include "beneficiary/migration/compat/compat_rows.h"
#include "beneficiary/migration/compat/row_counts.h"

namespace beneficiary {

namespace {

using internal::CompatClient;
using internal::CompatPlace;
using internal::RowCounts;
using State = state::v1::BeneficiaryState;

// Reads what is known of a client, lets `change` change it, and writes it back.
template <class Change>
void UpdateClient(std::string_view instance, std::string_view client_id, daybook::ViewWriter& out, Change change) {
  const std::string key = internal::CompatClientKey(instance, client_id);
  CompatClient client;
  if (const std::optional<std::string> row = out.Get(key)) {
    std::optional<CompatClient> decoded = internal::DecodeCompatClient(*row);
    if (!decoded) return out.Fail("the counters of a client are damaged");
    client = *std::move(decoded);
  }
  change(client);
  ++client.changes;
  out.Put(key, internal::EncodeCompatClient(client));
}

void Count(RowCounts& rows, char next, int by, daybook::ViewWriter& out) {
  if (by > 0) return rows.Add(next);
  if (!rows.Remove(next)) out.Fail("fewer rows are counted than there are");
}

// Counts a row that came (`by` is 1) or went (-1).
void CountRow(const CompatPlace& place, int by, daybook::ViewWriter& out) {
  UpdateClient(place.instance, place.client_id, out,
               [&](CompatClient& client) { Count(client.rows, place.order.front(), by, out); });
  const std::string_view order = place.order;
  for (std::size_t at = 1; at < internal::CountedBytes(order.front()); ++at) {
    const std::string key = internal::CompatCountsKey(place.instance, place.client_id, order.substr(0, at));
    std::optional<RowCounts> rows = RowCounts::Decode(out.Get(key).value_or(""));
    if (!rows) return out.Fail("the counts of a client's rows are damaged");
    Count(*rows, order[at], by, out);
    if (rows->empty()) {
      out.Delete(key);
    } else {
      out.Put(key, rows->bytes());
    }
  }
}

}  // namespace

void CompatProjection::On(const daybook::projection::Folded<State>& folded, daybook::ViewWriter& out) {
  const State& s = folded.state;
  std::optional<CompatPlace> before, now;
  if (!folded.memo.empty()) {
    before = CompatPlace::Decode(folded.memo);
    if (!before) return out.Fail("the memo is damaged");
  }
  if (s.lifecycle() == State::LIFECYCLE_REGISTERED && !s.removed()) {
    now = CompatPlace::Of(s, internal::CompatOrder(s));
  }
  folded.memo = now ? now->Encode() : "";
  const bool stays = before && now && now->IsSameRow(*before);
  if (before && !stays) {
    internal::DeleteCompatRows(*before, out);
    CountRow(*before, -1, out);
  }
  if (!now) return;
  if (s.has_at_bos()) out.Put(internal::CompatIdKey(s.at_bos().instance(), s.at_bos().id()), s.id());
  internal::PutCompatRows(s, *now, stays ? &*before : nullptr, out);
  if (stays) {
    UpdateClient(now->instance, now->client_id, out, [](CompatClient&) {});
  } else {
    CountRow(*now, 1, out);
  }
}

void CompatProjection::On(const daybook::projection::Folded<state::v1::ClientState>& folded, daybook::ViewWriter& out) {
  internal::FollowListing(folded, out, [&](std::string_view instance, std::string_view client_id, int by) {
    UpdateClient(instance, client_id, out,
                 [by](CompatClient& client) { client.listings += static_cast<std::uint64_t>(by); });
  });
}

void CompatProjection::Trim(State& state) {
  state.clear_bos_image();
  state.clear_changes_here();
  state.clear_write_notes();
  state.clear_screened_revision();
}

}  // namespace beneficiary
