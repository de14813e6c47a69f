#ifndef DAYBOOK_API_INTERNAL_QUERY_ROWS_H_
#define DAYBOOK_API_INTERNAL_QUERY_ROWS_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daybook/api/internal/api.h"
#include "daybook/app/query.h"
#include "daybook/engine/internal/model_gates.h"
#include "daybook/projection/read_model.h"

// The rows that the handler of a declared query reads.
namespace daybook::app::internal {

// Thread safety: one thread. The route, the request, the condition and the gates outlive it.
class CallerRows final : public QueryRows {
 public:
  // One of the query's read models.
  struct Source {
    const QueryPart::Source* declared;
    // The result of CheckModel. If it is an error, the model must have states, and only Get can succeed.
    absl::Status whole;
    std::vector<absl::Status> partitions;  // if `whole` is an error; checked before the snapshot is taken
    projection::ReadModel snapshot;
  };

  CallerRows(std::vector<Source> sources, const QueryRoute& route, const Message& request, QueryCondition& condition,
             ModelGates& gates)
      : sources_(std::move(sources)), route_(route), request_(request), condition_(condition), gates_(gates) {}

  const Caller& caller() const override { return condition_.caller(); }
  // Returns the first error of a read. It fails the request even if the handler has ignored it.
  const absl::Status& status() const { return status_; }

 private:
  using Visit = absl::FunctionRef<bool(std::string_view key)>;

  absl::StatusOr<bool> GetInto(std::string_view key, Message& row) const override;
  absl::Status ScanInto(std::string_view begin, std::string_view end, Message& row, Visit visit) const override;

  // Checks a read, and returns the read model with rows of this type.
  absl::StatusOr<const Source*> SourceOf(std::string_view key, const Message& row) const;
  absl::StatusOr<bool> ReadOne(std::string_view key, Message& row) const;
  absl::Status ReadRange(std::string_view begin, std::string_view end, Message& row, Visit visit) const;
  absl::Status Count(std::string_view bytes) const;
  // Parses a row, and returns whether it has this type and the caller may read it.
  absl::StatusOr<bool> Load(const Source& source, std::string_view bytes, Message& row) const;

  const std::vector<Source> sources_;
  const QueryRoute& route_;
  const Message& request_;
  QueryCondition& condition_;
  ModelGates& gates_;
  mutable std::size_t rows_read_ = 0;
  mutable std::size_t bytes_read_ = 0;
  mutable absl::Status status_;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_QUERY_ROWS_H_
