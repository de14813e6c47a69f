#ifndef BENEFICIARY_MIGRATION_COMPAT_BOS_API_H_
#define BENEFICIARY_MIGRATION_COMPAT_BOS_API_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "beneficiary/migration/compat/compat.h"
#include "daybook/app/answers.h"
#include "daybook/app/long_reads.h"
#include "daybook/app/pipeline.h"

namespace beneficiary::compat {

// What the handlers of BOS's routes work with. Each method that takes a caller checks its clients.
//
// Thread safety: every method from any thread. The objects of the context outlive it.
class BosApi {
 public:
  // `instance` is "" if it is the only BOS instance there is.
  BosApi(const daybook::app::ApiContext& context, daybook::projection::ReadModel model, std::string instance);

  const daybook::app::Pipeline& pipeline() const { return pipeline_; }

  // A long read runs on a thread of its own, so that other requests do not wait for it.
  enum class ReadLength : bool { kShort, kLong };

  // Responds with the result of `read`, once the read model has reached the request's Consistency-Token.
  void Read(const daybook::http::Request& request, daybook::http::Responder responder, ReadLength length,
            absl::AnyInvocable<daybook::http::Response()> read);

  // Returns the served instance, or "" if none exists yet. Fails with kFailedPrecondition if several exist.
  absl::StatusOr<std::string> Instance() const;

  absl::StatusOr<CompatPage> Page(const daybook::app::Caller& caller, const CompatRequest& request) const;

  // Returns the clients after `client_id`, to a caller who may read every client.
  absl::StatusOr<std::vector<std::string>> ClientsAfter(const daybook::app::Caller& caller,
                                                        std::string_view client_id) const;

  // Takes a beneficiary's id, or its key in BOS, and returns its id.
  absl::StatusOr<std::string> IdOf(std::string_view id) const;

  // Reads a beneficiary from the log, and returns its JSON. kNotFound: there is none, it was removed, or this replica
  // lacks `revision`. Precondition: the pipeline is writable.
  absl::StatusOr<std::string> Show(const daybook::app::Caller& caller, std::string_view id,
                                   daybook::Revision revision = {}) const;

 private:
  const daybook::app::Pipeline pipeline_;
  const CompatQuery query_;
  daybook::app::Engine* const engine_;  // null in a query service
  const std::string instance_;
  daybook::app::LongReads long_reads_;  // is destroyed first, because its reads use the other members
};

// Returns {"detail":…}, as BOS writes it.
daybook::http::Response DetailError(daybook::http::StatusCode status, std::string_view text);

// Returns an error in that form, in BOS's words where it has some for the case.
daybook::http::Response ErrorOf(const absl::Status& status);
daybook::http::Response Refused(const absl::Status& refusal, const daybook::http::Request& request);

using Handler = void(BosApi& api, const daybook::app::Caller& caller, daybook::http::Request request,
                     daybook::http::Responder responder);

// The handlers are in list_route.cc and beneficiary_routes.cc.
Handler ListBeneficiaries;
Handler ListClients;
Handler CreateBeneficiary;
Handler GetBeneficiary;
Handler UpdateBeneficiary;
Handler DeleteBeneficiary;

}  // namespace beneficiary::compat

#endif  // BENEFICIARY_MIGRATION_COMPAT_BOS_API_H_
