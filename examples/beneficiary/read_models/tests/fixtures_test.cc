// /v1 against what was recorded at BOS (tests/fixtures), byte for byte.
#include <gtest/gtest.h>

#include "beneficiary/read_models/tests/expect_served.h"

namespace beneficiary {
namespace {

class DirectoryFixtureTest : public ::testing::TestWithParam<const char*> {};

TEST_P(DirectoryFixtureTest, EveryBeneficiaryIsServedAndListedAsTheDefinitiveFileHasIt) {
  const FixtureSet set = LoadFixtureSet(GetParam());
  ServedLog log;
  for (const FixtureSet::Definitive& b : set.definitive) log.Append(b.id, {b.registered});
  ServedApp& app = log.Shown();
  ExpectV1AsRecorded(app, set, 3);
  for (const FixtureSet::Definitive& b : set.definitive) {
    const ServedApp::Reply reply = app.Get("/v1/beneficiaries/" + b.id, b.registered.client_id());
    ASSERT_EQ(reply.status, 200) << "its own client may read " << b.id;
    EXPECT_EQ(boost::json::parse(reply.body).at("version"), 1);
  }
}

INSTANTIATE_TEST_SUITE_P(Sets, DirectoryFixtureTest, ::testing::ValuesIn(kFixtureSets), [](const auto& set) {
  std::string name = set.param;
  for (char& c : name) c = c == '-' ? '_' : c;
  return name;
});

}  // namespace
}  // namespace beneficiary
