#ifndef DAYBOOK_TESTING_PROJECTION_SPEC_H_
#define DAYBOOK_TESTING_PROJECTION_SPEC_H_

#include <google/protobuf/message.h>
#include <gtest/gtest.h>

#include <any>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daybook/codec/internal/row_writer.h"
#include "daybook/core/aggregate.h"
#include "daybook/core/projection.h"
#include "daybook/projection/folding.h"
#include "daybook/testing/internal/fake_ids.h"

namespace daybook::testing {

namespace internal {

// A read model in memory, which refuses the same keys as a stored one.
class SpecRows final : public ViewWriter {
 public:
  using Rows = std::map<std::string, std::string, std::less<>>;

  std::optional<std::string> Get(std::string_view key) override;
  void Put(std::string_view key, std::string_view value) override;
  void Delete(std::string_view key) override;
  void Fail(std::string_view why) override;
  std::vector<std::pair<std::string, std::string>> ScanPrefix(std::string_view prefix, std::size_t limit) override;

  // Calls `project`, and treats an exception as a call of Fail.
  void Guard(const std::function<void()>& project);

  const Rows& rows() const { return rows_; }
  const std::optional<std::string>& failure() const { return failure_; }
  std::vector<std::string> Keys() const;
  // Describe how a row differs from the expected one; "" if it does not.
  std::string Difference(std::string_view key, std::string_view expected) const;
  std::string Difference(std::string_view key, const google::protobuf::Message& expected) const;

 private:
  bool Admits(std::string_view key);

  Rows rows_;
  std::optional<std::string> failure_;
};

}  // namespace internal

// Given-when-then for a projection P of the aggregates, whether it takes events or folded states.
//
//   using DirectorySpec = daybook::testing::ProjectionSpec<Directory, Payee>;
//   DirectorySpec().Given("7", Registered("Alice")).When("7", Suspended("fraud")).Then("7", SuspendedEntry("Alice"));
//
// Each Given and When is one command of the aggregate with that key. It is applied twice, to copies of the rows, and
// the results must be equal.
//
// Thread safety: one thread. A failure is a gtest failure at the line of `DirectorySpec()`.
template <class P, class... Aggregates>
class ProjectionSpec {
 public:
  explicit ProjectionSpec(const char* file = __builtin_FILE(), int line = __builtin_LINE())
      : file_(file), line_(line) {}
  ~ProjectionSpec() { ReportUnexpectedFailure(); }

  // Set the time and the actor of the following events. The defaults are 0 and unknown.
  ProjectionSpec& At(std::int64_t now_ms) { return At(Timestamp::FromMillis(now_ms)); }
  ProjectionSpec& At(Timestamp now) {
    metadata_.recorded_at = now;
    return *this;
  }
  ProjectionSpec& As(std::string_view actor) {
    metadata_.actor = actor;
    return *this;
  }

  // Applies what has already happened. The projection must not fail.
  template <class... Es>
  ProjectionSpec& Given(std::string_view key, const Es&... events) {
    When(key, events...).ReportUnexpectedFailure();
    return *this;
  }

  // Applies the events under test. If the projection fails, no row changes, and ThenFails must follow.
  template <class... Es>
  ProjectionSpec& When(std::string_view key, const Es&... events) {
    static_assert(sizeof...(Es) > 0 && (kEmits<Aggregates, Es...> + ...) == 1,
                  "exactly one of the projection's aggregates must have all of these events");
    ReportUnexpectedFailure();
    const auto applied = [&] {
      Model model = model_;
      model.out.Guard([&] { (Apply<Aggregates>(model, key, events...), ...); });
      return model;
    };
    Model after = applied();
    if (after.out.rows() != applied().out.rows()) Report("the projection is not deterministic: applying twice differs");
    before_ = model_.out.rows();
    failure_ = after.out.failure();
    if (!failure_) model_ = std::move(after);
    return *this;
  }

  // The row with this key is this message, or has these bytes.
  ProjectionSpec& Then(std::string_view key, const google::protobuf::Message& row) {
    return Report(model_.out.Difference(key, row));
  }
  ProjectionSpec& Then(std::string_view key, std::string_view row) { return Report(model_.out.Difference(key, row)); }

  // The read model has exactly these keys, in this order.
  ProjectionSpec& ThenKeys(const std::vector<std::string>& keys) {
    if (model_.out.Keys() == keys) return *this;
    return Report("the keys are " + ::testing::PrintToString(model_.out.Keys()) + ", not " +
                  ::testing::PrintToString(keys));
  }

  // The last When has changed no row.
  ProjectionSpec& ThenNothing() { return Report(before_ == model_.out.rows() ? "" : "the rows have changed"); }

  // The last When has thrown or called Fail, with a message that contains `why`. A service would park the events.
  ProjectionSpec& ThenFails(std::string_view why) {
    const std::optional<std::string> failure = std::exchange(failure_, std::nullopt);
    if (!failure) return Report("the projection did not fail");
    return Report(failure->find(why) != std::string::npos ? ""
                                                          : "the projection failed for another reason: " + *failure);
  }

  // Returns all rows by key, for other assertions.
  const std::map<std::string, std::string, std::less<>>& rows() const { return model_.out.rows(); }

 private:
  struct Stream {
    std::uint64_t events = 0;
    std::any state;
    std::string memo;
  };
  struct Model {
    internal::SpecRows out;
    std::map<std::pair<std::string, std::string>, Stream> streams;  // by category and key
    std::uint64_t events = 0;
  };

  template <class A, class... Es>
  static constexpr bool kEmits = (daybook::internal::IsAlternativeOf<Es, typename A::Event>::value && ...);
  static constexpr bool kFolds = projection::internal::TakesStates<P, Aggregates...>;

  template <class A, class... Es>
  void Apply(Model& model, std::string_view key, const Es&... events) const {
    if constexpr (kEmits<A, Es...>) {
      const StreamId id(A::kCategory, key);
      EventMetadata metadata = metadata_;
      metadata.command_id = NumberedCommandId(model.events + 1);
      metadata.event_count = sizeof...(Es);
      ((ApplyEvent<A>(model, id, events, metadata), ++metadata.event_index), ...);
    }
  }

  template <class A, class E>
  static void ApplyEvent(Model& model, const StreamId& id, const E& event, EventMetadata metadata) {
    Stream& stream = model.streams[{std::string(id.category()), std::string(id.key())}];
    const Revision revision(++stream.events);
    const Position position(++model.events);
    metadata.event_id = NumberedCommandId(model.events).uuid();
    if constexpr (kFolds) {
      using State = typename A::State;
      State& state =
          stream.state.has_value() ? std::any_cast<State&>(stream.state) : stream.state.template emplace<State>();
      A::Evolve(state, event);
      if (metadata.event_index + 1 < metadata.event_count) return;
      codec::internal::RowWriter rows(model.out, codec::internal::RowTypesOf<P>(), id, state);
      P::On(projection::Folded<State>{state, id, revision, position, PartitionId(), metadata, stream.memo}, rows.out());
      if constexpr (requires { P::Trim(state); }) P::Trim(state);
    } else {
      codec::internal::RowWriter rows(model.out, codec::internal::RowTypesOf<P>(), id, event);
      P::On(Recorded<E>{event, id, revision, position, PartitionId(), metadata}, rows.out());
    }
  }

  void ReportUnexpectedFailure() {
    if (const auto failure = std::exchange(failure_, std::nullopt)) Report("the projection failed: " + *failure);
  }
  ProjectionSpec& Report(const std::string& problem) {
    if (!problem.empty()) ADD_FAILURE_AT(file_, line_) << problem;
    return *this;
  }

  const char* file_;
  int line_;
  EventMetadata metadata_;
  Model model_;
  internal::SpecRows::Rows before_;
  std::optional<std::string> failure_;  // of the last When, until it is expected or reported
};

}  // namespace daybook::testing

#endif  // DAYBOOK_TESTING_PROJECTION_SPEC_H_
