// Compares random filters, sorts, searches, totals by group and paging with a naive model, while rows change.
// --gtest_random_seed repeats a run.
//
// The model shares no code with the service. It knows each value by its rank in a table that is written in order.
#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <random>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/app/tests/courses.h"
#include "daybook/host/internal/verify.h"
#include "daybook/http/query.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/internal/seeded_bug.h"

namespace daybook::app::owned {
namespace {

using ::testing::HasSubstr;

struct ModelValue {
  int rank;
  std::string text;
  std::string words = {};  // from each place where a search may start; folded, each after a space
};
struct ModelField {
  enum Kind { kRequired, kOptional, kRepeated };
  std::string name;
  Kind kind;
  std::vector<ModelValue> values;
};

constexpr std::size_t kTitleField = 0;
constexpr std::size_t kStartField = 1;
constexpr std::size_t kSeatsField = 2;
constexpr std::size_t kPriceField = 3;
constexpr std::size_t kTenantField = 5;
const std::vector<ModelField>& ModelFields() {
  static const std::vector<ModelField> fields = {
      {"title",
       ModelField::kRequired,
       {{0, "Em", " em"},
        {1, "Émile", " emile"},
        {1, "EMILE", " emile"},
        {2, "emile Zola", " emile zola"},
        {3, "Gulliver Smith", " gulliver smith"},
        {4, "Gullivers", " gullivers"},
        {5, "Gulliver’s Travels", " gullivers s travels"},
        {6, "Internationalisation", " internationalisation"},
        {7, "internationalisations", " internationalisations"},
        {8, "Øl-Straße", " ol strasse"},
        {9, "Zola, Émilie", " zola emilie"},
        {10, "Ωμέγα", " ωμεγα"},
        {11, "共和国地图", " 共和国地图 和国地图 国地图 地图 图"}}},
      {"starts_at",
       ModelField::kOptional,
       {{0, "1969-12-31T23:59:59.5Z"},
        {1, "1970-01-01T00:00:00Z"},
        {2, "2026-11-01T01:00:00+02:00"},
        {3, "2026-11-01T00:00:00Z"},
        {4, "2026-11-01T00:00:00.000000001Z"}}},
      {"seats", ModelField::kRequired, {{0, "-2147483648"}, {1, "-1"}, {2, "0"}, {3, "9"}, {4, "255"}, {5, "256"}}},
      {"price", ModelField::kOptional, {{0, "-1e300"}, {1, "-0.5"}, {2, "-0"}, {2, "0"}, {3, "1e-300"}, {4, "20"}}},
      {"code", ModelField::kRequired, {{0, "0"}, {1, "7"}, {2, "9223372036854775808"}, {3, "18446744073709551615"}}},
      {"tenant", ModelField::kRequired, {{0, "acme"}, {0, "ACME"}, {1, "acme2"}, {2, "tiny"}}},
      {"topics",
       ModelField::kRepeated,
       {{0, "art", " art"}, {0, "Art", " art"}, {1, "émail", " email"}, {2, "zoo", " zoo"}}},
      {"rooms", ModelField::kRepeated, {{0, "0"}, {1, "2"}, {2, "10"}}}};
  return fields;
}

using ModelValues = std::vector<const ModelValue*>;
using ModelRow = std::vector<ModelValues>;  // by field
using ModelPosition = std::tuple<std::vector<int>, std::string>;
using ModelOrder = std::vector<std::pair<std::size_t, int>>;  // fields, with 1 or -1

std::string ModelTextOf(const ModelOrder& order) {
  return absl::StrJoin(order, ",", [](std::string* out, const auto& one) {
    absl::StrAppend(out, one.second < 0 ? "-" : "", ModelFields()[one.first].name);
  });
}

struct ModelRequest {
  std::string target;
  std::string prefix;
  std::string tenants = "*";
  std::size_t limit = 0;
  std::vector<std::function<bool(const ModelRow&)>> filters;
  ModelOrder order;

  void Add(const std::string& name, const std::string& value) {
    absl::StrAppend(&target, "&", name, "=", http::PercentEncode(value));
  }
  void Require(std::size_t field, const std::function<bool(const ModelValue*)>& fits) {
    filters.emplace_back([=](const ModelRow& row) { return std::ranges::any_of(row[field], fits); });
  }
  ModelPosition PositionOf(const std::string& key, const ModelRow& row) const {
    std::vector<int> ranks;
    for (const auto& [field, sign] : order) ranks.push_back(row[field].empty() ? 100 : sign * row[field].front()->rank);
    return {ranks, key};
  }
};

struct ModelTotal {
  // Unlike the service, the model rounds after each addition.
  bool Matches(const boost::json::value& item) const {
    return item.at("count") == count && item.at("seats") == seats &&
           std::abs(item.at("price").to_number<double>() - price) <= std::abs(price) * 1e-9 + 1e-290;
  }

  std::int64_t count = 0;
  std::int64_t seats = 0;
  double price = 0;
};

class ListModelTest : public CoursesTest {
 protected:
  // Returns the first difference; "" if there is none.
  std::string Compare(std::size_t rows, int requests) {
    App app = CourseApp();
    const auto declare = [&](const char* path) -> App& {
      app.List<Courses, v1::Course>(path).SearchedBy("title", "topics").WithTotal(kTotalMax);
      for (const ModelOrder& order : orders_) app.SortedBy(ModelTextOf(order));
      return app;
    };
    app.Totals<Courses>("/totals").By("title", totals::Month("starts_at")).Sum("seats", "price");
    declare("/courses").IndexedBy("topics");
    Start(declare("/campuses/{campus}/courses").IndexedBy("rooms", "seats"));
    ids_ = rows;
    Change(2 * rows);
    for (int i = 0; i < requests; ++i) {
      const bool is_totals = i % 5 == 4;
      const ModelRequest request = is_totals ? RandomTotalsRequest() : RandomRequest();
      const std::string difference = is_totals ? CompareTotals(request) : ComparePages(request);
      if (!difference.empty())
        return absl::StrCat("seed ", seed_, ", ", request.target, " as ", request.tenants, ": ", difference);
    }
    running_.reset();
    return absl::StrJoin(Verify(app, directory_.path()).value().findings, "\n");
  }

  // With few orders, the sort entries hold copies of the smaller rows.
  void UseFewOrders() { orders_ = {{{2, 1}, {0, -1}}, {{1, 1}}}; }

 private:
  static constexpr std::size_t kTotalMax = 30;

  static std::string CampusOf(std::size_t id) { return std::array{"north", "north", "north2", "south"}[id % 4]; }
  std::size_t Below(std::size_t end) { return random_() % end; }
  // Later values are rarer, so that filters differ in selectivity.
  const ModelValue* ValueOf(const ModelField& field) { return &field.values[Below(1 + Below(field.values.size()))]; }
  const ModelValue* AnyValueOf(const ModelField& field) { return &field.values[Below(field.values.size())]; }

  void Change(std::size_t count) {
    std::vector<v1::Course> courses;
    while (courses.size() < count) {
      const std::size_t id = Below(ids_);
      ModelRow row;
      boost::json::object body = {{"id", absl::StrCat(id)}, {"campus", CampusOf(id)}, {"cancelled", Below(10) == 0}};
      for (const ModelField& field : ModelFields()) {
        ModelValues& values = row.emplace_back();
        const std::size_t size =
            field.kind == ModelField::kRequired ? 1 : Below(field.kind == ModelField::kOptional ? 2 : 4);
        boost::json::array texts;
        while (values.size() < size) texts.emplace_back(values.emplace_back(ValueOf(field))->text);
        if (size > 0) body[field.name] = field.kind == ModelField::kRepeated ? boost::json::value(texts) : texts[0];
      }
      std::vector<Violation> malformed;
      ReadMessage(body, "", courses.emplace_back(), malformed);
      EXPECT_TRUE(malformed.empty());
      const std::string key = absl::StrCat(CampusOf(id), "/", id);
      rows_[key] = row;
      if (courses.back().cancelled()) rows_.erase(key);
    }
    PutAll(courses);
  }

  void AddValues(std::size_t field, ModelRequest& request) {
    ModelValues wanted(1 + Below(3));
    for (const ModelValue*& value : wanted) {
      value = AnyValueOf(ModelFields()[field]);
      request.Add(ModelFields()[field].name, value->text);
    }
    request.Require(field, [=](const ModelValue* value) { return std::ranges::count(wanted, value) > 0; });
  }

  void AddExclusion(std::size_t field, ModelRequest& request) {
    ModelValues unwanted(1 + Below(2));
    for (const ModelValue*& value : unwanted) {
      value = AnyValueOf(ModelFields()[field]);
      request.Add(ModelFields()[field].name + ".ne", value->text);
    }
    request.filters.emplace_back(
        [=](const ModelRow& row) { return std::ranges::find_first_of(row[field], unwanted) == row[field].end(); });
  }

  void AddEmptiness(std::size_t field, ModelRequest& request) {
    const bool wanted = Below(2) == 0;
    request.Add(ModelFields()[field].name + ".empty", wanted ? "true" : "false");
    const bool zero_is_empty = ModelFields()[field].kind == ModelField::kRequired;
    request.filters.emplace_back([=](const ModelRow& row) {
      return (row[field].empty() || (zero_is_empty && row[field].front()->text == "0")) == wanted;
    });
  }

  void AddTitlePrefix(ModelRequest& request) {
    // Each prefix has the ranks of the titles that start with it.
    static const std::vector<std::pair<std::string, std::set<int>>> prefixes = {
        {"e", {0, 1, 2}}, {"ÉMILE", {1, 2}}, {" emile  z", {2}}, {"gulliver's", {5}}, {"ol-strass", {8}}, {"mile", {}}};
    const auto& prefix = prefixes[Below(prefixes.size())];
    request.Add("title.prefix", prefix.first);
    request.Require(kTitleField, [&prefix](const ModelValue* value) { return prefix.second.contains(value->rank); });
  }

  void RestrictCaller(ModelRequest& request) {
    request.tenants = std::array{"acme", "tiny", "ACME,acme2", "acme,nobody,tiny", "nobody"}[Below(5)];
    const std::set<std::string> tenants = absl::StrSplit(request.tenants, ',');
    request.Require(kTenantField, [=](const ModelValue* value) { return tenants.contains(value->text); });
  }

  void AddRange(std::size_t field, ModelRequest& request) {
    const auto bound = [&](const char* comparison, int step) {
      const ModelValue* const value = AnyValueOf(ModelFields()[field]);
      const bool is_inclusive = Below(2) == 0;
      request.Add(absl::StrCat(ModelFields()[field].name, comparison, is_inclusive ? "e" : ""), value->text);
      return value->rank + (is_inclusive ? 0 : step);
    };
    const std::size_t sides = Below(3);
    const int least = sides == 0 ? -100 : bound(".gt", 1);
    const int most = sides == 1 ? 100 : bound(".lt", -1);
    request.Require(field, [=](const ModelValue* value) { return value->rank >= least && value->rank <= most; });
    const ModelOrder alone = {{field, 1}};
    if (request.order.empty() && std::ranges::count(orders_, alone) > 0) request.order = alone;
  }

  void AddSearch(ModelRequest& request) {
    static const ModelField searches = {"q",
                                        ModelField::kRequired,
                                        {{0, "e", "e"},
                                         {0, "ÉMIL", "emil"},
                                         {0, "emile", "emile"},
                                         {0, "zo,em", "zo em"},
                                         {0, "art Zola", "art zola"},
                                         {0, "mile", "mile"},
                                         {0, "STRASS", "strass"},
                                         {0, "ΩΜ", "ωμ"},
                                         {0, "gullivers", "gullivers"},
                                         {0, "Gulliver's", "gullivers|gulliver s"},
                                         {0, "和国", "和国"},
                                         {0, " ", ""},
                                         {0, "internationalisations", "internationalisations"}}};
    const ModelValue* const search = AnyValueOf(searches);
    request.Add("q", search->text);
    request.filters.emplace_back([search](const ModelRow& row) {
      std::string words = " ";
      for (const ModelValues& values : row) {
        for (const ModelValue* const value : values) words += value->words;
      }
      const auto has_all = [&](const std::string& alternative) {
        const std::vector<std::string> wanted = absl::StrSplit(alternative, ' ');
        return std::ranges::all_of(wanted, [&](const auto& one) { return words.find(" " + one) != std::string::npos; });
      };
      return std::ranges::any_of(std::vector<std::string>(absl::StrSplit(search->words, '|')), has_all);
    });
  }

  ModelRequest RandomRequest() {
    ModelRequest request;
    if (Below(3) == 0) request.prefix = CampusOf(Below(4)) + "/";
    request.limit = 1 + ids_ / 100 + Below(std::min<std::size_t>(150, ids_ / 4));
    request.target =
        absl::StrCat(request.prefix.empty() ? "/" : "/campuses/", request.prefix, "courses?limit=", request.limit);
    if (Below(2) == 0) RestrictCaller(request);
    if (Below(3) > 0) {
      request.order = orders_[Below(orders_.size())];
      const int direction = Below(2) == 0 ? 1 : -1;
      for (auto& [field, sign] : request.order) sign *= direction;
      request.Add("sort", ModelTextOf(request.order));
    }
    for (std::size_t field = 0; field < ModelFields().size(); ++field) {
      const bool is_sorted = std::ranges::count(request.order, field, &ModelOrder::value_type::first) > 0;
      if (Below(is_sorted ? 4 : 12) == 0) AddValues(field, request);
      if (Below(is_sorted ? 3 : 12) == 0) AddRange(field, request);
      if (Below(16) == 0) AddExclusion(field, request);
      if (Below(24) == 0) AddEmptiness(field, request);
    }
    if (Below(3) == 0) AddSearch(request);
    if (Below(8) == 0) AddTitlePrefix(request);
    return request;
  }

  ModelRequest RandomTotalsRequest() {
    ModelRequest request;
    request.target = absl::StrCat("/totals?limit=", 1 + Below(20));
    if (Below(2) == 0) RestrictCaller(request);
    if (Below(4) == 0) AddValues(kTenantField, request);
    if (Below(4) == 0) AddValues(kTitleField, request);
    if (Below(4) == 0) AddRange(kTitleField, request);
    if (Below(4) == 0) AddExclusion(kTitleField, request);
    if (Below(4) == 0) AddEmptiness(kStartField, request);
    if (Below(6) == 0) AddTitlePrefix(request);
    if (Below(4) == 0) {
      request.Add("starts_at.gte", "2026-11-01T00:00:00Z");
      request.Require(kStartField, [](const ModelValue* value) { return value->rank >= 3; });
    }
    return request;
  }

  std::map<std::string, ModelTotal> ExpectedTotals(const ModelRequest& request) const {
    static constexpr std::array kMonths = {"1969-12", "1970-01", "2026-10", "2026-11", "2026-11"};
    std::map<std::string, ModelTotal> totals;
    for (const auto& [key, row] : rows_) {
      if (!std::ranges::all_of(request.filters, [&values = row](const auto& filter) { return filter(values); }))
        continue;
      const char* const month = row[kStartField].empty() ? "" : kMonths.at(row[kStartField].front()->rank);
      ModelTotal& total = totals[row[kTitleField].front()->text + month];
      ++total.count;
      total.seats += std::stoll(row[kSeatsField].front()->text);
      for (const ModelValue* const price : row[kPriceField]) total.price += std::stod(price->text);
    }
    return totals;
  }

  std::string CompareTotals(const ModelRequest& request) {
    std::map<std::string, ModelTotal> expected = ExpectedTotals(request);
    std::string cursor;
    do {
      const Reply page = Get(request.target + "&cursor=" + cursor, As(request.tenants));
      if (page.status != 200) return page.body;
      const boost::json::value body = boost::json::parse(page.body);
      for (const boost::json::value& item : body.at("items").as_array()) {
        const boost::json::string* const month = item.at("starts_at").if_string();
        const auto found = expected.extract(std::string(item.at("title").as_string()) +
                                            (month == nullptr ? "" : std::string(*month).substr(0, 7)));
        if (!found || !found.mapped().Matches(item)) return "unexpected total " + boost::json::serialize(item);
      }
      cursor = CursorOf(page);
    } while (!cursor.empty());
    return expected.empty() ? "" : "missing group " + expected.begin()->first;
  }

  std::set<ModelPosition> Expected(const ModelRequest& request, const ModelPosition& after) const {
    std::set<ModelPosition> positions;
    for (const auto& [key, row] : rows_) {
      const auto admits = [&values = row](const auto& filter) { return filter(values); };
      if (!key.starts_with(request.prefix) || !std::ranges::all_of(request.filters, admits)) continue;
      if (request.PositionOf(key, row) > after) positions.insert(request.PositionOf(key, row));
    }
    return positions;
  }

  std::string ComparePages(const ModelRequest& request) {
    ModelPosition last;
    std::set<ModelPosition> expected = Expected(request, last);
    std::size_t total = expected.size();
    for (std::string cursor;;) {
      const Reply page = Get(request.target + "&cursor=" + cursor, As(request.tenants));
      if (page.status != 200) return page.body;
      const std::string counted = absl::StrCat("\"total\":", std::min(total, kTotalMax),
                                               ",\"total_is_exact\":", total > kTotalMax ? "false}" : "true}");
      if (!page.body.ends_with(counted)) return "the page does not end with " + counted;
      const std::vector<std::string> ids = FieldOfItems(page, "id");
      for (const std::string& id : ids) {
        if (expected.empty() || !std::get<1>(*expected.begin()).ends_with("/" + id)) return "unexpected row " + id;
        last = expected.extract(expected.begin()).value();
      }
      cursor = CursorOf(page);
      if (ids.size() > request.limit) return "a page is too long";
      if (cursor.empty()) return expected.empty() ? "" : "missing row " + std::get<1>(*expected.begin());
      if (ids.size() < request.limit && rows_.size() <= 2000) return "a page is too short";
      // The cursor of a short page is at a row that the model does not know.
      if (ids.size() < request.limit || Below(10) > 0) continue;
      Change(10);
      expected = Expected(request, last);
      total = Expected(request, {}).size();
    }
  }

  const int seed_ = ::testing::UnitTest::GetInstance()->random_seed();
  std::mt19937_64 random_{static_cast<unsigned>(seed_)};
  std::size_t ids_ = 0;
  // Those with one field are in the order of the fields, because the first range decides.
  std::vector<ModelOrder> orders_ = {
      {{0, 1}}, {{1, 1}}, {{2, 1}}, {{3, 1}}, {{4, 1}}, {{0, 1}, {3, -1}}, {{1, -1}, {4, 1}, {0, 1}}};
  std::map<std::string, ModelRow> rows_;
};

TEST_F(ListModelTest, FewRowsInThreePartitions) {
  settings_.partitions = 3;
  EXPECT_EQ(Compare(80, 500), "") << testing::DataFault("a list differs from the model");
}

TEST_F(ListModelTest, RowsInTheirSortEntries) {
  UseFewOrders();
  EXPECT_EQ(Compare(80, 300), "") << testing::DataFault("a list differs from the model");
}

TEST_F(ListModelTest, GoesRedWhenOldCopiesOfRowsStay) {
  const testing::SeededBug bug("copies_stay");
  UseFewOrders();
  EXPECT_THAT(Compare(80, 500), HasSubstr("courses?limit="));
}

TEST_F(ListModelTest, GoesRedWhenOldRowsStayInTheTotals) {
  const testing::SeededBug bug("totals_stay");
  EXPECT_THAT(Compare(80, 500), HasSubstr("/totals?limit="));
}

TEST_F(ListModelTest, MoreRowsThanAPageReads) {
  EXPECT_EQ(Compare(3500, 50), "") << testing::DataFault("a list differs from the model");
}

TEST_F(ListModelTest, GoesRedWhenOldSortEntriesStay) {
  const testing::SeededBug bug("sort_entries_stay");
  EXPECT_THAT(Compare(80, 500), HasSubstr("courses?limit="));
}

}  // namespace
}  // namespace daybook::app::owned
