// Lists the members of a consumer group.
#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/base/status.h"
#include "daybook/kafka/internal/kafka_admin.h"
#include "daybook/kafka/internal/rd_status.h"

namespace daybook::bus::internal {
namespace {

using GroupListHandle = std::unique_ptr<const rd_kafka_group_list, DestroyBy<rd_kafka_group_list_destroy>>;

absl::StatusOr<std::vector<std::string>> AskMembers(const Client& client, const std::string& group,
                                                    absl::Duration timeout) {
  const std::string what = "members of group " + group;
  const rd_kafka_group_list* raw = nullptr;
  const rd_kafka_resp_err_t error = rd_kafka_list_groups(client.get(), group.c_str(), &raw, ToMilliseconds(timeout));
  const GroupListHandle list(raw);
  std::vector<std::string> names;
  if (list == nullptr || list->group_cnt == 0) {  // otherwise the coordinator has responded, which is enough
    DAYBOOK_RETURN_IF_ERROR(RdStatus(error, what));
    return names;
  }
  const rd_kafka_group_info& found = *list->groups;
  DAYBOOK_RETURN_IF_ERROR(RdStatus(found.err, what));
  const std::string prefix = client.options().client_id + "-";
  for (const auto& member : std::span(found.members, static_cast<std::size_t>(found.member_cnt))) {
    const std::string_view client_id = member.client_id;
    if (client_id.starts_with(prefix)) names.emplace_back(client_id.substr(prefix.size()));
  }
  return names;
}

}  // namespace

absl::StatusOr<std::vector<std::string>> KafkaAdmin::ListMembers(std::string_view group, absl::Duration timeout) {
  const absl::MutexLock lock(&groups_mu_);
  if (groups_ == nullptr) {
    DAYBOOK_ASSIGN_OR_RETURN(groups_, Make(client_->options()));
  }
  absl::StatusOr<std::vector<std::string>> names = AskMembers(*groups_->client_, std::string(group), timeout);
  if (!names.ok()) groups_.reset();
  return names;
}

}  // namespace daybook::bus::internal
