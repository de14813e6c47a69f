#ifndef DAYBOOK_TRANSFERS_API_H_
#define DAYBOOK_TRANSFERS_API_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/app/extension.h"
#include "transfers/callbacks.h"
#include "transfers/spellings.h"

namespace transfers {

// Transfers over REST, in the form of the FSPIOP API 1.1: POST /transfers, PUT /transfers/{id} and its /error, and
// GET /transfers/{id}, which is answered by a call.
class FspiopApi final : public daybook::app::Extension {
 public:
  absl::Status Start(daybook::app::Engine& engine, daybook::app::Host& host) override;
  absl::Status Serve(const daybook::app::ApiContext& context, daybook::http::Router& router,
                     std::vector<daybook::rpc::ServiceEntry>& services) override;
  std::string OpenApiPaths() const override;

 private:
  Callbacks* callbacks_ = nullptr;
  SpellingCheck* spellings_ = nullptr;
};

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_API_H_
