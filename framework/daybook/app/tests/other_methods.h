#ifndef DAYBOOK_APP_TESTS_OTHER_METHODS_H_
#define DAYBOOK_APP_TESTS_OTHER_METHODS_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "daybook/app/extension.h"
#include "daybook/grpc/internal/named_methods.h"

namespace daybook::app {

// Claims gRPC services, so that a test's app starts although it has routes for only some of their methods.
class OtherMethods final : public Extension {
 public:
  explicit OtherMethods(std::vector<std::string> names) : names_(std::move(names)) {}

  absl::Status Serve(const ApiContext& /*context*/, http::Router& /*router*/,
                     std::vector<rpc::ServiceEntry>& services) override {
    for (const std::string& name : names_) {
      kept_.push_back(std::make_unique<rpc::NamedMethods>(name, std::vector<rpc::NamedMethods::Method>()));
      services.push_back(kept_.back()->entry());
    }
    return absl::OkStatus();
  }

 private:
  std::vector<std::string> names_;
  std::vector<std::unique_ptr<rpc::NamedMethods>> kept_;
};

inline std::unique_ptr<Extension> OtherMethodsOf(std::vector<std::string> services) {
  return std::make_unique<OtherMethods>(std::move(services));
}

}  // namespace daybook::app

#endif  // DAYBOOK_APP_TESTS_OTHER_METHODS_H_
