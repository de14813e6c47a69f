#ifndef DAYBOOK_CLUSTER_INTERNAL_ANNOUNCED_ADDRESS_H_
#define DAYBOOK_CLUSTER_INTERNAL_ANNOUNCED_ADDRESS_H_

#include <string>

#include "absl/status/statusor.h"

namespace daybook::cluster::internal {

// Where the other instances reach this one.
struct AnnouncedAddress {
  std::string host;  // an IPv6 address has no brackets
  int port = 0;      // 0 = the port that is bound

  std::string ToString(int bound_port) const;
};

// `advertised` is "host" or "host:port", and replaces `bound` unless it is empty. kInvalidArgument: the result is
// malformed, or a wildcard.
absl::StatusOr<AnnouncedAddress> ChooseAnnouncedAddress(const std::string& bound, const std::string& advertised);

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_ANNOUNCED_ADDRESS_H_
