#ifndef DAYBOOK_APP_TESTS_RECIPES_H_
#define DAYBOOK_APP_TESTS_RECIPES_H_

#include <google/protobuf/text_format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "daybook/base/internal/check.h"
#include "daybook/core/aggregate.h"
#include "daybook/core/outbox.h"
#include "recipes_test/v1/recipes.pb.h"

// The recipes of the guides to modelling, atomic commands and the outbox.
namespace recipes_test {

using daybook::Acting;
using daybook::Code;
using daybook::Context;
using daybook::Emit;
using daybook::Outgoing;
using daybook::Recorded;
using daybook::Reject;
using daybook::Timestamp;
using daybook::Unchanged;

inline constexpr std::int64_t kDayUs = 86'400'000'000;

// Parses a message in protobuf's text form.
template <class Message>
Message Text(const std::string& text) {
  Message message;
  DAYBOOK_CHECK(google::protobuf::TextFormat::ParseFromString(text, &message), text);
  return message;
}

struct Course {
  static constexpr std::string_view kCategory = "course";
  using State = v1::CourseState;
  using Command = std::variant<v1::Offer, v1::TakeSeat, v1::CancelCourse>;
  using Event = std::variant<v1::Offered, v1::SeatTaken, v1::CourseCancelled>;
  using Decision = daybook::Decision<Event>;

  // [placement]
  // "north.algebra" and "north.ada" are in the partition of the campus "north".
  static std::string PlacementOf(std::string_view key) { return std::string(key.substr(0, key.find('.'))); }
  // [placement]

  static void Evolve(State& course, const v1::Offered& event) {
    course.set_free_seats(event.seats());
    course.set_client_id(event.client_id());
  }
  static void Evolve(State& course, const v1::SeatTaken& event) {
    course.set_free_seats(course.free_seats() - 1);
    course.add_students(event.student());
  }
  static void Evolve(State& course, const v1::CourseCancelled& /*event*/) { course.set_free_seats(0); }

  static Decision Decide(const State& /*course*/, const v1::Offer& command, const Context& /*context*/) {
    v1::Offered offered;
    offered.set_seats(command.seats());
    offered.set_client_id(command.client_id());
    return Emit(offered);
  }
  // [course]
  static Decision Decide(const State& course, const v1::TakeSeat& command, const Context& context) {
    if (context.revision == daybook::Revision()) return Reject{Code::kNotFound, "NO_SUCH_COURSE"};
    if (course.free_seats() == 0) return Reject{Code::kFailedPrecondition, "COURSE_FULL"};
    v1::SeatTaken taken;
    taken.set_student(command.student());
    return Emit(taken);
  }
  // [course]
  static Decision Decide(const State& /*course*/, const v1::CancelCourse& /*command*/, const Context& /*context*/) {
    return Emit(v1::CourseCancelled());
  }
};

struct Student {
  static constexpr std::string_view kCategory = "student";
  using State = v1::StudentState;
  using Command = std::variant<v1::Enrol, v1::Withdraw>;
  using Event = std::variant<v1::Enrolled, v1::Withdrawn>;
  using Decision = daybook::Decision<Event>;

  static std::string PlacementOf(std::string_view key) { return Course::PlacementOf(key); }

  static void Evolve(State& student, const v1::Enrolled& event) {
    student.add_courses(event.course());
    student.set_client_id(event.client_id());
  }
  static void Evolve(State& student, const v1::Withdrawn& event) {
    auto& courses = *student.mutable_courses();
    courses.erase(std::remove(courses.begin(), courses.end(), event.course()), courses.end());
  }

  // [student]
  static Decision Decide(const State& student, const v1::Enrol& command, const Context& context) {
    if (std::count(student.courses().begin(), student.courses().end(), command.course()) > 0) return Unchanged{};
    if (student.courses_size() == 10) return Reject{Code::kFailedPrecondition, "TOO_MANY_COURSES"};
    v1::TakeSeat take;
    take.set_student(std::string(context.stream.key()));
    if (const std::optional<Reject> refusal = context.Try<Course>(command.course(), take)) return *refusal;
    v1::Enrolled enrolled;
    enrolled.set_course(command.course());
    enrolled.set_client_id(command.client_id());
    return Emit(enrolled);
  }
  // [student]
  static Decision Decide(const State& /*student*/, const v1::Withdraw& command, const Context& /*context*/) {
    v1::Withdrawn withdrawn;
    withdrawn.set_course(command.course());
    return Emit(withdrawn);
  }
};

// [fan-out]
struct Withdrawals {
  static constexpr std::string_view kCategory = "withdrawals";
  using Input = std::variant<v1::CourseCancelled>;

  static void On(const v1::CourseState& course, const Recorded<v1::CourseCancelled>& cancelled, Outgoing& out) {
    v1::Withdraw withdraw;
    withdraw.set_course(std::string(cancelled.stream.key()));
    for (const std::string& student : course.students()) {
      out.Schedule(student, cancelled.metadata.recorded_at, {Student::kCategory, student}, withdraw);
    }
  }
};
// [fan-out]

struct Series {
  static constexpr std::string_view kCategory = "series";
  using State = v1::SeriesState;
  using Command = std::variant<v1::TakeNumber>;
  using Event = std::variant<v1::NumberTaken>;
  using Decision = daybook::Decision<Event>;

  static void Evolve(State& series, const v1::NumberTaken& /*event*/) { series.set_last(series.last() + 1); }
  static Decision Decide(const State& /*series*/, const v1::TakeNumber& /*command*/, const Context& /*context*/) {
    return Emit(v1::NumberTaken());
  }
};

struct Invoice {
  static constexpr std::string_view kCategory = "invoice";
  using State = v1::InvoiceState;
  using Command = std::variant<v1::Issue, v1::Pay, v1::MarkOverdue>;
  using Event = std::variant<v1::Issued, v1::Paid, v1::MarkedOverdue>;
  using Decision = daybook::Decision<Event>;

  static void Evolve(State& invoice, const v1::Issued& event) { invoice.set_number(event.number()); }
  static void Evolve(State& invoice, const v1::Paid& /*event*/) { invoice.set_is_paid(true); }
  static void Evolve(State& /*invoice*/, const v1::MarkedOverdue& /*event*/) {}

  // [invoice]
  static Decision Decide(const State& invoice, const v1::Issue& command, const Context& context) {
    if (invoice.number() != 0) return Unchanged{};
    v1::Issued issued;
    issued.set_number(context.Read<Series>("main", Acting::kAsService).last() + 1);
    if (const auto refusal = context.Try<Series>("main", v1::TakeNumber(), Acting::kAsService)) return *refusal;
    if (command.amount() <= 0) return Reject{Code::kInvalidArgument, "NO_AMOUNT"};  // the number stays free
    issued.set_due_us(command.due_us());
    return Emit(issued);
  }
  // [invoice]
  static Decision Decide(const State& /*invoice*/, const v1::Pay& /*command*/, const Context& /*context*/) {
    return Emit(v1::Paid());
  }
  // It checks nothing, so that a late or repeated timer would show.
  static Decision Decide(const State& /*invoice*/, const v1::MarkOverdue& /*command*/, const Context& /*context*/) {
    return Emit(v1::MarkedOverdue());
  }
};

// [outbox]
struct Reminders {
  static constexpr std::string_view kCategory = "reminders";
  using Input = std::variant<v1::Issued, v1::Paid>;

  static void On(const v1::InvoiceState& invoice, const Recorded<v1::Issued>& issued, Outgoing& out) {
    out.Call("mail", MailOf(invoice));
    out.Schedule("overdue", Timestamp::FromMicros(issued.event.due_us()), issued.stream, v1::MarkOverdue());
  }
  static void On(const v1::InvoiceState& invoice, const Recorded<v1::Paid>& /*paid*/, Outgoing& out) {
    out.Call("mail", MailOf(invoice));
    out.Cancel("overdue");
  }

  static v1::Mail MailOf(const v1::InvoiceState& invoice) {
    v1::Mail mail;
    mail.set_number(invoice.number());
    mail.set_is_paid(invoice.is_paid());
    return mail;
  }
};
// [outbox]

struct User {
  static constexpr std::string_view kCategory = "user";
  using State = v1::UserState;
  using Command = std::variant<v1::Claim, v1::Release, v1::Rename>;
  using Event = std::variant<v1::Claimed, v1::Released>;
  using Decision = daybook::Decision<Event>;

  static void Evolve(State& user, const v1::Claimed& event) { user.set_name(event.name()); }
  static void Evolve(State& user, const v1::Released& /*event*/) { user.clear_name(); }

  // [username]
  static std::vector<std::string> TagsOf(const v1::Claimed& event) { return {"name:" + event.name()}; }
  static std::vector<std::string> TagsOf(const v1::Released& event) { return {"name:" + event.name()}; }

  static std::optional<Reject> CheckName(const std::string& name, const Context& context) {
    const std::optional<daybook::TaggedEvent> last = context.LastTagged("name:" + name);
    if (!last) return std::nullopt;
    const std::optional<v1::Released> released = last->As<v1::Released>();
    if (!released) return Reject{Code::kAlreadyExists, "NAME_TAKEN"};
    const bool is_reserved = context.now.micros() < last->recorded_at.micros() + released->reserved_days() * kDayUs;
    if (is_reserved && last->stream != context.stream) return Reject{Code::kAlreadyExists, "NAME_RESERVED"};
    return std::nullopt;
  }

  static Decision Decide(const State& user, const v1::Claim& command, const Context& context) {
    if (!user.name().empty()) return Reject{Code::kFailedPrecondition, "HAS_A_NAME"};
    if (const std::optional<Reject> taken = CheckName(command.name(), context)) return *taken;
    v1::Claimed claimed;
    claimed.set_name(command.name());
    return Emit(claimed);
  }
  // [username]
  static Decision Decide(const State& user, const v1::Release& /*command*/, const Context& /*context*/) {
    if (user.name().empty()) return Unchanged{};
    v1::Released released;
    released.set_name(user.name());
    released.set_reserved_days(3);
    return Emit(released);
  }
  // [rename]
  static Decision Decide(const State& user, const v1::Rename& command, const Context& context) {
    if (user.name().empty()) return Reject{Code::kNotFound, "NO_SUCH_USER"};
    if (user.name() == command.name()) return Unchanged{};
    if (const std::optional<Reject> taken = CheckName(command.name(), context)) return *taken;
    v1::Released released;
    released.set_name(user.name());
    v1::Claimed claimed;
    claimed.set_name(command.name());
    return Emit(released, claimed);
  }
  // [rename]
};

struct Product {
  static constexpr std::string_view kCategory = "product";
  using State = v1::ProductState;
  using Command = std::variant<v1::SetPrice>;
  using Event = std::variant<v1::PriceSet>;
  using Decision = daybook::Decision<Event>;

  static void Evolve(State& product, const v1::PriceSet& event) {
    product.set_price(event.price());
    product.set_client_id(event.client_id());
  }
  static Decision Decide(const State& /*product*/, const v1::SetPrice& command, const Context& /*context*/) {
    v1::PriceSet set;
    set.set_price(command.price());
    set.set_client_id(command.client_id());
    return Emit(set);
  }
};

struct Cart {
  static constexpr std::string_view kCategory = "cart";
  using State = v1::CartState;
  using Command = std::variant<v1::CheckOut>;
  using Event = std::variant<v1::CheckedOut>;
  using Decision = daybook::Decision<Event>;

  static void Evolve(State& cart, const v1::CheckedOut& /*event*/) { cart.set_is_checked_out(true); }

  // [cart]
  static Decision Decide(const State& cart, const v1::CheckOut& command, const Context& context) {
    if (cart.is_checked_out()) return Unchanged{};
    v1::CheckedOut checked_out;
    for (const v1::Line& line : command.lines()) {
      const v1::ProductState& product = context.Read<Product>(line.product());
      if (product.price() == 0) return Reject{Code::kNotFound, "NO_SUCH_PRODUCT"};
      if (product.price() != line.price()) return Reject{Code::kFailedPrecondition, "PRICE_CHANGED"};
      checked_out.set_total(checked_out.total() + product.price());
    }
    return Emit(checked_out);
  }
  // [cart]
};

}  // namespace recipes_test

#endif  // DAYBOOK_APP_TESTS_RECIPES_H_
