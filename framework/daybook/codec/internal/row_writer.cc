#include "daybook/codec/internal/row_writer.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/unknown_field_set.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/strings.h"
#include "daybook/codec/message_codec.h"

namespace daybook::codec::internal {
namespace {

// The tag of a fixed64 with protobuf's highest field number.
constexpr std::string_view kTypeMarkTag = "\xf9\xff\xff\xff\x0f";
constexpr std::size_t kTypeMarkBytes = kTypeMarkTag.size() + 8;
constexpr int kTextDepthMax = 8;

std::string TypeMarkOf(const google::protobuf::Message& type) {
  std::string mark(kTypeMarkTag);
  AppendBigEndian64(mark, Hash64(type.GetDescriptor()->full_name()));
  return mark;
}

bool HasKeyEscape(std::string_view text) { return text.find(daybook::internal::kKeyEscape) != std::string_view::npos; }

// Finds texts that a key has as whole parts, although Key would have escaped them. It ignores case, because projections
// often fold it.
class UnescapedTexts {
 public:
  // A text with a / can be the whole key of a row, unless rows of other types have keys of several parts.
  enum class WholeKey { kAllowed, kRefused };

  UnescapedTexts(std::string_view key, WholeKey whole) : parts_(Delimited(key)), whole_(whole) {}

  // Most keys have too few parts to need a search.
  static bool MayBeIn(std::string_view key, WholeKey whole) {
    return std::ranges::count(key, '/') > (whole == WholeKey::kAllowed ? 1 : 0) || HasKeyEscape(key);
  }

  bool Has(std::string_view text) const {
    if (text.size() + 2 > parts_.size()) return false;
    const bool may_be_whole = text.size() + 2 == parts_.size() && whole_ == WholeKey::kAllowed;
    if (!HasKeyEscape(text) && (may_be_whole || text.find('/') == std::string_view::npos)) return false;
    return parts_.find(Delimited(text)) != std::string::npos;
  }

  // Searches all texts of a serialised message, and of the messages in it.
  bool HasAnyOf(std::string_view wire, int depth = 0) const {
    google::protobuf::UnknownFieldSet fields;
    if (depth > kTextDepthMax || !fields.ParseFromArray(wire.data(), static_cast<int>(wire.size()))) return false;
    for (int i = 0; i < fields.field_count(); ++i) {
      if (fields.field(i).type() != google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED) continue;
      const std::string_view text = fields.field(i).length_delimited();
      if (text.find('/') == std::string_view::npos && !HasKeyEscape(text)) continue;
      if (Has(text) || HasAnyOf(text, depth + 1)) return true;
    }
    return false;
  }

 private:
  static std::string Delimited(std::string_view text) {
    return absl::StrCat("/", absl::AsciiStrToLower(ToAbsl(text)), "/");
  }

  std::string parts_;
  WholeKey whole_;
};

}  // namespace

std::string_view TypeMarkIn(std::string_view stored) {
  return stored.starts_with(kTypeMarkTag) ? stored.substr(0, kTypeMarkBytes) : std::string_view();
}

std::optional<std::string_view> RowBytesAs(const google::protobuf::Message& type, std::string_view stored) {
  const std::string_view mark = TypeMarkIn(stored);
  if (!mark.empty() && mark != TypeMarkOf(type)) return std::nullopt;
  return stored.substr(mark.size());
}

bool JoinsUnescapedText(std::string_view key, const google::protobuf::Message& source) {
  constexpr auto kWhole = UnescapedTexts::WholeKey::kAllowed;
  return UnescapedTexts::MayBeIn(key, kWhole) && UnescapedTexts(key, kWhole).HasAnyOf(source.SerializeAsString());
}

bool RowWriter::IsAmbiguous(std::string_view key, std::string_view value) const {
  using WholeKey = UnescapedTexts::WholeKey;
  const WholeKey whole = types_.size() == 1 ? WholeKey::kAllowed : WholeKey::kRefused;
  // Equal bytes would not prove that the key has only this one part.
  const bool is_stream_key = key.data() == stream_.key().data();
  if (types_.empty() || (is_stream_key && whole == WholeKey::kAllowed) || !UnescapedTexts::MayBeIn(key, whole)) {
    return false;
  }
  const UnescapedTexts texts(key, whole);
  return texts.Has(stream_.key()) || texts.HasAnyOf(value) || texts.HasAnyOf(input_.SerializeAsString());
}

void RowWriter::Put(std::string_view key, std::string_view value) {
  if (!IsAmbiguous(key, value)) return PutUnambiguous(key, value);
  Fail(
      "a part of the row's key has a / or an escape character, so the key could be another row's. Build the "
      "projection's keys with daybook::Key");
}

void RowWriter::PutUnambiguous(std::string_view key, std::string_view value) {
  if (types_.size() <= 1 || !TypeMarkIn(value).empty()) return table_.Put(key, value);
  Fail("RowMessage is a variant, so each row must know its type. Pass the message to Put, instead of its bytes");
}

bool RowWriter::CheckType(const google::protobuf::Message& row) {
  const auto is_type = [type = row.GetDescriptor()](const auto* one) { return one->GetDescriptor() == type; };
  if (types_.empty() || std::ranges::any_of(types_, is_type)) return true;
  Fail(absl::StrCat(row.GetTypeName(), " is not the projection's RowMessage. Add it there, in a std::variant"));
  return false;
}

std::string RowWriter::Encode(const google::protobuf::Message& row) {
  std::string bytes = types_.size() > 1 ? TypeMarkOf(row) : std::string();
  if (CheckType(row)) AppendDeterministically(row, bytes);
  return bytes;
}

bool RowWriter::Decode(std::string_view bytes, google::protobuf::Message& row) {
  const std::optional<std::string_view> own = RowBytesAs(row, bytes);
  if (!CheckType(row) || !own) return false;
  if (row.ParseFromArray(own->data(), static_cast<int>(own->size()))) return true;
  Fail(absl::StrCat("a stored row is not a ", row.GetTypeName(), ". Rebuild the read model"));
  return false;
}

}  // namespace daybook::codec::internal
