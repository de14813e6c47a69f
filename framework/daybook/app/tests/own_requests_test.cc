// An API with messages of its own: conversions, JSON from stored bytes, and mistakes in declarations. Beneficiary's
// tests call such an API through every route.
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/text_format.h>
#include <google/protobuf/util/field_mask_util.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <random>
#include <string>
#include <string_view>
#include <variant>

#include "daybook/app/internal/json/wire_json.h"
#include "daybook/app/message_json.h"
#include "daybook/app/tests/courses.h"
#include "daybook/base/reason.h"
#include "daybook/codec/copy_fields.h"
#include "requests_test/v1/notes.pb.h"

namespace daybook::app::owned {
namespace {

namespace notes = ::requests_test::v1;

template <class M>
M NoteMessage(const std::string& text) {
  M message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

std::string StoredBytes(const std::string& text) { return NoteMessage<notes::StoredNote>(text).SerializeAsString(); }

TEST(CopyFieldsTest, FieldsAndEnumValuesMatchByName) {
  notes::StoredNote stored;
  codec::CopyFields(NoteMessage<notes::Note>("text: 'a' color: COLOR_RED place {city: 'Riga'} tags: 'x' "
                                             "visits {street: 'Main'} stars: 5 remark: 'r'"),
                    stored);
  EXPECT_EQ(stored.SerializeAsString(),
            StoredBytes("text: 'a' color: COLOR_RED place {city: 'Riga'} tags: 'x' visits {street: 'Main'}"));
}

TEST(CopyFieldsTest, AMaskMakesExactlyItsFieldsPresent) {
  const auto note = NoteMessage<notes::Note>("color: COLOR_RED place {city: 'Riga' street: 'Main'}");
  const auto copy = [&](const std::string& paths) {
    google::protobuf::FieldMask mask;
    google::protobuf::util::FieldMaskUtil::FromString(paths, &mask);
    notes::StoredNote stored;
    codec::CopyFields(note, mask, stored);
    return stored.SerializeAsString();
  };
  EXPECT_EQ(copy("text,place.city"), StoredBytes("text: '' place {city: 'Riga'}"));
  EXPECT_EQ(copy("place"), StoredBytes("place {city: 'Riga' street: 'Main'}"));
  EXPECT_EQ(copy(""), "");
}

TEST(PlainJsonTest, EmptyValuesAreNullAndEnumsAreShort) {
  std::string json;
  AppendJson(NoteMessage<notes::Note>("color: COLOR_RED place {} due_at {seconds: 1} etag: 'e'"), json);
  EXPECT_EQ(json, R"({"tenant":null,"body":null,"color":"red","place":{"city":null,"street":""},"tags":[],"visits":[],)"
                  R"("stars":0,"is_pinned":null,"due_at":"1970-01-01T00:00:01.000000Z","size":0})");
}

notes::Note RandomNote(std::mt19937_64& random) {
  const auto below = [&](std::size_t end) { return random() % end; };
  const auto text = [&] { return std::array{"", "", "a", "\"\\\n\x01", "Émile \u2028 共和国"}.at(below(5)); };
  const auto number = [&] { return below(3) == 0 ? 0 : random() >> below(64); };
  notes::Note note;
  note.set_tenant(text());
  note.set_text(text());
  note.set_color(static_cast<notes::Color>(below(4)));
  if (below(2) == 0) note.mutable_place()->set_street(text());
  while (below(2) == 0) note.add_tags(text());
  while (below(2) == 0) note.add_visits()->set_city(text());
  note.set_stars(static_cast<std::int32_t>(number()));
  if (below(2) == 0) note.set_is_pinned(below(2) == 0);
  if (below(2) == 0) note.mutable_due_at()->set_seconds(static_cast<std::int32_t>(number()));
  if (below(2) == 0) note.mutable_due_at()->set_nanos(static_cast<std::int32_t>(number() % 1'000'000'000));
  note.set_remark(text());
  if (below(8) == 0) note.set_etag("e");
  note.set_size(number());
  return note;
}

// --gtest_random_seed repeats a run. Joined and truncated bytes have repeated, unordered and incomplete fields.
TEST(WireJsonTest, BytesArePrintedAsTheirMessageIsOrNotAtAll) {
  const int seed = ::testing::UnitTest::GetInstance()->random_seed();
  std::mt19937_64 random(static_cast<std::uint64_t>(seed));
  int printed = 0;
  for (int i = 0; i < 3000; ++i) {
    std::string wire = RandomNote(random).SerializeAsString();
    if (i % 3 == 1) wire += RandomNote(random).SerializeAsString();
    if (i % 3 == 2) wire.resize(random() % (wire.size() + 1));
    std::string direct = "[";
    std::string expected = "[";
    if (internal::TryAppendWireJson(*notes::Note::descriptor(), wire, direct)) {
      notes::Note note;
      ASSERT_TRUE(note.ParseFromString(wire)) << "seed " << seed;
      AppendJson(note, expected);
      ++printed;
    }
    ASSERT_EQ(direct, expected) << "seed " << seed;
  }
  EXPECT_GT(printed, 500) << "seed " << seed;
}

struct Notebook {
  static constexpr std::string_view kCategory = "note";
  using State = notes::StoredNote;
  using Command = std::variant<notes::EditNote>;
  using Event = std::variant<notes::StoredNote>;

  static Decision<Event> Decide(const State& state, const notes::EditNote& command, const Context& /*context*/) {
    State edited = state;
    codec::CopyFields(command, command.update_mask(), edited);
    return Emit(edited);
  }
  static void Evolve(State& state, const notes::StoredNote& event) { state = event; }
};

App NotebookApp() {
  App app = NewApp();
  app.OwnedBy("tenant").Add<Notebook>().Command<Notebook, notes::EditNote>(Method::kPatch, "/notes/{id}");
  return app;
}

// The gRPC method needs this route.
App WithWriteRoute(App app) {
  app.Command<Notebook, notes::EditNote>(Method::kPut, "/notes/{id}/text")
      .From<notes::WriteNoteRequest>({.body = "note"});
  return app;
}

using OwnRequestsTest = OwnedTest;

TEST_F(OwnRequestsTest, ARestrictedCallerCannotClearTheOwner) {
  Start(WithWriteRoute(NotebookApp()).Command<Notebook, notes::EditNote>(Method::kPut, "/notes/{id}"));
  const auto patch = [&](const std::string& tenant, const std::string& body) {
    return Send("PATCH", "/notes/1", As(tenant, "", {{"if-match", "*"}}), body).status;
  };
  ASSERT_EQ(Send("PUT", "/notes/1", As("acme"), R"({"tenant":"acme","update_mask":"tenant"})").status, 202);
  EXPECT_EQ(patch("acme", R"({"tenant":null})"), 403);
  EXPECT_EQ(patch("acme", R"({"update_mask":"*"})"), 403);
  EXPECT_EQ(patch("globex", R"({"tenant":"globex"})"), 403);
  EXPECT_EQ(patch("acme", R"({"text":"still mine"})"), 202);
}

TEST_F(OwnRequestsTest, ANestedTimeMustBeValidOverGrpc) {
  Start(WithWriteRoute(NotebookApp()));
  const auto write = [&](const std::string& time) {
    google::protobuf::Empty response;
    const auto request = NoteMessage<notes::WriteNoteRequest>("id: '1' note {due_at {" + time + "}}");
    return ReasonOf(Call("/requests_test.v1.Notes/Write", request, response, As("*")));
  };
  EXPECT_EQ(write("seconds: 9223372036854775807"), "MALFORMED_REQUEST");
  EXPECT_EQ(write("nanos: -1"), "MALFORMED_REQUEST");
  EXPECT_EQ(write("seconds: 1"), "");
}

notes::StoredNote ToOtherType(const notes::WriteNoteRequest& /*request*/) { return {}; }

TEST_F(OwnRequestsTest, TheStartRefusesARequestThatCannotWork) {
  using ::testing::HasSubstr;
  EXPECT_THAT(Refusal(NotebookApp().From(ToOtherType)), HasSubstr("must return a requests_test.v1.EditNote"));
  EXPECT_THAT(Refusal(NotebookApp().From<notes::WriteNoteRequest>({.body = "id"})), HasSubstr("singular message"));
  EXPECT_THAT(Refusal(NotebookApp().From<notes::Note>()), HasSubstr("no string field id"));
  EXPECT_THAT(Refusal(NotebookApp().From<notes::RuledRequest>()), HasSubstr("only the rules of commands are enforced"));
}

}  // namespace
}  // namespace daybook::app::owned
