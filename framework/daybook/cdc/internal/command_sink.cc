#include "daybook/cdc/internal/command_sink.h"

namespace daybook::cdc {

absl::Status CommandSink::PublishDeadLetter(const DeadLetter& /*letter*/, Done /*done*/) {
  return absl::UnimplementedError("this sink does not take dead letters");
}

}  // namespace daybook::cdc
