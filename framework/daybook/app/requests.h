#ifndef DAYBOOK_APP_REQUESTS_H_
#define DAYBOOK_APP_REQUESTS_H_

#include <expected>
#include <string>
#include <utility>
#include <vector>

#include "daybook/core/decision.h"
#include "daybook/core/uuid.h"

// The types that a service needs if its API has messages of its own. docs/guides/resource-apis.md explains them.
//
// Thread safety: value types.
namespace daybook {

// Says how a route of App::From reads its request, and how it responds over REST.
struct RequestOptions {
  // The message field of the request that the REST body fills. By default, the body fills the request itself.
  std::string body = {};

  // The resource's list of which the body is one element. A violation at /accounts/2/iban is then reported at /iban.
  std::string element_of = {};

  // Set it if the command adds an element. The response is then 201, and its Location is the route's path and this id.
  std::string (*new_id)(const CommandId& command_id) = nullptr;

  // The response is 204, as it is for a DELETE.
  bool has_no_content = false;
};

// A command, or the reason why the request cannot be one. Over REST, the code REQUIRED gives 422, and others give 400.
template <class Command>
using CommandOr = std::expected<Command, Violation>;

// The parameters of a list, as a REST query has them: {{"status.ne", "closed"}, {"q", "emi"}}.
using ListFilters = std::vector<std::pair<std::string, std::string>>;

// One page of a list, for App::WithPage.
template <class Item>
struct ListPage {
  std::vector<Item> items;
  std::string next_cursor;  // "" on the last page
  ListFilters filters;
};

}  // namespace daybook

#endif  // DAYBOOK_APP_REQUESTS_H_
