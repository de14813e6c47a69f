#include "beneficiary/read_models/list_v1.h"

#include <string>

#include "beneficiary/read_models/internal/list_filter.h"
#include "beneficiary/read_models/internal/list_v1_rows.h"
#include "beneficiary/read_models/render.h"

namespace beneficiary {

namespace {

using State = state::v1::BeneficiaryState;

constexpr char kHasReviewV1 = '\1';  // at the end of the memo: there is such a row

// The row of a beneficiary among those of its client; the memo is the row's key.
void ShowInListV1(const daybook::projection::Folded<State>& folded, daybook::ViewWriter& out) {
  const State& s = folded.state;
  const std::string_view id = folded.stream.key();
  std::string row_key;
  if (s.lifecycle() == State::LIFECYCLE_REGISTERED) {
    const char kind = s.removed() ? internal::kRemovedV1 : internal::kListedV1;
    row_key = internal::ListPrefixV1(kind, s.client_id()).append(id);
  }
  if (!folded.memo.empty() && folded.memo != row_key) {
    out.Delete(folded.memo);
    folded.memo[0] = internal::kFiltersV1;
    out.Delete(folded.memo);
  }
  folded.memo = row_key;
  if (row_key.empty()) return;
  std::string json;
  json.reserve(2048);
  AppendDefinitiveJson(s, folded.revision, json);
  out.Put(row_key, json);
  row_key[0] = internal::kFiltersV1;
  std::string filters(1, static_cast<char>(internal::ListStatusOf(s)));
  internal::AppendFilterRow(s, internal::AccountIbans::kWith, filters);
  out.Put(row_key, filters);
}

}  // namespace

void ListProjectionV1::On(const daybook::projection::Folded<State>& folded, daybook::ViewWriter& out) {
  const bool had_review = folded.memo.ends_with(kHasReviewV1);
  if (had_review) folded.memo.pop_back();
  ShowInListV1(folded, out);
  const State& s = folded.state;
  const std::string row = std::string(1, internal::kReviewsV1).append(folded.stream.key());
  if (s.lifecycle() == State::LIFECYCLE_REGISTERED && !s.removed() && !s.screening().review().empty()) {
    out.Put(row, s.client_id());
    folded.memo.push_back(kHasReviewV1);
  } else if (had_review) {
    out.Delete(row);
  }
}

void ListProjectionV1::Trim(State& state) {
  state.clear_bos_image();
  state.clear_changes_here();
  state.clear_write_notes();
  state.clear_screened_revision();
}

}  // namespace beneficiary
