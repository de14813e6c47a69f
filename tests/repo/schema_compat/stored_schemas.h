#ifndef DAYBOOK_TESTS_REPO_SCHEMA_COMPAT_STORED_SCHEMAS_H_
#define DAYBOOK_TESTS_REPO_SCHEMA_COMPAT_STORED_SCHEMAS_H_

#include <algorithm>

#include "archive/v1/replay.pb.h"
#include "archive/v1/subject.pb.h"
#include "beneficiary/commands/v1/commands.pb.h"
#include "beneficiary/conflicts/v1/conflicts.pb.h"
#include "beneficiary/events/v1/events.pb.h"
#include "beneficiary/rows/v1/rows.pb.h"
#include "beneficiary/screening/v1/screening.pb.h"
#include "beneficiary/state/v1/state.pb.h"
#include "beneficiary/types/v1/types.pb.h"
#include "beneficiary/write_back/v1/write_back.pb.h"
#include "daybook/codec/schema_compatibility.h"
#include "daybook/v1/envelope.pb.h"
#include "daybook/v1/outcome.pb.h"
#include "daybook/v1/process.pb.h"
#include "daybook/v1/saga.pb.h"
#include "daybook/v1/ticks.pb.h"
#include "google/protobuf/descriptor.pb.h"
#include "tables/v1/plan.pb.h"
#include "tables/v1/rows.pb.h"

namespace daybook {

// Every message that reaches the disk, as it is today.
inline google::protobuf::FileDescriptorSet StoredSchemas() {
  google::protobuf::FileDescriptorSet schemas = codec::DescribeSchemas({
      v1::Envelope::descriptor()->file(),
      v1::Outcome::descriptor()->file(),
      v1::ProcessState::descriptor()->file(),
      v1::SagaState::descriptor()->file(),
      v1::TimePassed::descriptor()->file(),
      beneficiary::types::v1::Details::descriptor()->file(),
      beneficiary::events::v1::BeneficiaryRegistered::descriptor()->file(),
      beneficiary::state::v1::BeneficiaryState::descriptor()->file(),
      beneficiary::commands::v1::RegisterBeneficiary::descriptor()->file(),
      beneficiary::screening::v1::State::descriptor()->file(),
      beneficiary::write_back::v1::State::descriptor()->file(),
      beneficiary::rows::v1::Detail::descriptor()->file(),
      beneficiary::conflicts::v1::Conflict::descriptor()->file(),
      archive::v1::Kept::descriptor()->file(),
      archive::v1::ReplayState::descriptor()->file(),
      tables::v1::Plan::descriptor()->file(),
      tables::v1::RowChanged::descriptor()->file(),
  });
  // options.proto imports this file, which is not stored and changes with protobuf's version.
  auto& files = *schemas.mutable_file();
  const auto is_protobufs = [](const auto& file) { return file.name() == "google/protobuf/descriptor.proto"; };
  files.erase(std::remove_if(files.begin(), files.end(), is_protobufs), files.end());
  return schemas;
}

}  // namespace daybook

#endif  // DAYBOOK_TESTS_REPO_SCHEMA_COMPAT_STORED_SCHEMAS_H_
