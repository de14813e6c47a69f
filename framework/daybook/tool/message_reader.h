#ifndef DAYBOOK_TOOL_MESSAGE_READER_H_
#define DAYBOOK_TOOL_MESSAGE_READER_H_

#include <filesystem>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/v1/stored_schemas.pb.h"

namespace boost::json {
class value;
}  // namespace boost::json

namespace daybook::tool {

// Shows stored messages, with the schemas that a service keeps in its data directory (codec::kSchemasFile).
//
//   DAYBOOK_ASSIGN_OR_RETURN(const auto messages, MessageReader::Open(directory / codec::kSchemasFile));
//   const boost::json::value shown = messages->ToJson("payee.v1.Renamed", event.data);
//
// Thread safety: one thread at a time.
class MessageReader {
 public:
  // Without the file it knows no message. kDataLoss: the file is damaged.
  static absl::StatusOr<std::unique_ptr<MessageReader>> Open(const std::filesystem::path& schemas);
  ~MessageReader();

  // Returns how the last program that ran there reads events; empty if it did not say.
  const v1::SchemaVersion& program() const;

  // The message by the newest schema that has its type; null if its type is not known, or its bytes are damaged.
  boost::json::value ToJson(std::string_view type, std::string_view data);
  // Returns a stored or current event without its personal fields. It is empty if only the service's upcaster could
  // tell them from the others, or if it cannot be read.
  std::string WithoutPersonalValues(std::string_view type, std::string_view data);
  // The stored event types that the last program reads as erasing events.
  const std::set<std::string, std::less<>>& erasing_types() const;

 private:
  struct Impl;
  explicit MessageReader(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_MESSAGE_READER_H_
