// The differences between protobuf versions that need conditional code. No other file tests protobuf's version.
//
// One difference needs none: names are std::string before protobuf 30, and string views since then. Convert them with
// std::string(…), or take them as std::string_view.
#ifndef DAYBOOK_CODEC_INTERNAL_PROTOBUF_VERSIONS_H_
#define DAYBOOK_CODEC_INTERNAL_PROTOBUF_VERSIONS_H_

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/io/tokenizer.h"
#include "google/protobuf/stubs/common.h"

namespace daybook::codec::internal {

// Collects the errors of the text format's parser, each as "LINE:COLUMN: MESSAGE; ".
class ParseErrors final : public google::protobuf::io::ErrorCollector {
 public:
#if GOOGLE_PROTOBUF_VERSION >= 4022000
  void RecordError(int line, int column, absl::string_view message) override { Add(line, column, message); }
#else
  void AddError(int line, int column, const std::string& message) override { Add(line, column, message); }
#endif

  const std::string& text() const { return text_; }

 private:
  void Add(int line, int column, absl::string_view message) {
    absl::StrAppend(&text_, line + 1, ":", column + 1, ": ", message, "; ");
  }

  std::string text_;
};

}  // namespace daybook::codec::internal

#endif  // DAYBOOK_CODEC_INTERNAL_PROTOBUF_VERSIONS_H_
