#ifndef DAYBOOK_PROJECTION_STATES_H_
#define DAYBOOK_PROJECTION_STATES_H_

#include <cstdint>
#include <string>

#include "daybook/codec/message_codec.h"
#include "daybook/core/projection.h"
#include "daybook/projection/folding.h"

namespace daybook::projection {

// A read model that exposes the current states of an aggregate. Each row is an A::State, under the aggregate's key.
//
//   struct Accounts : daybook::projection::States<Account> {
//     static constexpr std::string_view kName = "accounts.v1";
//   };
//   app.Project<Accounts, Account>().View<Accounts, v1::AccountState>("/accounts/{id}");
//
// If the state has the fields `string id` and `uint64 version`, the rows have the key and the revision in them. The
// aggregate itself does not set these fields. With `version`, the row is the only stored copy of the state, so the
// model needs a new name or a rebuild if it later gets an On or a Trim of its own.
template <class A>
struct States {
  using RowMessage = typename A::State;

  static void On(const Folded<typename A::State>& folded, ViewWriter& out) {
    typename A::State name;
    if constexpr (requires { name.set_id(std::string()); }) name.set_id(std::string(folded.stream.key()));
    if constexpr (requires { name.set_version(std::uint64_t{}); }) name.set_version(folded.revision.value());
    // Protobuf parses concatenated messages as one merged message.
    std::string row = codec::SerializeDeterministically(folded.state);
    codec::AppendDeterministically(name, row);
    out.Put(folded.stream.key(), row);
  }
};

}  // namespace daybook::projection

#endif  // DAYBOOK_PROJECTION_STATES_H_
