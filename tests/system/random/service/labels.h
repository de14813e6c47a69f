#ifndef DAYBOOK_TESTS_SYSTEM_RANDOM_SERVICE_LABELS_H_
#define DAYBOOK_TESTS_SYSTEM_RANDOM_SERVICE_LABELS_H_

#include <algorithm>
#include <string>
#include <string_view>
#include <variant>

#include "absl/status/statusor.h"
#include "bank/v1/bank.pb.h"
#include "daybook/app/query.h"
#include "daybook/base/status.h"
#include "daybook/core/projection.h"
#include "tests/system/random/service/wallet.h"

namespace bank {

// Has a row for each label. Its key comes from the request's body, and each entry changes its type.
struct Labels {
  static constexpr std::string_view kName = "labels.v1";
  using RowMessage = std::variant<v1::OddRow, v1::EvenRow>;

  template <class Next, class Row>
  static Next Extended(const Row& row, const v1::Posted& event) {
    Next next;
    next.set_folder(event.effects().label().folder());
    next.set_name(event.effects().label().name());
    *next.mutable_entries() = row.entries();
    next.add_entries(event.entry());
    std::sort(next.mutable_entries()->begin(), next.mutable_entries()->end());  // partitions arrive in any order
    return next;
  }
  static void On(const daybook::Recorded<v1::Posted>& posted, daybook::ViewWriter& out) {
    if (!Counts(posted.event)) return;
    const v1::Label& label = posted.event.effects().label();
    const daybook::Key key(label.folder(), label.name());
    if (const auto odd = out.Get<v1::OddRow>(key)) return out.Put(key, Extended<v1::EvenRow>(*odd, posted.event));
    out.Put(key, Extended<v1::OddRow>(out.Get<v1::EvenRow>(key).value_or(v1::EvenRow()), posted.event));
  }
  static void On(const auto&, daybook::ViewWriter&) {}
};

inline absl::StatusOr<v1::Folder> ReadFolder(const v1::FolderRequest& request, const daybook::QueryRows& rows) {
  const auto into = [](auto* list) {
    return [list](std::string_view /*key*/, const auto& row) {
      *list->Add() = row;
      return true;
    };
  };
  v1::Folder folder;
  const std::string prefix = daybook::KeyPrefix(request.folder());
  DAYBOOK_RETURN_IF_ERROR(rows.ScanPrefix<v1::OddRow>(prefix, into(folder.mutable_odd())));
  DAYBOOK_RETURN_IF_ERROR(rows.ScanPrefix<v1::EvenRow>(prefix, into(folder.mutable_even())));
  return folder;
}

}  // namespace bank

#endif  // DAYBOOK_TESTS_SYSTEM_RANDOM_SERVICE_LABELS_H_
