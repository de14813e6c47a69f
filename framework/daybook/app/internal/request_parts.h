#ifndef DAYBOOK_APP_INTERNAL_REQUEST_PARTS_H_
#define DAYBOOK_APP_INTERNAL_REQUEST_PARTS_H_

#include <google/protobuf/message.h>

#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "daybook/app/requests.h"

// The functions that connect an API's own messages to commands and rows, without their types.
namespace daybook::app::internal {

// Declared by App::From. The messages are default instances.
struct RequestPart {
  using Message = google::protobuf::Message;

  const Message* type;
  const Message* command;  // null if the fields are copied by name
  std::function<CommandOr<std::unique_ptr<Message>>(const Message& request)> to_command;
  RequestOptions options;
};

template <class Result>
struct CommandIn : std::type_identity<Result> {};

template <class Command>
struct CommandIn<CommandOr<Command>> : std::type_identity<Command> {};

template <class Request, class Result>
RequestPart RequestPartOf(Result (*to_command)(const Request&), RequestOptions options) {
  using Message = RequestPart::Message;
  using Command = CommandIn<Result>::type;
  const auto convert = [to_command](const Message& request) -> CommandOr<std::unique_ptr<Message>> {
    CommandOr<Command> command = to_command(static_cast<const Request&>(request));
    if (!command) return std::unexpected(std::move(command).error());
    return std::make_unique<Command>(*std::move(command));
  };
  return {&Request::default_instance(), &Command::default_instance(), convert, std::move(options)};
}

// Declared by App::FilteredBy.
struct FilterPart {
  const google::protobuf::Message* request;  // the default instance
  std::function<ListFilters(const google::protobuf::Message& request)> to_filters;
};

// Declared by App::WithPage.
struct HtmlPart {
  using Page = ListPage<std::unique_ptr<google::protobuf::Message>>;

  const google::protobuf::Message* item;  // the default instance
  std::function<std::string(Page page)> render;
};

template <class Item>
HtmlPart HtmlPartOf(std::string (*render)(const ListPage<Item>&)) {
  return {&Item::default_instance(), [render](HtmlPart::Page untyped) {
            ListPage<Item> page = {{}, std::move(untyped.next_cursor), std::move(untyped.filters)};
            for (const auto& item : untyped.items) page.items.push_back(std::move(static_cast<Item&>(*item)));
            return render(page);
          }};
}

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_REQUEST_PARTS_H_
