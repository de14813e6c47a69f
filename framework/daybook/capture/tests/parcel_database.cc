#include "daybook/capture/tests/parcel_database.h"

#include <memory>
#include <string>
#include <utility>

#include "daybook/base/internal/check.h"
#include "daybook_test/v1/parcel.pb.h"

namespace daybook::capture {

namespace {

using cdc::ColumnType;
using cdc::Placement;

// [mapping]
class ParcelMapping final : public cdc::AggregateMapping {
 public:
  explicit ParcelMapping(std::string instance) : instance_(std::move(instance)) {}

  StreamId Stream(std::string_view key) const override {
    return StreamId("parcel", instance_ + "-" + std::string(key));
  }

  absl::StatusOr<cdc::MappedCommand> Sync(std::string_view, const cdc::RowTree& parcel) const override {
    daybook_test::v1::Send send;
    send.set_client_id(std::string(parcel.One("client")->row.Text("code")));
    send.set_to(std::string(parcel.One("address")->row.Text("city")));
    for (const cdc::RowTree& label : parcel.Many("labels")) send.add_tags(std::string(label.row.Text("text")));
    return cdc::MappedCommand{std::string(send.GetTypeName()), send.SerializeAsString()};
  }

  cdc::MappedCommand Forget(std::string_view) const override {
    return {std::string(daybook_test::v1::Discard::descriptor()->full_name()), ""};
  }

 private:
  const std::string instance_;
};
// [mapping]

cdc::Catalog Tables() {
  // [tables]
  auto made = cdc::Catalog::Make(
      {{"public.client", {{"id", ColumnType::kInt64}, {"code"}}, {"id"}},
       {"public.address", {{"id", ColumnType::kInt64}, {"city"}}, {"id"}},
       {"public.parcel",
        {{"id", ColumnType::kInt64}, {"client_id", ColumnType::kInt64}, {"address_id", ColumnType::kInt64}},
        {"id"}},
       {"public.label", {{"text"}, {"parcel_id", ColumnType::kInt64}}, {"text"}}},
      {{"parcel",
        "public.parcel",
        {Placement::Reference("client", "public.client", "client_id"),
         Placement::Reference("address", "public.address", "address_id"),
         Placement::Child("labels", "public.label", "parcel_id")}}});
  // [tables]
  DAYBOOK_CHECK(made.ok(), made.status().ToString());
  return *std::move(made);
}

}  // namespace

// [database]
const Database& Depot() {
  static const Database depot = {.name = "depot",
                                 .title = "the depot",
                                 .service = "parcels",
                                 .catalog = Tables(),
                                 .mappings =
                                     [](const std::string& instance) {
                                       Database::Mappings mappings;
                                       mappings.push_back(std::make_unique<ParcelMapping>(instance));
                                       return mappings;
                                     },
                                 .command_topics = {{"parcel", "parcels.parcel.commands.v1"}}};
  return depot;
}
// [database]

}  // namespace daybook::capture
