#ifndef DAYBOOK_CONSOLIDATION_REFERENCES_SAMPLE_H_
#define DAYBOOK_CONSOLIDATION_REFERENCES_SAMPLE_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "consolidation/postgres.h"
#include "tables/v1/plan.pb.h"

namespace tables {

// What was seen at one path of a column.
struct Scalars {
  std::set<std::int64_t> integers;
  int singles = 0;  // such as 7
  int lists = 0;    // such as 1/7
  // The hashes of other values. A placeholder such as "None" counts once, however often it occurs.
  std::set<std::size_t> other_hashes;
  int others = 0;
  bool has_null = false;

  bool empty() const { return singles + lists + others == 0; }
  bool are_integers() const { return singles + lists > others; }
};

struct ColumnSample {
  std::set<std::string> short_values;
  std::map<std::string, Scalars> paths = {{"", {}}};
  bool has_arrays = false;
  bool has_unread_paths = false;
};

// A sample has each table's first rows, its last rows, and random pages. Reading all rows needs a transaction.
enum class Extent : std::uint8_t { kSample, kAllRows };

// Summarizes a source's values in bounded memory. Without a connection, and for a table that the user may not read,
// every sample is empty.
class Sampler {
 public:
  Sampler(postgres::Connection* source, const v1::Plan& plan, Extent extent);

  ColumnSample Read(const v1::Table& table, const v1::Column& column);
  // Returns the names of the types in `type_column`, for the rows that have a value in `column`.
  std::set<std::string> Types(const v1::Table& table, const std::string& type_column, const std::string& column);
  // Returns the types of the rows that have integers at each path of `column`.
  std::map<std::string, std::set<std::string>> TypesByPath(const v1::Table& table, const std::string& type_column,
                                                           const v1::Column& column);
  // Returns the most frequent short values of `labels` among the rows whose `column` is an integer.
  std::set<std::string> LabelsOfIntegers(const v1::Table& table, const std::string& labels, const std::string& column);
  // Returns whether a column holds documents in a format that paths cannot reach into, such as Python's pickle,
  // or binary values other than common media.
  bool IsEncoded(const v1::Table& table, const v1::Column& column);
  bool HasSequence(const v1::Table& table, const std::string& column);
  // Returns whether exactly one of several rows has this value in `column`.
  bool HasOneRowWith(const v1::Table& table, const std::string& column, int value);
  std::size_t CountKeys(const v1::Table& table, const std::set<std::int64_t>& keys);
  // Estimates which share of the numbers from 1 to `highest` are keys. The estimate is never 0.
  double KeyDensity(const v1::Table& table, std::int64_t highest);
  // Returns the tables that have most of these keys.
  std::vector<const v1::Table*> TablesWith(const std::set<std::int64_t>& keys);

  // The first error. Later samples are empty.
  const absl::Status& status() const { return status_; }

 private:
  // Returns a subquery for the rows of the extent, whose parameter is the table's name.
  std::string Rows(const v1::Table& table, const std::string& columns) const;
  // Visits the values of an expression over the row `sampled` in all rows. It skips most repetitions.
  void ScanValues(const v1::Table& table, const std::string& expression,
                  absl::FunctionRef<void(const std::string&)> visit);
  // Returns false for a number in prose that follows no table's name.
  bool CanHoldKeys(const std::string& path) const;
  // Returns false if the value cannot be read.
  bool AddValue(const v1::Column& column, const std::string& value, ColumnSample& sample) const;
  // Returns an SQL expression for the name of the type of the row `sampled`, or "" if that cannot be read.
  std::string TypeNameSql(const v1::Table& table, const std::string& type_column) const;
  std::set<std::string> Query(const std::string& sql, const std::vector<postgres::Value>& parameters = {});

  postgres::Connection* source_;
  const v1::Plan& plan_;
  Extent extent_;
  std::set<std::string> roots_of_names_;
  absl::Status status_;
  std::set<std::string> readable_;
};

}  // namespace tables

#endif  // DAYBOOK_CONSOLIDATION_REFERENCES_SAMPLE_H_
