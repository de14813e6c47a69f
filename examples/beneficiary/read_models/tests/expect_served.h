#ifndef BENEFICIARY_READ_MODELS_TESTS_EXPECT_SERVED_H_
#define BENEFICIARY_READ_MODELS_TESTS_EXPECT_SERVED_H_

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "beneficiary/read_models/tests/fixture_set.h"
#include "beneficiary/read_models/tests/served_app.h"
#include "daybook/testing/internal/data_fault.h"

namespace beneficiary {

inline std::string NotAsRecorded() { return daybook::testing::DataFault("what is served is not what BOS serves"); }

// Expects /v1 to serve the recording byte for byte: each beneficiary by its id, and each client's list in id order.
inline void ExpectV1AsRecorded(ServedApp& app, const FixtureSet& set, int page_size) {
  std::map<std::string, std::vector<std::string>> by_client;
  for (const FixtureSet::CompatPage& page : set.compat) by_client[page.client_id];
  for (const FixtureSet::Definitive& b : set.definitive) {
    const ServedApp::Reply reply = app.Get("/v1/beneficiaries/" + b.id);
    ASSERT_EQ(reply.status, 200) << reply.body;
    ASSERT_EQ(WithoutVersion(reply.body), b.json) << NotAsRecorded();
    if (!b.registered.removed()) by_client[b.registered.client_id()].push_back(reply.body);
  }
  for (const auto& [client_id, items] : by_client) {
    const std::string list = "/v1/clients/" + client_id + "/beneficiaries?limit=" + std::to_string(page_size);
    ASSERT_EQ(app.AllPages(list).items_json, absl::StrJoin(items, ",")) << client_id << NotAsRecorded();
  }
}

}  // namespace beneficiary

#endif  // BENEFICIARY_READ_MODELS_TESTS_EXPECT_SERVED_H_
