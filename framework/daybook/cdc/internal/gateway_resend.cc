// Rule R15: aggregates are sent again, because the sink may not have their last commands.
#include <algorithm>
#include <utility>

#include "daybook/base/status.h"
#include "daybook/base/uuid_source.h"
#include "daybook/cdc/internal/gateway_impl.h"

namespace daybook::cdc {

namespace {

constexpr std::string_view kResendEntry = "a";  // a key of the table cdc.state

}  // namespace

absl::Status Gateway::Impl::LoadResend() {
  if (options.sink_may_be_ahead) id_salt = UuidSource::System().New(options.clock->Now()).ToString();
  DAYBOOK_ASSIGN_OR_RETURN(resend_from, kv->Get(state_table, kResendEntry));
  if (resend_from && resend_from->size() < 2) return absl::DataLossError("the gateway's stored resend cannot be read");
  return absl::OkStatus();
}

void Gateway::Impl::AppendResend(store::WriteBatch& batch) {
  if (std::exchange(resend_stored, true)) return;
  if (resend_from) {
    batch.Put(state_table, kResendEntry, *resend_from);
  } else {
    batch.Delete(state_table, kResendEntry);
  }
}

// Marks the next root rows. It keeps the outbox short, so that new changes do not wait behind the whole resend.
absl::Status Gateway::Impl::MarkForResend() {
  const std::size_t step = std::max<std::size_t>(options.fan_out_chunk, 1);
  if (!resend_from || role != Role::kActive || (!flushing && outbox->size() + ready.size() >= step)) {
    return absl::OkStatus();
  }
  resend_stored = false;
  Cause cause;
  cause.debounced = false;
  std::size_t left = step;
  std::string key(internal::KeyOfRowId(*resend_from));
  for (int aggregate = internal::TableOfRowId(*resend_from); aggregate < std::ssize(catalog.roots()); ++aggregate) {
    const int root = catalog.roots()[static_cast<std::size_t>(aggregate)];
    const int table = catalog.nodes()[static_cast<std::size_t>(root)].table;
    const auto cursor = kv->Scan(rows_table, internal::RowId(table, key), internal::RowId(table + 1, ""));
    while (true) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool more, cursor->Next());
      if (!more) break;
      std::string id = internal::RowId(aggregate, internal::KeyOfRowId(cursor->key()));
      if (left-- == 0) {
        resend_from = std::move(id);
        return absl::OkStatus();
      }
      MarkAggregate(aggregate, internal::KeyOfRowId(id), cause);
      dirty_touched.insert(id);
      last_unknown.insert(std::move(id));
    }
    key.clear();
  }
  resend_from.reset();
  return absl::OkStatus();
}

absl::Status Gateway::Impl::ForgetLastCommands() {
  for (const std::string& id : last_unknown) {
    DAYBOOK_ASSIGN_OR_RETURN(Emitted * state, EmittedOf(id));
    if (state->hash == kUnknownHash) continue;
    state->hash = kUnknownHash;
    if (!std::exchange(state->changed, true)) emitted_changed.push_back(id);
  }
  last_unknown.clear();
  return absl::OkStatus();
}

absl::Status Gateway::Resend() {
  Impl& g = *impl_;
  DAYBOOK_RETURN_IF_ERROR(g.failed);
  g.resend_from = internal::RowId(0, "");
  store::WriteBatch batch;
  batch.Put(g.state_table, kResendEntry, *g.resend_from);
  if (const absl::Status written = g.kv->Write(batch, store::Durability::kSynced); !written.ok()) {
    return g.Fail(written);
  }
  g.UpdateCounters();
  return absl::OkStatus();
}

}  // namespace daybook::cdc
