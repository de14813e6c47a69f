#include "daybook/app/internal/api/reads.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/conditions.h"
#include "daybook/app/internal/api/access_rules.h"
#include "daybook/app/internal/api/api.h"
#include "daybook/app/internal/api/grpc_command.h"
#include "daybook/app/internal/api/list_index.h"
#include "daybook/app/internal/api/path_template.h"
#include "daybook/app/internal/api/sealed_cursor.h"
#include "daybook/app/message_json.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/seal.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/projection/internal/row_index.h"

namespace daybook::app::internal {

namespace {

using google::protobuf::FieldDescriptor;

constexpr std::size_t kRowsReadMax = 2'000;     // for one page, of those that the caller may read
constexpr std::size_t kPageBytesMax = 4 << 20;  // as stored
// A page skips between this many and twice as many other rows; each KiB of a row counts as one more. With a fixed
// limit, a caller could find a hidden key by trying cursors.
constexpr std::size_t kRowsSkippedMin = 50'000;

absl::StatusOr<std::unique_ptr<Message>> Parse(const ViewPart& view, std::string_view bytes) {
  std::unique_ptr<Message> row(view.type->New());
  if (row->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return row;
  return absl::DataLossError(
      absl::StrCat("a row of the read model ", view.model, " is not a ", view.type->GetDescriptor()->full_name()));
}

// Rows whose field has a value, compared in the form that an answer shows.
class Filter {
 public:
  static absl::StatusOr<Filter> Of(const ViewPart& view, const std::string& name, const std::string& value) {
    const FieldDescriptor* const field = view.type->GetDescriptor()->FindFieldByName(name);
    if (field == nullptr) return BadParameter(name, "there is no such parameter here.");
    if (field->is_repeated() || field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
      return BadParameter(name, "the rows cannot be filtered by this field.");
    }
    const std::unique_ptr<Message> wanted(view.type->New());
    if (!SetFromText(*field, value, *wanted)) return BadParameter(name, "the field cannot have this value.");
    return Filter(*field, *wanted);
  }

  bool Admits(const Message& row) const { return JsonOf(*field_, row) == wanted_; }
  const FieldDescriptor* field() const { return field_; }
  const std::string& term() const { return term_; }

 private:
  Filter(const FieldDescriptor& field, const Message& wanted)
      : field_(&field), wanted_(JsonOf(field, wanted)), term_(TermOf(field, wanted)) {}
  static std::string JsonOf(const FieldDescriptor& field, const Message& row) {
    std::string out;
    AppendJsonValue(row, field, out);
    return out;
  }

  const FieldDescriptor* field_;
  std::string wanted_;
  std::string term_;
};

// Returns what the index can decide about a page; nothing if the rows must be scanned.
std::vector<projection::internal::IndexCondition> IndexConditionsOf(const ViewRoute& route, const Caller& caller,
                                                                    const std::vector<Filter>& filters) {
  const auto is_indexed = [&](const FieldDescriptor* field) { return std::ranges::count(route.indexed, field) > 0; };
  std::vector<projection::internal::IndexCondition> conditions;
  // The clients come first, so that the index never returns another client's row.
  if (!caller.readable.IsAll() && !route.owner_field.empty()) {
    const FieldDescriptor* const owner = OwnerFieldOf(*route.part->type->GetDescriptor(), route.owner_field);
    if (!is_indexed(owner)) return conditions;
    const std::unique_ptr<Message> example(route.part->type->New());
    conditions.emplace_back();
    for (const std::string& client : caller.readable.ids()) {
      example->GetReflection()->SetString(example.get(), owner, client);
      conditions.back().push_back(TermOf(*owner, *example));
    }
  }
  for (const Filter& filter : filters) {
    if (is_indexed(filter.field())) conditions.push_back({filter.term()});
  }
  // A damaged row fails the page, as it does in a scan.
  for (auto& condition : conditions) condition.emplace_back(kUnreadableTerm);
  return conditions;
}

// True if the row with a key shows the aggregate with this key, and nothing else.
bool ShowsOneAggregate(const ViewPart& view) {
  const PathTemplate path(view.path);
  return view.kind == ViewPart::Kind::kOne && path.variables() == std::vector<std::string>{"id"};
}

// A value with a slash makes keys ambiguous: "acme/uk/7" can be of "acme" or of "acme/uk". The row's fields tell.
bool IsOfOtherPath(const ViewPart& view, const RowKey& wanted, std::string_view key, const Message& row) {
  std::size_t begin = 0;
  for (const auto& [variable, value] : wanted.parts) {
    const std::string own = TextOf(row, variable);
    const bool ends_key = view.kind == ViewPart::Kind::kOne && variable == wanted.parts.back().first;
    if (!own.empty() && own != value &&
        (ends_key ? begin > 0 && key.ends_with("/" + own) : key.substr(begin).starts_with(own + "/"))) {
      return true;
    }
    begin += value.size() + 1;
  }
  return false;
}

bool NamesUnreadableClient(const ViewRoute& route, const RowKey& key, const Caller& caller) {
  return std::any_of(key.parts.begin(), key.parts.end(), [&](const auto& part) {
    return part.first == route.owner_field && !caller.readable.Contains(part.second);
  });
}

// What a sealed cursor is valid for.
std::string ListOf(const ViewPart& view, const PageRequest& request) { return view.path + " " + request.prefix.text; }

absl::StatusOr<std::string> KeyAfter(Engine& engine, const ViewPart& view, const PageRequest& request) {
  if (request.cursor.empty()) return request.prefix.text;
  std::optional<std::string> key;
  if (request.cursor.starts_with(kSealedCursorPrefix)) {
    DAYBOOK_ASSIGN_OR_RETURN(key, UnsealCursor(engine, ListOf(view, request), request.cursor));
    if (!key && !engine.cursor_secret().empty()) {
      return BadParameter("cursor",
                          "it is not a next_cursor of this list, or it was issued by a query service with another "
                          "cursor secret. Start without a cursor.");
    }
  } else if (!absl::WebSafeBase64Unescape(request.cursor, &key.emplace())) {
    key.reset();
  }
  if (!key || !key->starts_with(request.prefix.text)) {
    return BadParameter("cursor", "it is not a next_cursor of this list. Start without a cursor.");
  }
  return *key + '\0';  // the next key that there can be
}

std::optional<Revision> RevisionOf(const Message& row) {
  const FieldDescriptor* const field = row.GetDescriptor()->FindFieldByName("version");
  if (field == nullptr || field->is_repeated()) return std::nullopt;
  if (field->cpp_type() == FieldDescriptor::CPPTYPE_UINT64) return Revision(row.GetReflection()->GetUInt64(row, field));
  if (field->cpp_type() != FieldDescriptor::CPPTYPE_INT64) return std::nullopt;
  return Revision(static_cast<std::uint64_t>(row.GetReflection()->GetInt64(row, field)));
}

struct StoredRow {
  std::optional<std::string> bytes;
  std::string model;  // the version that it was read from
};

absl::StatusOr<StoredRow> ReadStored(Engine& engine, const ViewPart& view, std::string_view key) {
  if (key.starts_with('\0')) return StoredRow();  // the framework's own
  DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel model, engine.models().Model(view.model));
  while (true) {
    StoredRow row;
    row.model = engine.models().ServedVersion(view.model);
    DAYBOOK_ASSIGN_OR_RETURN(row.bytes, model.Get(key));
    if (engine.models().ServedVersion(view.model) == row.model) return row;  // not switched meanwhile
  }
}

// The rows of a view that a restore has made unfit to serve.
class WithheldRows {
 public:
  WithheldRows(Engine& engine, const ViewPart& view) : withheld_(engine.withheld()) {
    if (withheld_ == nullptr) return;
    const std::string served = engine.models().ServedVersion(view.model);
    has_all_ = withheld_->models.contains(served);
    keys_ = withheld_->RowsOf(served);
  }

  absl::Status CheckModel() const { return has_all_ ? ErasuresMissing() : absl::OkStatus(); }
  bool Has(std::string_view key) const { return keys_ != nullptr && keys_->contains(key); }
  std::size_t size() const { return keys_ == nullptr ? 0 : keys_->size(); }

 private:
  std::shared_ptr<const Withheld> withheld_;
  bool has_all_ = false;
  const Withheld::Names* keys_ = nullptr;
};

// A view does not name its aggregate. If its key is an aggregate's id, each stream with that id is a candidate.
std::string TagOfRow(Engine& engine, const ViewPart& view, std::string_view key, Revision revision,
                     std::string_view model) {
  std::vector<StreamId> streams;
  if (engine.history().timeline() != 0 && ShowsOneAggregate(view)) {
    for (const std::string& category : engine.categories()) streams.emplace_back(category, key);
  }
  return engine.history().TagOf(streams, revision, model);
}

}  // namespace

absl::Status BadParameter(std::string_view name, std::string_view what) {
  return WithReason(absl::InvalidArgumentError(absl::StrCat("Parameter ", ToAbsl(name), ": ", ToAbsl(what))),
                    "BAD_PARAMETER");
}

absl::Status CheckLimit(std::size_t limit) {
  if (limit >= 1 && limit <= kPageLimitMax) return absl::OkStatus();
  return BadParameter("limit", absl::StrCat("expected an integer from 1 to ", kPageLimitMax, "."));
}

std::uint64_t MissingChanges(const Api& api, const ViewPart& view, const Caller& caller) {
  std::uint64_t missing = api.pipeline.MissingChanges(view.model, caller);
  if (view.kind == ViewPart::Kind::kList) missing += WithheldRows(api.engine, view).size();
  if (missing == 0 || ShowsOneAggregate(view)) return 0;
  return caller.readable.IsAll() ? missing : 1;
}

absl::StatusOr<ShownRow> ReadRow(const Api& api, const ViewRoute& route, const Caller& caller, const RowKey& key) {
  DAYBOOK_RETURN_IF_ERROR(CheckRoles(caller, route.roles));
  const ViewPart& view = *route.part;
  Engine& engine = api.engine;
  const WithheldRows withheld(engine, view);
  DAYBOOK_RETURN_IF_ERROR(withheld.CheckModel());
  DAYBOOK_RETURN_IF_ERROR(api.pipeline.CheckCaughtUp(view.model));
  const absl::Status parked = api.pipeline.CheckParked(view.model, key.text);
  DAYBOOK_ASSIGN_OR_RETURN(const StoredRow stored, ReadStored(engine, view, key.text));
  ShownRow row;
  if (stored.bytes) {
    DAYBOOK_ASSIGN_OR_RETURN(row.message, Parse(view, *stored.bytes));
    if (IsOfOtherPath(view, key, key.text, *row.message)) row.message.reset();
  }
  // A missing row counts as one without a client.
  if (!IsAllowed(caller.readable, route.owner_field, row.message == nullptr ? *view.type : *row.message))
    return Denied();
  if (withheld.Has(key.text)) return ErasuresMissing();
  if (!parked.ok() && ShowsOneAggregate(view)) return parked;
  if (row.message == nullptr) return WithReason(absl::NotFoundError("No resource has this id."), "NOT_FOUND");
  if (const auto revision = RevisionOf(*row.message)) {
    row.tag = TagOfRow(engine, view, key.text, *revision, stored.model);
  }
  return row;
}

absl::StatusOr<Page> ReadPage(const Api& api, const ViewRoute& route, const Caller& caller,
                              const PageRequest& request) {
  DAYBOOK_RETURN_IF_ERROR(CheckRoles(caller, route.roles));
  const ViewPart& view = *route.part;
  Engine& engine = api.engine;
  const WithheldRows withheld(engine, view);
  DAYBOOK_RETURN_IF_ERROR(withheld.CheckModel());
  DAYBOOK_RETURN_IF_ERROR(api.pipeline.CheckCaughtUp(view.model));
  DAYBOOK_RETURN_IF_ERROR(CheckLimit(request.limit));
  std::vector<Filter> filters;
  for (const auto& [name, value] : request.filters) {
    DAYBOOK_ASSIGN_OR_RETURN(Filter filter, Filter::Of(view, name, value));
    filters.push_back(std::move(filter));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel model, engine.models().Model(view.model));
  DAYBOOK_ASSIGN_OR_RETURN(const std::string begin, KeyAfter(engine, view, request));
  Page page;
  if (NamesUnreadableClient(route, request.prefix, caller)) return page;
  // Keys that start with a zero byte are the framework's own.
  const std::string from = std::max<std::string>(begin, "\1");
  const auto conditions = IndexConditionsOf(route, caller, filters);
  const std::unique_ptr<store::KeyValueCursor> rows =
      conditions.empty()
          ? model.Scan(from, "")
          : projection::internal::ScanIndex(model, conditions, from, store::PrefixEnd(request.prefix.text));
  const std::size_t skipped_max = kRowsSkippedMin + Hash64(daybook::internal::RandomBytes(8)) % kRowsSkippedMin;
  std::string last;
  for (std::size_t read = 0, bytes = 0, skipped = 0;;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, rows->Next());
    if (!more || !rows->key().starts_with(request.prefix.text)) return page;
    if (withheld.Has(rows->key())) continue;
    DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<Message> row, Parse(view, rows->value()));
    if (!IsAllowed(caller.readable, route.owner_field, *row)) {
      skipped += 1 + rows->value().size() / 1024;
      if (skipped < skipped_max) continue;
      DAYBOOK_ASSIGN_OR_RETURN(page.next_cursor, SealCursor(engine, ListOf(view, request), rows->key()));
      return page;
    }
    if (page.items.size() == request.limit || read == kRowsReadMax || bytes > kPageBytesMax) break;
    last = rows->key();
    ++read;
    bytes += rows->value().size();
    const bool wanted = !IsOfOtherPath(view, request.prefix, last, *row) &&
                        std::all_of(filters.begin(), filters.end(), [&](const Filter& f) { return f.Admits(*row); });
    if (wanted) page.items.push_back(std::move(row));
  }
  page.next_cursor = absl::WebSafeBase64Escape(last);
  return page;
}

}  // namespace daybook::app::internal
