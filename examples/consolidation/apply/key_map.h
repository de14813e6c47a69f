#ifndef DAYBOOK_CONSOLIDATION_APPLY_KEY_MAP_H_
#define DAYBOOK_CONSOLIDATION_APPLY_KEY_MAP_H_

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/node_hash_map.h"
#include "consolidation/apply/schema.h"

namespace tables::apply {

using Cells = std::map<std::string, Value>;  // by column name

// Convert to and from JSON arrays and objects. Malformed JSON gives an empty result.
std::string Json(const Values& values);
std::string Json(const Cells& cells);
Values ParseValues(std::string_view json);
Cells ParseCells(std::string_view json);

// A name identifies a source's row by one of its keys: ["eu","public.client","42"].
std::string NameOf(const std::string& source, const Table& table, const Columns& key, const Values& values);
// An address identifies a destination's row: [null,"public.client","7"].
std::string AddressOf(const Table& table, const Values& key);
// Returns the key within a name or an address.
Values KeyIn(std::string_view name);
// Returns a name or an address as people type it: eu public.client 42.
std::string Describe(std::string_view name);

struct Change;

// What a name stands for in the destination.
struct Mapping {
  enum State : char { kUnknown = '-', kReserved = 'r', kWritten = 'w', kSameAs = 's' };
  State state = kUnknown;
  Values target = {};
  Value owner = {};  // for an alternate key, the name of its row; with kSameAs, the address
  Cells overrides = {};
  std::map<std::string, std::string> source_hashes = {};  // by overridden column; see overrides.h

  bool is_stored = false;
  bool is_dirty = false;
  Change* change = nullptr;  // the batch's version of this row

  bool exists() const { return state == kWritten || state == kSameAs; }
  void Set(State next, Values values);
};

// The part of the stored key map that one transaction uses.
class KeyMap {
 public:
  using Entry = std::pair<const std::string, Mapping>;

  // The entry has a stable address, and is filled by the next Load.
  Entry& Request(std::string name);
  absl::Status Load(Connection& database);
  // Makes Save remove the row's alternate keys, except those that are set in this transaction.
  void DropAlternateKeys(const std::string& name) { owners_.Add(name); }
  absl::Status Save(Connection& database);

 private:
  absl::node_hash_map<std::string, Mapping> entries_;
  postgres::Array requested_;
  postgres::Array owners_;
};

}  // namespace tables::apply

#endif  // DAYBOOK_CONSOLIDATION_APPLY_KEY_MAP_H_
