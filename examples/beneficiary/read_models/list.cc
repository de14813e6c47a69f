#include "beneficiary/read_models/list.h"

#include <utility>
#include <vector>

#include "beneficiary/domain/typed_text.h"
#include "beneficiary/read_models/internal/iban_set.h"
#include "beneficiary/read_models/internal/list_filter.h"
#include "beneficiary/read_models/internal/list_rows.h"
#include "beneficiary/read_models/render.h"
#include "daybook/base/strings.h"

namespace beneficiary {

namespace {

using internal::ListRow;
using State = state::v1::BeneficiaryState;

// Where a beneficiary stands in the rows, as its memo has it.
struct ListPlace {
  ListFilter::Status status;
  bool has_review = false;
  std::string client_id;
  internal::IbanSet ibans;  // of active accounts, in the form in which they are compared

  static ListPlace Of(const State& s);
  // nullopt: damaged.
  static std::optional<ListPlace> Decode(std::string_view memo);
  std::string Encode() const;

  std::string Key(ListRow kind, std::string_view id) const {
    return internal::ListPrefix(kind, status, client_id).append(id);
  }
  std::string IbanKey(std::string_view iban, std::string_view id) const {
    return internal::ListIbanPrefix(status, client_id, iban).append(id);
  }
  // All of them if `other` is nullptr.
  std::vector<std::string_view> IbansNotIn(const ListPlace* other) const {
    return other == nullptr ? ibans.All() : ibans.Without(other->ibans);
  }
};

ListPlace ListPlace::Of(const State& s) {
  ListPlace out{internal::ListStatusOf(s), !s.removed() && !s.screening().review().empty(), s.client_id(), {}};
  std::vector<std::string> ibans;
  for (const types::v1::BankAccount& account : s.bank_accounts()) {
    if (account.active()) ibans.push_back(NormaliseIban(account.iban()));
  }
  out.ibans = internal::IbanSet::Of({ibans.begin(), ibans.end()});
  return out;
}

std::string ListPlace::Encode() const {
  std::string out(1, static_cast<char>(status));
  out.push_back(has_review ? '\1' : '\0');
  daybook::AppendLengthPrefixed(out, client_id);
  out.append(ibans.bytes());
  return out;
}

std::optional<ListPlace> ListPlace::Decode(std::string_view memo) {
  if (memo.size() < 2) return std::nullopt;
  ListPlace out{static_cast<ListFilter::Status>(memo[0]), memo[1] != '\0', "", {}};
  memo.remove_prefix(2);
  std::string_view text;
  if (!daybook::ConsumeLengthPrefixed(memo, text)) return std::nullopt;
  out.client_id = text;
  std::optional<internal::IbanSet> ibans = internal::IbanSet::Decode(memo);
  if (!ibans) return std::nullopt;
  out.ibans = *std::move(ibans);
  return out;
}

std::string ReviewKey(std::string_view id) { return std::string(internal::kListReviewPrefix).append(id); }

// `same`: what is written now with the same status and client; nullptr if there is nothing.
void DeleteOld(const ListPlace& before, const ListPlace* same, std::string_view id, daybook::ViewWriter& out) {
  if (same == nullptr) {
    out.Delete(before.Key(ListRow::kItem, id));
    out.Delete(before.Key(ListRow::kFilter, id));
  }
  for (const std::string_view iban : before.IbansNotIn(same)) out.Delete(before.IbanKey(iban, id));
}

// `same`: what was written before with the same status and client; nullptr if there was nothing.
void PutNew(const daybook::projection::Folded<State>& folded, const ListPlace& now, const ListPlace* same,
            daybook::ViewWriter& out) {
  const std::string_view id = folded.stream.key();
  std::string json;
  json.reserve(2048);
  AppendDefinitiveJson(folded.state, folded.revision, json);
  out.Put(now.Key(ListRow::kItem, id), json);
  std::string filters;
  internal::AppendFilterRow(folded.state, internal::AccountIbans::kWithout, filters);
  out.Put(now.Key(ListRow::kFilter, id), filters);
  for (const std::string_view iban : now.IbansNotIn(same)) out.Put(now.IbanKey(iban, id), "");
}

}  // namespace

void ListProjection::On(const daybook::projection::Folded<State>& folded, daybook::ViewWriter& out) {
  std::optional<ListPlace> before, now;
  if (!folded.memo.empty()) {
    before = ListPlace::Decode(folded.memo);
    if (!before) return out.Fail("the memo is damaged");
  }
  if (folded.state.lifecycle() == State::LIFECYCLE_REGISTERED) now = ListPlace::Of(folded.state);
  folded.memo = now ? now->Encode() : "";
  const std::string_view id = folded.stream.key();
  const bool stays = before && now && before->status == now->status && before->client_id == now->client_id;
  if (before) DeleteOld(*before, stays ? &*now : nullptr, id, out);
  if (now) PutNew(folded, *now, stays ? &*before : nullptr, out);
  if (now && now->has_review) {
    out.Put(ReviewKey(id), internal::ListPrefix(ListRow::kItem, now->status, now->client_id));
  } else if (before && before->has_review) {
    out.Delete(ReviewKey(id));
  }
}

void ListProjection::Trim(State& state) {
  state.clear_bos_image();
  state.clear_changes_here();
  state.clear_write_notes();
  state.clear_screened_revision();
}

}  // namespace beneficiary
