#ifndef DAYBOOK_APP_TESTS_PARCEL_H_
#define DAYBOOK_APP_TESTS_PARCEL_H_

#include <atomic>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/core/aggregate.h"
#include "daybook/core/projection.h"
#include "daybook_test/v1/parcel.pb.h"

namespace daybook::app {

namespace pb = daybook_test::v1;

struct ParcelAggregate {
  static constexpr std::string_view kCategory = "parcel";
  using State = pb::ParcelState;
  using Command = std::variant<pb::Send, pb::Weigh, pb::Discard>;
  using Event = std::variant<pb::Sent, pb::Weighed, pb::Discarded>;
  using Decision = daybook::Decision<Event>;

  static Decision Decide(const State& state, const pb::Send& command, const Context&) {
    if (state.is_there()) return Unchanged{};
    if (command.to().empty())
      return Reject{Code::kInvalidArgument, "NO_ADDRESS", "", {{"/to", "REQUIRED", "is empty"}}};
    pb::Sent sent;
    *sent.mutable_parcel() = command;
    return Emit(sent);
  }
  static Decision Decide(const State& state, const pb::Weigh& command, const Context&) {
    if (!state.is_there()) return Reject{Code::kNotFound, "NOT_SENT", "", {}};
    pb::Weighed weighed;
    weighed.set_grams(command.grams());
    return Emit(weighed);
  }
  static Decision Decide(const State& state, const pb::Discard&, const Context&) {
    if (!state.is_there()) return Unchanged{};
    return Emit(pb::Discarded());
  }
  static std::vector<std::string> TagsOf(const pb::Sent& event) { return {"to:" + event.parcel().to()}; }

  static void Evolve(State& state, const pb::Sent& event) {
    state.set_client_id(event.parcel().client_id());
    state.set_is_there(true);
  }
  static void Evolve(State&, const pb::Weighed&) {}
  static void Evolve(State& state, const pb::Discarded&) { state.set_is_there(false); }
};

// Whether the read models fail at parcels of 13 grams, as a release with a mistake does.
inline std::atomic<bool> fails_at_13 = false;

// Each parcel in two places: by its id, and below its client.
template <bool kByClient>
struct Parcels {
  static constexpr std::string_view kName = kByClient ? "parcels_by_client.v1" : "parcels.v1";
  using RowMessage = pb::Parcel;

  static std::string KeyOf(std::string_view id, std::string_view client_id) {
    return kByClient ? Key(client_id, id).text() : std::string(id);
  }
  static void On(const Recorded<pb::Sent>& recorded, ViewWriter& out) {
    const pb::Send& sent = recorded.event.parcel();
    pb::Parcel row;
    row.set_id(std::string(recorded.stream.key()));
    row.set_client_id(sent.client_id());
    row.set_to(sent.to());
    row.set_size(sent.size());
    *row.mutable_tags() = sent.tags();
    if (sent.has_due()) *row.mutable_due() = sent.due();
    row.set_version(recorded.revision.value());
    if (kByClient) out.Put(Key("client", row.id()), row.client_id());
    out.Put(KeyOf(row.id(), row.client_id()), row.SerializeAsString());
  }
  static void On(const Recorded<pb::Weighed>& recorded, ViewWriter& out) {
    const std::string key = Find(recorded.stream.key(), out);
    pb::Parcel row;
    row.ParseFromString(out.Get(key).value_or(""));
    if (fails_at_13 && recorded.event.grams() == 13) out.Fail("13 grams");
    row.set_grams(recorded.event.grams());
    row.set_version(recorded.revision.value());
    out.Put(key, row.SerializeAsString());
  }
  static void On(const Recorded<pb::Discarded>& recorded, ViewWriter& out) {
    out.Delete(Find(recorded.stream.key(), out));
  }

 private:
  static std::string Find(std::string_view id, ViewWriter& out) {
    if (!kByClient) return std::string(id);
    return KeyOf(id, out.Get(Key("client", id)).value_or(""));
  }
};

inline App MakeParcelApp() {
  using http::Method;
  App app({.name = "parcels", .about = "Parcels.", .version = "0.1.0"});
  app.Add<ParcelAggregate>();
  app.Project<Parcels<false>, ParcelAggregate>();
  app.Project<Parcels<true>, ParcelAggregate>();
  app.Command<ParcelAggregate, pb::Send>(Method::kPost, "/clients/{client_id}/parcels");
  app.Command<ParcelAggregate, pb::Weigh>(Method::kPatch, "/parcels/{id}");
  app.Command<ParcelAggregate, pb::Discard>(Method::kDelete, "/parcels/{id}");
  app.View<Parcels<false>, pb::Parcel>("/parcels/{id}");
  app.List<Parcels<true>, pb::Parcel>("/clients/{client_id}/parcels");
  return app;
}

}  // namespace daybook::app

#endif  // DAYBOOK_APP_TESTS_PARCEL_H_
