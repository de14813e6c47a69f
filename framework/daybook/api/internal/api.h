#ifndef DAYBOOK_API_INTERNAL_API_H_
#define DAYBOOK_API_INTERNAL_API_H_

#include <google/protobuf/descriptor.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/api/internal/lists/list_fields.h"
#include "daybook/api/internal/lists/parsed_rows.h"
#include "daybook/api/internal/reads.h"
#include "daybook/api/internal/shown_part.h"
#include "daybook/api/internal/totals/totals_fields.h"
#include "daybook/app/engine.h"
#include "daybook/app/internal/access/admission.h"
#include "daybook/app/internal/access/query_condition.h"
#include "daybook/app/internal/operation.h"
#include "daybook/app/internal/path_template.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/app/long_reads.h"
#include "daybook/app/pipeline.h"

namespace daybook::app::internal {

// The value of a path's variable in a request.
using VariableValue = std::function<std::string(std::string_view variable)>;

struct CommandRoute {
  const CommandPart* part;
  PathTemplate path;
  PathTemplate scope;                       // of its idempotency keys: its own path or, with App::From, the aggregate's
  const struct ViewRoute* shows = nullptr;  // what a successful write answers with; null = its operation
  std::vector<std::string> key_parts = {};  // its variables that views or lists join with others to a key
  std::vector<const google::protobuf::FieldDescriptor*> path_fields = {};  // the fields that its variables name
  absl::Status not_found = {};                                             // as Write::not_found

  // The first of them whose value has a slash; "" = none.
  std::string AmbiguousVariable(const VariableValue& value) const;
  WriteRules HeaderRules() const;

  bool HasNoContent() const;
};
struct ViewRoute {
  const ViewPart* part;
  PathTemplate path;
  Requirements required;
  ListFields fields;
  std::optional<TotalsFields> totals;  // set if the route's kind is kTotals
  std::vector<std::string> key_variables;
  ShownPart shown;
  absl::Status row_not_found;
  absl::Status element_not_found;

  RowKey KeyOf(const VariableValue& value) const;
};
struct HistoryRoute {
  const HistoryPart* part;
  PathTemplate path;
  Requirements required;
  EventDecoder decode;  // empty for a StateAt
};
struct QueryRoute {
  const QueryPart* part;
  PathTemplate path;
  std::shared_ptr<const QueryRules> rules;
  std::vector<QueryPart::Source> sources;  // all of its read models
  const ViewRoute* view_above = nullptr;   // set by App::BelowView
};

class LiveReads;

// The threads on which reads run or wait. Each is null if the service has no route that needs it.
struct ReadThreads {
  LongReads* long_reads = nullptr;
  LiveReads* live_reads = nullptr;
};

// The routes of a service and what their handlers work with, the same for REST and gRPC.
//
// Thread safety: const after Make, from any thread. The engine, the parts and the threads outlive its use.
struct Api {
  // kInvalidArgument: a route that cannot work, with what to change.
  static absl::StatusOr<std::shared_ptr<const Api>> Make(std::string service, const ServiceParts& parts, Engine& engine,
                                                         std::shared_ptr<Admission> admission,
                                                         absl::Status write_refusal, ReadThreads threads);

  // Links of what a write changed.
  OperationLinks LinksOf(const WriteResult& result) const;
  std::string BatchPath() const { return operations_path + ":batch"; }
  std::string OperationPath() const { return operations_path + "/{operation_id}"; }

  std::string service;
  Pipeline pipeline;
  Engine& engine;
  std::shared_ptr<Admission> admission;
  absl::Status write_refusal;  // OK, or the response to every write and operation lookup
  LongReads* long_reads;       // null if there are no histories or queries
  LiveReads* live_reads;       // null if there are no views
  std::string operations_path;
  std::string error_domain;  // of gRPC errors
  std::unique_ptr<ParsedRowCache> parsed_rows = std::make_unique<ParsedRowCache>();
  std::vector<std::unique_ptr<ViewRoute>> views = {};
  std::vector<CommandRoute> commands = {};
  std::vector<HistoryRoute> histories = {};
  std::vector<QueryRoute> queries = {};  // without those whose read model the settings disable
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_API_H_
