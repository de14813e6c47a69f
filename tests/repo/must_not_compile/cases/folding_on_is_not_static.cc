// expect: a folding projection needs kName and, for each aggregate: static void On(const Folded<State>&, ViewWriter&)
#include <google/protobuf/empty.pb.h>

#include "daybook/projection/internal/typed_body.h"

using google::protobuf::Empty;

struct Counter {
  static constexpr std::string_view kCategory = "counter";
  using State = Empty;
  using Event = std::variant<Empty>;
  static void Evolve(State&, const Empty&);
};

struct Counters {
  static constexpr std::string_view kName = "counters.v1";
#ifdef FIXED
  static void On(const daybook::projection::Folded<Empty>&, daybook::ViewWriter&);
#else
  void On(const daybook::projection::Folded<Empty>&, daybook::ViewWriter&);
#endif
};

auto Make(const daybook::codec::EventCodec<Counter::Event>& codec) {
  return daybook::projection::internal::MakeBody<Counters, Counter>(codec);
}
