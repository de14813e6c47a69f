// The JSON of requests, and the parameters that fill the same messages.
#include <google/protobuf/struct.pb.h>

#include <boost/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/app/internal/json/canonical_json.h"
#include "daybook/app/internal/json/json_fields.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook/app/message_json.h"
#include "daybook/base/strings.h"
#include "daybook_test/v1/parcel.pb.h"
#include "tests/fuzz/input.h"
#include "tests/fuzz/parsers.h"

namespace daybook::fuzz {
namespace {

using daybook_test::v1::Kinds;

constexpr char kEveryKind[] =
    R"({"i32":-1,"i64":"9007199254740993","u32":1,"u64":2,"real":0.5,"single":1,"flag":true,"raw":"AAE=",)"
    R"("someText":"\"caf\u00e9\ud83d\ude00","size":"large","part":{"text":"p"},"numbers":[1,2],"parts":[{}],)"
    R"("counts":{"x":1},"maybe":null,"at":"2026-01-02T03:04:05.6Z","by_number":{"7":{"text":"s"},"8":{}}})";

bool ParseDocument(std::string_view input) {
  std::vector<Violation> malformed;
  const auto value = app::ParseJson(input, malformed);
  DAYBOOK_CHECK(value.has_value() == malformed.empty(), "a refusal has a reason");
  if (!value) return false;
  const std::string canonical = app::CanonicalJson(*value);
  DAYBOOK_CHECK(app::ParseJson(canonical, malformed), "the canonical form is JSON: " + canonical);
  app::Fields fields(*value, "", malformed);
  fields.Text("raw");
  fields.PatchText("maybe");
  fields.Bool("flag");
  fields.Texts("numbers");
  fields.ObjectOrNull("part");
  fields.Elements("parts");
  fields.RejectOthers();
  return true;
}

// What a request has set must survive the log, and be accepted again as a response shows it.
void CheckReadsBack(const Kinds& message) {
  Kinds stored;
  DAYBOOK_CHECK(stored.ParseFromString(message.SerializeAsString()), "an accepted message can be stored");
  std::string text;
  app::AppendJson(stored, text);
  Kinds again;
  std::vector<Violation> malformed;
  DAYBOOK_CHECK(app::ReadJson(text, again, malformed), "a written message is accepted: " + text);
}

bool ParseMessage(std::string_view input) {
  Kinds message;
  std::vector<Violation> malformed;
  if (!app::ReadJson(input, message, malformed)) return false;
  CheckReadsBack(message);
  return true;
}

bool ParseStruct(std::string_view input) {
  google::protobuf::Struct message;
  std::vector<Violation> malformed;
  return app::ReadJson(input, message, malformed);
}

bool ParseParameter(std::string_view input) {
  if (!IsValidUtf8(input)) return false;  // the server refuses it
  Kinds message;
  for (int i = 0; i < Kinds::descriptor()->field_count(); ++i) {
    app::SetFromText(*Kinds::descriptor()->field(i), input, message);
  }
  CheckReadsBack(message);
  return true;
}

// The whole message, and each member alone.
std::vector<std::string> MessageSeeds() {
  std::vector<std::string> seeds = {kEveryKind};
  app::AppendJson(Kinds(), seeds.emplace_back());
  const boost::json::value whole = boost::json::parse(kEveryKind);
  for (const auto& member : whole.as_object()) {
    seeds.push_back(app::CanonicalJson(boost::json::object{{member.key(), member.value()}}));
  }
  return seeds;
}

}  // namespace

std::vector<Entry> RequestJson() {
  return {{"document", ParseDocument, {kEveryKind}},
          {"message", ParseMessage, MessageSeeds()},
          {"Struct", ParseStruct, {kEveryKind}},
          {"parameter", ParseParameter, {"1", "true", "SIZE_LARGE", "AAE="}}};
}

}  // namespace daybook::fuzz
