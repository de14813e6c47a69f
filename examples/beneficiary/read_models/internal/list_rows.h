#ifndef BENEFICIARY_READ_MODELS_INTERNAL_LIST_ROWS_H_
#define BENEFICIARY_READ_MODELS_INTERNAL_LIST_ROWS_H_

#include <string>
#include <string_view>

#include "beneficiary/read_models/list.h"

// The keys of list.v2, described in docs/internals/formats/read-models.md.
namespace beneficiary::internal {

// Each status has rows of its own, so that a list of one status reads no others.
enum class ListRow : char {
  kItem = 'r',    // + id: B
  kFilter = 'f',  // + id: what the filters look at
  kIban = 'i',    // + IBAN, id: nothing; for each IBAN of an active account
};
std::string ListPrefix(ListRow kind, ListFilter::Status status, std::string_view client_id);
std::string ListIbanPrefix(ListFilter::Status status, std::string_view client_id, std::string_view iban);

// + id: ListPrefix of its item; of those whose screening a person has to decide.
inline constexpr std::string_view kListReviewPrefix = "s";
// The client in such a value; "" if it is damaged.
std::string_view ClientOfListPrefix(std::string_view prefix);

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_READ_MODELS_INTERNAL_LIST_ROWS_H_
