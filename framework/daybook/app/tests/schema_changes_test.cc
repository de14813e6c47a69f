#include "daybook/app/internal/schemas/schema_changes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "daybook_test/v1/changes.pb.h"
#include "google/protobuf/text_format.h"

namespace daybook::app::internal {
namespace {

namespace c = daybook_test::changes;
using ::testing::HasSubstr;

// Returns the changes that misread an event which the first release wrote, and the last one reads.
template <class First, class... Later>
std::string Misreads(const std::string& event, bool SchemaChange::* ignored = &SchemaChange::is_rename) {
  const std::vector<const google::protobuf::Descriptor*> versions = {First::descriptor(), Later::descriptor()...};
  First message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(event, &message));
  std::string found;
  for (const SchemaChange& change : FindSchemaChanges({versions.begin(), versions.end() - 1}, *versions.back())) {
    if (ignored != nullptr && change.*ignored) continue;
    if (!change.misreads || !IsAffected(change, *versions.front(), message.SerializeAsString())) continue;
    found += change.name + " " + change.text + "\n";
  }
  return found;
}

constexpr char kBoth[] = "a: 'x' b: 'y'";

TEST(SchemaChangesTest, ARenamedFieldMayBeRepurposed) {
  EXPECT_THAT((Misreads<c::AB, c::XY>(kBoth, nullptr)), HasSubstr("AB.a is renamed to x"));
  EXPECT_THAT((Misreads<c::Kinds, c::NewKind>("k: P", nullptr)), HasSubstr("Kinds.P is renamed to S"));
  EXPECT_EQ((Misreads<c::AB, c::XY>("", nullptr)), "");
  EXPECT_EQ((Misreads<c::AB, c::XY, c::XY>(kBoth, nullptr)), "");
}

TEST(SchemaChangesTest, RemovedAndRestoredFieldsAreNotMisread) {
  EXPECT_EQ((Misreads<c::AB, c::A>(kBoth)), "");
  EXPECT_EQ((Misreads<c::AB, c::A, c::AB>(kBoth)), "");
}

TEST(SchemaChangesTest, MovedNumbersAreMisread) {
  EXPECT_THAT((Misreads<c::AB, c::BA>(kBoth)), HasSubstr("AB.a is renumbered from 1 to 2"));
  EXPECT_THAT((Misreads<c::AB, c::B>("a: 'x'")), HasSubstr("AB.a would be read as b"));
  EXPECT_THAT((Misreads<c::AB, c::XY, c::BA>(kBoth)), HasSubstr("XY.x would be read as b"));
}

TEST(SchemaChangesTest, ANameMayMoveBesideAReservedNumberOrInTwoReleases) {
  EXPECT_EQ((Misreads<c::AB, c::Replaced>(kBoth)), "");
  EXPECT_EQ((Misreads<c::Replaced, c::AB>("a: 'x'")), "");
  EXPECT_EQ((Misreads<c::A, c::X, c::XA>("a: 'x'")), "");
}

TEST(SchemaChangesTest, AReusedNumberIsMisreadOnlyWhereItWasSet) {
  EXPECT_THAT((Misreads<c::AB, c::A, c::AY>(kBoth)), HasSubstr("AB.b was removed, and its number 2 is reused for y"));
  EXPECT_EQ((Misreads<c::AB, c::A, c::AY>("a: 'x'")), "");
  EXPECT_THAT((Misreads<c::Int32, c::Int64B>("a: 1")), HasSubstr("retyped"));
}

TEST(SchemaChangesTest, ANewTypeIsMisreadUnlessItKeepsTheValue) {
  EXPECT_THAT((Misreads<c::Int32, c::A>("a: 1")), HasSubstr("Int32.a is retyped from int32 to string"));
  EXPECT_NE((Misreads<c::Int32, c::Sint32>("a: 1")), "");
  EXPECT_EQ((Misreads<c::Int32, c::Int64>("a: -1")), "");
  EXPECT_EQ((Misreads<c::Int64, c::Int32>("a: 7")), "");
  EXPECT_NE((Misreads<c::Int64, c::Int32>("a: 3000000000")), "");
  EXPECT_EQ((Misreads<c::X, c::Many>("x: 'x'")), "");
  EXPECT_EQ((Misreads<c::Many, c::A>("a: 'x'")), "");
  EXPECT_NE((Misreads<c::Many, c::A>("a: 'x' a: 'y'")), "");
}

TEST(SchemaChangesTest, FieldsThatJoinOneOneofAreMisread) {
  EXPECT_THAT((Misreads<c::AB, c::Joined>(kBoth)), HasSubstr("AB.a now shares a oneof with b"));
  EXPECT_EQ((Misreads<c::AB, c::Extended>(kBoth)), "");
  EXPECT_EQ((Misreads<c::Joined, c::Joined>("a: 'x'")), "");
}

TEST(SchemaChangesTest, NestedMessagesAreComparedWhateverTheirNames) {
  const std::string event = "all { key: 'k' value { next { a: 'x' } } }";
  EXPECT_EQ((Misreads<c::Tree, c::RenamedTree>(event)), "");
  EXPECT_THAT((Misreads<c::Tree, c::MovedTree>(event)), HasSubstr("Tree.Node.a is renumbered"));
}

TEST(SchemaChangesTest, EnumValuesAreComparedLikeFields) {
  EXPECT_THAT((Misreads<c::Kinds, c::SwappedKinds>("k: P")), HasSubstr("Kinds.P is renumbered"));
  EXPECT_EQ((Misreads<c::Kinds, c::SwappedKinds>("k: R")), "");
  EXPECT_EQ((Misreads<c::Kinds, c::NewKind>("k: P")), "");
  EXPECT_THAT((Misreads<c::Kinds, c::OtherDefault>("")), HasSubstr("Kinds.Z is renumbered"));
  EXPECT_THAT((Misreads<c::Kinds, c::NoKinds, c::NewKind>("k: P")), HasSubstr("reused for S"));
}

}  // namespace
}  // namespace daybook::app::internal
