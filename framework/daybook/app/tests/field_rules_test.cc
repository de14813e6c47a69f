// Rules on fields, update masks, their OpenAPI schemas, and the spellings of a request's JSON.
#include "daybook/codec/internal/field_rules.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <google/protobuf/util/field_mask_util.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/message_differencer.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/client_unary_call.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/app/embedded.h"
#include "daybook/app/message_json.h"
#include "daybook/http/testing/client.h"
#include "daybook/projection/states.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/spec.h"
#include "daybook/testing/temporary_directory.h"
#include "rules_test/v1/members.pb.h"

namespace rules_test {
namespace {

namespace app = daybook::app;
namespace json = boost::json;
using daybook::Code;
using daybook::Context;
using daybook::Emit;
using daybook::Reject;
using daybook::Unchanged;
using daybook::http::Method;
using daybook::http::testing::Headers;
using daybook::http::testing::Reply;
using google::protobuf::util::FieldMaskUtil;
using google::protobuf::util::MessageDifferencer;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

template <class M>
M Parse(const std::string& text) {
  M message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

v1::JoinClub GuestNamed(const std::string& name) {
  v1::JoinClub join;
  join.set_id("guest");
  join.set_name(name);
  return join;
}

struct Club {
  static constexpr std::string_view kCategory = "member";
  using State = v1::Member;
  using Command = std::variant<v1::JoinClub, v1::EditMember, v1::Invite>;
  using Event = std::variant<v1::Member, v1::Invited>;
  using Decision = daybook::Decision<Event>;

  static Decision Decide(const State& /*state*/, const v1::JoinClub& command, const Context& /*context*/) {
    v1::Member joined;
    joined.set_name(command.name());
    *joined.mutable_tags() = command.tags();
    if (command.has_address()) *joined.mutable_address() = command.address();
    return Emit(joined);
  }

  // [patch]
  static Decision Decide(const State& state, const v1::EditMember& command, const Context& /*context*/) {
    if (state.name().empty()) return Reject{Code::kNotFound, "NO_SUCH_MEMBER"};
    v1::EditMember merged;  // FieldMaskUtil merges messages of one type
    merged.set_name(state.name());
    *merged.mutable_tags() = state.tags();
    if (state.has_address()) *merged.mutable_address() = state.address();

    FieldMaskUtil::MergeOptions options;
    options.set_replace_repeated_fields(true);  // the default appends
    options.set_replace_message_fields(true);   // the default ignores a cleared message
    FieldMaskUtil::MergeMessageTo(command, command.update_mask(), options, &merged);

    v1::Member edited;
    edited.set_name(merged.name());
    *edited.mutable_tags() = merged.tags();
    if (merged.has_address()) *edited.mutable_address() = merged.address();
    if (MessageDifferencer::Equals(edited, state)) return Unchanged{};
    return Emit(edited);
  }
  // [patch]

  static Decision Decide(const State& /*state*/, const v1::Invite& command, const Context& context) {
    v1::Invited invited;
    if (command.is_later()) {
      invited.set_name(command.name());
    } else if (const auto rejection = context.Try<Club>("guest", GuestNamed(command.name()))) {
      return *rejection;
    }
    return Emit(invited);
  }

  static void Evolve(State& state, const v1::Member& event) { state = event; }
  static void Evolve(State& /*state*/, const v1::Invited& /*event*/) {}
};

struct Directory : daybook::projection::States<Club> {
  static constexpr std::string_view kName = "members.v1";
};

// Makes an invited guest join. If that is refused, a member with the reason as its name joins instead.
struct Doorman {
  static constexpr std::string_view kCategory = "doorman";
  using State = v1::Member;
  using Input = std::variant<v1::Invited>;

  static daybook::Route RouteOf(const daybook::Recorded<v1::Invited>& invited) {
    return invited.event.name().empty() ? daybook::Route::Ignore() : daybook::Route::Start(invited.stream.key());
  }
  static void React(State& /*state*/, const daybook::Recorded<v1::Invited>& invited, daybook::Reaction& out) {
    out.Send(daybook::StreamId("member", "guest"), GuestNamed(invited.event.name()));
  }
  static void React(State& /*state*/, const daybook::CommandRefused& refused, daybook::Reaction& out) {
    out.Send(daybook::StreamId("member", "refused"), GuestNamed(refused.rejection.reason));
  }
  static void React(State& /*state*/, const daybook::DeadlineReached& /*deadline*/, daybook::Reaction& /*out*/) {}
};

// Accepts every command of one type.
template <class C>
struct Accepting {
  static constexpr std::string_view kCategory = "accepting";
  using State = v1::Member;
  using Command = std::variant<C>;
  using Event = std::variant<v1::Invited>;

  static daybook::Decision<Event> Decide(const State& /*state*/, const C& /*command*/, const Context& /*context*/) {
    return Emit(v1::Invited());
  }
  static void Evolve(State& /*state*/, const v1::Invited& /*event*/) {}
};

daybook::App ClubApp() {
  daybook::App app({.name = "club", .about = "A club.", .version = "1.0.0"});
  app.Add<Club>();
  app.Project<Directory, Club>();
  app.Process<Doorman, daybook::process::From::kBeginning, Club>();
  app.Command<Club, v1::JoinClub>(Method::kPut, "/members/{id}");
  app.Command<Club, v1::EditMember>(Method::kPatch, "/members/{id}");
  app.Command<Club, v1::Invite>(Method::kPost, "/members/{id}:invite").RequiresIfMatch();
  app.View<Directory, v1::Member>("/members/{id}");
  app.OperationsAt("/v1/operations");
  return app;
}

// Returns "POINTER CODE" for each violation.
std::vector<std::string> Violations(const google::protobuf::Message& command) {
  std::vector<std::string> found;
  if (const auto rejection = daybook::codec::internal::RulesOf(command)->Check(command)) {
    for (const daybook::Violation& one : rejection->violations) found.push_back(one.pointer + " " + one.code);
  }
  return found;
}

template <class M>
std::vector<std::string> Violations(const std::string& text) {
  return Violations(Parse<M>(text));
}

std::vector<std::string> Violations(const json::value& problem) {
  std::vector<std::string> found;
  for (const json::value& one : problem.at("errors").as_array()) {
    found.push_back(absl::StrCat(one.at("pointer").as_string().c_str(), " ", one.at("code").as_string().c_str()));
  }
  return found;
}

TEST(FieldRulesTest, LengthsCountCharactersOfStringsAndBytesOfBytes) {
  EXPECT_THAT(Violations<v1::Measure>("code: 'é€😀' raw: '€'"), IsEmpty());
  EXPECT_THAT(Violations<v1::Measure>("code: '😀' raw: '😀'"), ElementsAre("/code TOO_SHORT", "/raw TOO_LONG"));
  EXPECT_THAT(Violations<v1::Measure>("code: 'abcd'"), ElementsAre("/code TOO_LONG"));
}

TEST(FieldRulesTest, BoundsAreInclusiveAndExact) {
  EXPECT_THAT(Violations<v1::Measure>("large: 9007199254740993 count: 9223372036854775807 share: 1"), IsEmpty());
  EXPECT_THAT(Violations<v1::Measure>("large: -9007199254740993"), IsEmpty());
  EXPECT_THAT(Violations<v1::Measure>("large: 9007199254740994 count: 9223372036854775808 share: 1.0000001"),
              ElementsAre("/large TOO_LARGE", "/count TOO_LARGE", "/share TOO_LARGE"));
  EXPECT_THAT(Violations<v1::Measure>("large: -9007199254740994 share: nan"),
              ElementsAre("/large TOO_SMALL", "/share TOO_SMALL"));
}

TEST(FieldRulesTest, OnlyAFieldWithPresenceCanBeAbsent) {
  EXPECT_THAT(Violations(v1::Measure()), IsEmpty());
  EXPECT_THAT(Violations<v1::Measure>("code: ''"), ElementsAre("/code TOO_SHORT"));
  EXPECT_THAT(Violations(v1::Needy()),
              ElementsAre("/number REQUIRED", "/any_number REQUIRED", "/consent REQUIRED", "/speed REQUIRED",
                          "/names REQUIRED", "/at REQUIRED", "/amount TOO_SMALL", "/pin TOO_SHORT"));
  EXPECT_THAT(Violations<v1::Needy>(
                  "number: 1 any_number: 0 consent: true speed: NextDay names: ['a', ' '] at {} amount: 1 pin: '1234'"),
              ElementsAre("/names/1 REQUIRED"));
}

TEST(FieldRulesTest, WhitespaceIsNoValue) {
  for (const char* const blank : {"", " \t\r\n", "\u00a0\u3000"}) {
    EXPECT_THAT(Violations(GuestNamed(blank)), ElementsAre("/name REQUIRED"));
  }
  EXPECT_THAT(Violations(GuestNamed(" é ")), IsEmpty());
}

TEST(FieldRulesTest, RulesReachElementsAndNestedMessages) {
  EXPECT_THAT(
      Violations<v1::Measure>("sizes: [1, 0] addresses {city: 'Riga'} addresses {} by_name {key: 'a/b' value {}} "
                              "tree {child {child {label: 'ab'}}}"),
      ElementsAre("/sizes/1 TOO_SMALL", "/addresses/1/city REQUIRED", "/by_name/a~1b/city REQUIRED",
                  "/tree/child/child/label TOO_LONG"));
  EXPECT_THAT(Violations<v1::JoinClub>("id: '7' name: 'Ann' tags: ['a', 'b\\n', 'c']"),
              ElementsAre("/tags TOO_MANY", "/tags/1 PATTERN_MISMATCH"));
}

TEST(FieldRulesTest, APointerOmitsTheKeysOfAPersonalMap) {
  EXPECT_THAT(Violations<v1::Measure>("by_person {key: 'Ann' value {}}"), ElementsAre("/by_person REQUIRED"));
}

TEST(FieldRulesTest, TheListOfViolationsIsBounded) {
  v1::Measure measure;
  measure.mutable_sizes()->Resize(10'000, 0);
  const std::vector<std::string> found = Violations(measure);
  ASSERT_EQ(found.size(), 101U);
  EXPECT_EQ(found.back(), " TOO_MANY_ERRORS");
}

TEST(FieldRulesTest, ATypeWithoutRulesIsNotChecked) {
  EXPECT_EQ(daybook::codec::internal::RulesOf(v1::Invite()), nullptr);
}

TEST(FieldRulesTest, AMaskSelectsTheFieldsToCheck) {
  EXPECT_THAT(Violations<v1::EditMember>("name: ' ' address {} update_mask {paths: 'address.street'}"), IsEmpty());
  EXPECT_THAT(Violations<v1::EditMember>("update_mask {paths: ['address', 'address.city']}"), IsEmpty());
  EXPECT_THAT(Violations<v1::EditMember>("update_mask {paths: ['name', 'address.city', 'name']}"),
              ElementsAre("/address/city REQUIRED", "/name REQUIRED"));
  EXPECT_THAT(Violations<v1::EditMember>("address {} update_mask {paths: 'address'}"),
              ElementsAre("/address/city REQUIRED"));
  EXPECT_THAT(Violations<v1::EditMember>("name: ' ' address {street: 'Main'}"), ElementsAre("/name REQUIRED"));
  for (const char* const path : {"", "nmae", "name.first", "address.", "tags.0", "update_mask"}) {
    EXPECT_THAT(Violations<v1::EditMember>(absl::StrCat("update_mask {paths: '", path, "'}")),
                ElementsAre("/update_mask UNKNOWN_FIELD"))
        << path;
  }
}

TEST(FieldRulesTest, ARuleThatCannotWorkNamesItsFieldAndTheCause) {
  const std::vector<std::pair<const google::protobuf::Message*, std::string>> cases = {
      {&v1::LengthOfNumber::default_instance(), "need a string or bytes, but the field's type is int32"},
      {&v1::BoundOfText::default_instance(), "gte and lte need a number"},
      {&v1::PatternOfBytes::default_instance(), "pattern needs a string"},
      {&v1::ItemsOfOne::default_instance(), "max_items needs a repeated field"},
      {&v1::BadPattern::default_instance(), "missing )"},
      {&v1::CrossedLengths::default_instance(), "min_len is greater than max_len"},
      {&v1::CrossedBounds::default_instance(), "gte is greater than lte"},
      {&v1::BoundBeyondType::default_instance(), "outside the range of uint32"}};
  for (const auto& [type, cause] : cases) {
    const std::string message(daybook::codec::internal::CheckRuleDeclarations(*type).message());
    EXPECT_THAT(message, HasSubstr(absl::StrCat(type->GetTypeName(), ".field")));
    EXPECT_THAT(message, HasSubstr(cause));
  }
}

TEST(FieldRulesTest, ARuleThatCannotWorkRefusesTheStart) {
  const daybook::testing::TemporaryDirectory directory;
  daybook::App app({.name = "mistaken"});
  app.Add<Accepting<v1::NestedMistake>>();
  const absl::Status status = app.Start(app::Settings::ForTests(directory.path())).status();
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  EXPECT_THAT(std::string(status.message()), HasSubstr("rules_test.v1.BadPattern.field"));
}

TEST(FieldRulesTest, ASpecChecksCommandsAndPartsButNoEvents) {
  using Spec = daybook::testing::Spec<Club>;
  Spec().When(v1::JoinClub()).ThenRejected(Code::kInvalidArgument, "VALIDATION_FAILED", {"/id", "/name"});
  Spec().When(v1::Invite()).ThenRejected(Code::kInvalidArgument, "VALIDATION_FAILED", {"/name"});
  Spec()
      .Given(Parse<v1::Member>("name: 'Ann' address {}"))
      .When(Parse<v1::EditMember>("name: 'Bo' update_mask {paths: 'name'}"))
      .Then(Parse<v1::Member>("name: 'Bo' address {}"));
}

// A command type without rules stands for the earlier release. Both commands have the same id and fingerprint.
TEST(FieldRulesTest, ARetryGetsTheOutcomeFromBeforeTheRule) {
  const daybook::testing::TemporaryDirectory directory;
  const auto execute = [&]<class C>(const C& command, int id) {
    daybook::App app({.name = "releases"});
    app.Add<Accepting<C>>();
    app::EngineOptions options;
    options.data_dir = directory.path();
    const auto engine = app.Open(std::move(options)).value();
    daybook::runtime::CommandOptions same;
    same.id = daybook::CommandId(daybook::Uuid::Parse(absl::StrCat("157402e8-078d-4764-bea8-198235e56fd", id)).value());
    same.fingerprint = "the same request";
    return engine->template executor<Accepting<C>>().ExecuteAndWait("7", command, same).value();
  };
  ASSERT_FALSE(execute(v1::Invite(), 1).rejection);
  const daybook::runtime::CommandOutcome retried = execute(v1::JoinClub(), 1);
  EXPECT_TRUE(retried.duplicate);
  EXPECT_FALSE(retried.rejection);
  EXPECT_EQ(execute(v1::JoinClub(), 2).rejection.value().reason, "VALIDATION_FAILED");
}

TEST(FieldRulesTest, AnEmbeddedAppChecksRulesAndFillsMasks) {
  const daybook::testing::TemporaryDirectory directory;
  const auto club = ClubApp().Embed({.data_dir = directory.path() + "/data"}).value();
  EXPECT_EQ(club->Execute<Club>("guest", GuestNamed("")).value().outcome.rejection.value().reason, "VALIDATION_FAILED");
  ASSERT_FALSE(club->Execute<Club>("guest", GuestNamed("Ann")).value().outcome.rejection);
  const std::string token = club->Execute<Club>("guest", Parse<v1::EditMember>("tags: 'new'")).value().token;
  const v1::Member row = club->Get<Directory, v1::Member>({"guest"}, {.token = token}).value().value;
  EXPECT_EQ(row.name(), "Ann");
  EXPECT_THAT(row.tags(), ElementsAre("new"));
}

class ClubApiTest : public ::testing::Test {
 protected:
  void SetUp() override {
    running_ = ClubApp().Start(app::Settings::ForTests(directory_.path())).value();
    client_ = std::make_unique<daybook::http::testing::Client>(running_->http_port());
    ASSERT_EQ(
        Send("PUT", "/members/7", R"({"name":"Ann","tags":["a"],"address":{"city":"Riga","street":"Main"}})").status,
        201);
  }

  Reply Send(std::string_view method, std::string_view path, std::string_view body = "", Headers headers = {}) {
    headers.emplace_back("Prefer", "wait=20");
    return client_->Send(method, path, headers, body).value();
  }

  // Returns the row without its id and version, or the problem.
  json::value Patch(std::string_view body, Headers headers = {}) {
    headers.insert(headers.end(), {{"If-Match", "*"}, {"Content-Type", "application/merge-patch+json"}});
    json::value shown = json::parse(Send("PATCH", "/members/7", body, std::move(headers)).body);
    shown.as_object().erase("id");
    shown.as_object().erase("version");
    return shown;
  }

  ::grpc::Status Edit(const std::string& text, v1::Member& row, const std::string& key = "") {
    const auto channel =
        ::grpc::CreateChannel(absl::StrCat("127.0.0.1:", running_->grpc_port()), ::grpc::InsecureChannelCredentials());
    ::grpc::ClientContext context;
    context.AddMetadata("if-match", "*");
    if (!key.empty()) context.AddMetadata("idempotency-key", key);
    const ::grpc::internal::RpcMethod method("/rules_test.v1.Members/Edit", ::grpc::internal::RpcMethod::NORMAL_RPC);
    return ::grpc::internal::BlockingUnaryCall(channel.get(), method, &context,
                                               Parse<v1::EditMember>("id: '7' " + text), &row);
  }

  json::value Document() { return json::parse(Send("GET", "/openapi.json").body); }

  daybook::testing::TemporaryDirectory directory_;
  std::unique_ptr<daybook::RunningApp> running_;
  std::unique_ptr<daybook::http::testing::Client> client_;
};

TEST_F(ClubApiTest, OneResponseHasAllViolationsAndNoValue) {
  const Reply reply = Send("PUT", "/members/8", R"({"name":"Annabelle Secret-Secret","age":17,"address":{}})");
  EXPECT_EQ(reply.status, 422);
  EXPECT_THAT(reply.body, HasSubstr("problem:validation-failed"));
  EXPECT_THAT(reply.body, HasSubstr("Use at most 20 characters."));
  EXPECT_THAT(reply.body, Not(HasSubstr("Secret")));
  EXPECT_THAT(Violations(json::parse(reply.body)),
              ElementsAre("/name TOO_LONG", "/age TOO_SMALL", "/address/city REQUIRED"));
}

TEST_F(ClubApiTest, TheCommandsOfDecisionsAndProcessManagersAreChecked) {
  const Reply reply = Send("POST", "/members/7:invite", "{}", {{"Idempotency-Key", "a"}, {"If-Match", "*"}});
  EXPECT_THAT(Violations(json::parse(reply.body)), ElementsAre("/name REQUIRED"));
  Send("POST", "/members/7:invite", R"({"name":" ","is_later":true})", {{"Idempotency-Key", "b"}, {"If-Match", "*"}});
  ASSERT_TRUE(daybook::testing::Eventually([&] { return Send("GET", "/members/refused").status == 200; }));
  EXPECT_THAT(Send("GET", "/members/refused").body, HasSubstr("VALIDATION_FAILED"));
  EXPECT_EQ(Send("GET", "/members/guest").status, 404);
}

TEST_F(ClubApiTest, APatchChangesOnlyItsMembers) {
  const json::value moved = json::parse(R"({"name":"Ann","tags":["a"],"address":{"city":"Oslo","street":"Main"}})");
  EXPECT_EQ(Patch(R"({"address":{"city":"Oslo"}})"), moved);
  for (const char* const nothing : {"", "{}", R"({"id":"7","address":{},"update_mask":null})"}) {
    EXPECT_EQ(Patch(nothing), moved) << nothing;
  }
  EXPECT_EQ(Patch(R"({"tags":["b"],"address":{"street":null}})"),
            json::parse(R"({"name":"Ann","tags":["b"],"address":{"city":"Oslo","street":""}})"));
  EXPECT_EQ(Patch(R"({"tags":null,"address":null})"), json::parse(R"({"name":"Ann","tags":[],"address":null})"));
  EXPECT_EQ(Patch(R"({"name":"Bo","tags":["c"],"updateMask":"name"})"),
            json::parse(R"({"name":"Bo","tags":[],"address":null})"));
}

TEST_F(ClubApiTest, APatchCannotClearARequiredFieldOrNameAnUnknownOne) {
  EXPECT_THAT(Violations(Patch(R"({"name":null,"address":{"city":""}})")),
              ElementsAre("/address/city REQUIRED", "/name REQUIRED"));
  EXPECT_THAT(Violations(Patch(R"({"address":{"town":null}})")), ElementsAre("/address/town UNKNOWN_FIELD"));
  EXPECT_THAT(Violations(Patch("null")), ElementsAre(" WRONG_TYPE"));
}

TEST_F(ClubApiTest, GrpcTakesTheMaskOrTheFieldsThatAreSet) {
  v1::Member row;
  const auto expect = [&](const std::string& text) {
    row.clear_version();
    EXPECT_TRUE(MessageDifferencer::Equals(row, Parse<v1::Member>("id: '7' " + text))) << row.DebugString();
  };
  ASSERT_TRUE(Edit("address {street: 'High'}", row).ok());
  expect("name: 'Ann' tags: 'a' address {city: 'Riga' street: 'High'}");
  ASSERT_TRUE(Edit("name: ' ' update_mask {paths: 'tags'}", row).ok());
  expect("name: 'Ann' address {city: 'Riga' street: 'High'}");
  ASSERT_TRUE(Edit("name: 'Bo' update_mask {paths: '*'}", row).ok());
  expect("name: 'Bo'");
  const ::grpc::Status unknown = Edit("update_mask {paths: 'nmae'}", row);
  EXPECT_EQ(unknown.error_code(), ::grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_THAT(unknown.error_details(), HasSubstr("\"nmae\" names no field"));
}

TEST_F(ClubApiTest, APatchCanBeRetriedOverGrpc) {
  EXPECT_EQ(Patch(R"({"tags":["b"],"name":"Bo"})", {{"Idempotency-Key", "k"}}).at("name"), "Bo");
  EXPECT_EQ(Patch(R"({"name":"Cy"})").at("name"), "Cy");
  v1::Member row;
  const ::grpc::Status status = Edit("name: 'Bo' tags: 'b'", row, "k");
  ASSERT_TRUE(status.ok()) << status.error_message();
  EXPECT_EQ(row.name(), "Cy");
}

TEST_F(ClubApiTest, ABatchHasRulesAndPatches) {
  const Reply reply = Send("POST", "/v1/operations:batch", R"({"requests":[
      {"method":"PUT","path":"/members/8","body":{}},
      {"method":"PATCH","path":"/members/7","headers":{"If-Match":"*"},"body":{"tags":null}}]})");
  ASSERT_EQ(reply.status, 200) << reply.body;
  const json::array responses = json::parse(reply.body).at("responses").as_array();
  EXPECT_THAT(Violations(responses.at(0).at("body")), ElementsAre("/name REQUIRED"));
  EXPECT_EQ(responses.at(1).at("body").at("name"), "Ann");
  EXPECT_EQ(responses.at(1).at("body").at("tags"), json::array());
}

TEST_F(ClubApiTest, ARouteCanRequireIfMatch) {
  const char* const body = R"({"name":"Bo"})";
  EXPECT_EQ(Send("POST", "/members/7:invite", body, {{"Idempotency-Key", "a"}}).status, 428);
  EXPECT_EQ(Send("POST", "/members/7:invite", body, {{"Idempotency-Key", "b"}, {"If-Match", "\"9\""}}).status, 412);
  EXPECT_EQ(Send("POST", "/members/7:invite", body, {{"Idempotency-Key", "c"}, {"If-Match", "\"1\""}}).status, 200);
  const json::value document = Document();
  const json::value& parameter = document.at("paths").at("/members/{id}:invite").at("post").at("parameters").at(2);
  EXPECT_EQ(parameter.at("name"), "If-Match");
  EXPECT_EQ(parameter.at("required"), true);
}

TEST_F(ClubApiTest, OperationsAreAtTheDeclaredPath) {
  const Reply written = client_->Send("PUT", "/members/8", {}, R"({"name":"Bo"})").value();
  const std::string location(written.Header("Operation-Location"));
  ASSERT_THAT(location, ::testing::StartsWith("/v1/operations/"));
  EXPECT_EQ(Send("GET", location).status, 200);
  EXPECT_EQ(Send("GET", location.substr(3)).status, 404);
  const json::object paths = Document().at("paths").as_object();
  EXPECT_TRUE(paths.contains("/v1/operations/{operation_id}") && paths.contains("/v1/operations:batch"));
  EXPECT_FALSE(paths.contains("/operations:batch"));
}

TEST_F(ClubApiTest, MisplacedDeclarationsRefuseTheStart) {
  const daybook::testing::TemporaryDirectory other;
  const auto refusal = [&](const daybook::App& app) {
    return std::string(app.Start(app::Settings::ForTests(other.path())).status().message());
  };
  EXPECT_THAT(refusal(ClubApp().RequiresIfMatch()), HasSubstr("must follow a Command whose path has {id}"));
  EXPECT_THAT(refusal(ClubApp().OperationsAt("/{client}/operations")), HasSubstr("a path without variables"));
}

TEST_F(ClubApiTest, ResponseSchemasRequireAllFields) {
  const json::value schemas = Document().at("components").at("schemas");
  EXPECT_EQ(schemas.at("rules_test.v1.Member").at("required"),
            json::parse(R"(["id","name","tags","address","version"])"));
  EXPECT_EQ(schemas.at("rules_test.v1.Member").at("properties").at("address"),
            json::parse(R"({"anyOf":[{"$ref":"#/components/schemas/rules_test.v1.Address"},{"type":"null"}]})"));
  EXPECT_EQ(schemas.at("rules_test.v1.Address"), json::parse(R"({"type":"object","required":["city","street"],
      "properties":{"city":{"type":"string"},"street":{"type":"string"}}})"));
  EXPECT_EQ(schemas.at("Problem").at("required"), json::parse(R"(["type","title","status"])"));
  const json::value operation = json::parse(client_->Send("PUT", "/members/8", {}, R"({"name":"Bo"})")->body);
  json::array members;
  for (const auto& member : operation.as_object()) members.emplace_back(member.key());
  EXPECT_EQ(schemas.at("Operation").at("required"), members);
}

TEST_F(ClubApiTest, RequestSchemasHaveTheRules) {
  const json::value document = Document();
  const json::value& schemas = document.at("components").at("schemas");
  EXPECT_EQ(schemas.at("rules_test.v1.JoinClub"), json::parse(R"({"type":"object","required":["name"],"properties":{
      "id":{"type":"string","minLength":1},
      "name":{"type":"string","minLength":1,"maxLength":20},
      "age":{"anyOf":[{"type":"integer","format":"int32","minimum":18,"maximum":130},{"type":"null"}]},
      "tags":{"type":"array","maxItems":2,"items":{"type":"string","pattern":"^[a-z]+$"}},
      "address":{"anyOf":[{"$ref":"#/components/schemas/rules_test.v1.AddressInput"},{"type":"null"}]}}})"));
  EXPECT_EQ(schemas.at("rules_test.v1.AddressInput").at("required"), json::array{"city"});
  EXPECT_EQ(schemas.at("rules_test.v1.AddressPatch"), json::parse(R"({"type":"object","properties":{
      "city":{"type":"string","minLength":1},"street":{"anyOf":[{"type":"string"},{"type":"null"}]}}})"));
  const json::object& patch = schemas.at("rules_test.v1.EditMember").as_object();
  EXPECT_FALSE(patch.contains("required") || patch.at("properties").as_object().contains("update_mask"));
  const json::value& member = document.at("paths").at("/members/{id}");
  EXPECT_EQ(member.at("put").at("requestBody").at("required"), true);
  EXPECT_TRUE(member.at("patch").at("requestBody").at("content").as_object().contains("application/merge-patch+json"));
}

TEST(JsonSpellingsTest, DocumentsAreReadAsProtobufReadsThem) {
  for (const char* const text :
       {R"({"speed":"NextDay"})", R"({"speed":1})", R"({"speed":"1"})", R"({"speed":1.0})",
        R"({"speeds":[0,"NextDay"]})", R"({"customerID":"c1"})", R"({"customer_id":"c1"})", R"({"small":1e2})",
        R"({"small":"+1"})", R"({"large":"+18446744073709551615"})", R"({"single":"+1.5"})", R"({"single":"1e-60"})",
        R"({"single":"-Infinity"})", R"({"value":null})", R"({"values":[null,1]})", R"({"nothing":null})"}) {
    v1::Spellings theirs;
    ASSERT_TRUE(google::protobuf::util::JsonStringToMessage(text, &theirs).ok()) << text;
    v1::Spellings ours;
    std::vector<daybook::Violation> malformed;
    EXPECT_TRUE(app::ReadJson(text, ours, malformed)) << text;
    EXPECT_EQ(ours.SerializeAsString(), theirs.SerializeAsString()) << text;
  }
}

TEST(JsonSpellingsTest, AnIntegerInAStringMayHaveAnExponentIfItIsExact) {
  v1::Spellings read;
  std::vector<daybook::Violation> malformed;
  ASSERT_TRUE(app::ReadJson(R"({"small":"-1.5e1","speed":"nextday"})", read, malformed));
  EXPECT_EQ(read.small(), -15);
  EXPECT_EQ(read.speed(), v1::NextDay);
  for (const char* const text : {R"({"small":"1.5"})", R"({"small":" 1"})", R"({"small":"1e10"})", R"({"small":""})",
                                 R"({"single":"1e39"})", R"({"large":"9007199254740993.0"})", R"({"speed":1.5})",
                                 R"({"speed":7})", R"({"speed":2147483648})", R"({"speeds":[null]})"}) {
    malformed.clear();
    EXPECT_FALSE(app::ReadJson(text, read, malformed)) << text;
  }
}

TEST(JsonSpellingsTest, AParameterHasNoUnusualNumbers) {
  v1::Spellings read;
  const google::protobuf::Descriptor& type = *v1::Spellings::descriptor();
  EXPECT_TRUE(app::SetFromText(*type.FindFieldByName("speed"), "NextDay", read));
  EXPECT_FALSE(app::SetFromText(*type.FindFieldByName("speed"), "7", read));
  EXPECT_FALSE(app::SetFromText(*type.FindFieldByName("small"), "1e1", read));
}

}  // namespace
}  // namespace rules_test
