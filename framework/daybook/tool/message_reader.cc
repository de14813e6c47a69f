#include "daybook/tool/message_reader.h"

#include <boost/json.hpp>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"
#include "daybook/tool/files.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/descriptor.pb.h"
#include "google/protobuf/dynamic_message.h"
#include "google/protobuf/util/json_util.h"

namespace daybook::tool {

struct MessageReader::Impl {
  google::protobuf::DescriptorPool pool;
  google::protobuf::DynamicMessageFactory factory{&pool};
};

MessageReader::MessageReader(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
MessageReader::~MessageReader() = default;

absl::StatusOr<std::unique_ptr<MessageReader>> MessageReader::Open(const std::filesystem::path& schemas) {
  auto impl = std::make_unique<Impl>();
  std::error_code error;
  if (std::filesystem::exists(schemas, error)) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::string bytes, ReadFile(schemas));
    google::protobuf::FileDescriptorSet files;
    bool whole = files.ParseFromString(bytes);
    // Sorted by name, so that a file may come before what it imports.
    for (int round = 0; whole && round < files.file_size(); ++round) {
      int missing = 0;
      for (const google::protobuf::FileDescriptorProto& file : files.file()) {
        if (impl->pool.FindFileByName(file.name()) != nullptr) continue;
        bool ready = true;
        for (const std::string& import : file.dependency()) ready &= impl->pool.FindFileByName(import) != nullptr;
        if (!ready) {
          ++missing;
        } else if (impl->pool.BuildFile(file) == nullptr) {
          whole = false;
        }
      }
      if (missing == 0) break;
    }
    if (!whole) {
      return absl::DataLossError(
          absl::StrCat(schemas.string(), " is damaged. The next start of the service replaces it"));
    }
  }
  return std::unique_ptr<MessageReader>(new MessageReader(std::move(impl)));
}

boost::json::value MessageReader::ToJson(std::string_view type, std::string_view data) {
  const google::protobuf::Descriptor* const known = impl_->pool.FindMessageTypeByName(std::string(type));
  if (known == nullptr) return nullptr;
  const std::unique_ptr<google::protobuf::Message> message(impl_->factory.GetPrototype(known)->New());
  if (!codec::ParseStrictly(data, *message).ok()) return nullptr;
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string text;
  if (!google::protobuf::util::MessageToJsonString(*message, &text, options).ok()) return nullptr;
  boost::json::error_code wrong;
  boost::json::value shown = boost::json::parse(text, wrong);
  return wrong ? boost::json::value(nullptr) : shown;
}

}  // namespace daybook::tool
