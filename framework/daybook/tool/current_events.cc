#include "daybook/tool/current_events.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/tool/admin_client.h"

namespace daybook::tool {

CurrentEvents::CurrentEvents(const v1::SchemaVersion& program, std::string address) : address_(std::move(address)) {
  for (const v1::StoredType& type : program.types()) {
    if (type.path().empty() && (type.is_converted() || type.parsed_as() != type.type())) upcast_.push_back(type);
  }
}

std::vector<std::string> CurrentEvents::OldTypesOf(const std::string& name) const {
  std::vector<std::string> types;
  for (const v1::StoredType& type : upcast_) {
    const auto is_named = [&](const std::string& current) { return current != type.type() && IsNamed(current, name); };
    if (std::ranges::any_of(type.current_types(), is_named)) types.push_back(type.type());
  }
  return types;
}

absl::StatusOr<std::vector<ShownEvent>> CurrentEvents::Of(const SelectedEvent& selected) {
  const store::EventView& event = selected.event;
  std::vector<ShownEvent> stored = {{std::string(event.type), std::string(event.data)}};
  const auto type = std::ranges::find_if(upcast_, [&](const v1::StoredType& one) {
    return one.type() == event.type && one.category() == event.stream.substr(0, event.stream.find('/'));
  });
  if (type == upcast_.end()) return stored;
  const auto as_stored = [&](std::string note) {
    stored.front().note = std::move(note);
    return stored;
  };
  if (!type->is_converted()) {
    stored.front().type = type->parsed_as();
    return stored;
  }
  if (type->current_types().empty()) return as_stored("dropped");
  stored.front().candidates.assign(type->current_types().begin(), type->current_types().end());
  if (address_.empty()) return as_stored("only the running service can upcast it");
  Page& page = pages_[selected.partition];
  if (event.position < page.from || event.position >= page.next) {
    DAYBOOK_ASSIGN_OR_RETURN(page, Ask(selected.partition, event.position));
  }
  const auto found = page.events.find(event.position);
  if (found == page.events.end()) return as_stored("the service did not upcast it");
  if (!found->second.ok()) return as_stored(std::string(found->second.status().message()));
  if (!found->second->empty()) return found->second;
  stored.front().candidates.clear();
  return as_stored("dropped");
}

absl::StatusOr<CurrentEvents::Page> CurrentEvents::Ask(PartitionId partition, Position from) const {
  const std::string target = absl::StrCat("/upcasts?partition=", partition.value(), "&from=", from.value());
  DAYBOOK_ASSIGN_OR_RETURN(const boost::json::value response, AskAdminForJson(address_, http::Method::kGet, target));
  Page page = {from, Position(response.at("next").to_number<std::uint64_t>()), {}};
  for (const boost::json::value& event : response.at("events").as_array()) {
    auto& parts = page.events[Position(event.at("position").to_number<std::uint64_t>())];
    if (const boost::json::value* const error = event.as_object().if_contains("error")) {
      parts = absl::DataLossError(std::string(error->as_string()));
      continue;
    }
    parts.emplace();
    for (const boost::json::value& part : event.at("parts").as_array()) {
      ShownEvent shown = {std::string(part.at("type").as_string()), "", static_cast<std::uint32_t>(parts->size())};
      if (!absl::Base64Unescape(std::string(part.at("data").as_string()), &shown.data)) {
        return absl::DataLossError("the service gave an event that cannot be read");
      }
      parts->push_back(std::move(shown));
    }
  }
  return page;
}

}  // namespace daybook::tool
