#ifndef DAYBOOK_KAFKA_INTERNAL_TLS_RENEWAL_H_
#define DAYBOOK_KAFKA_INTERNAL_TLS_RENEWAL_H_

#include <librdkafka/rdkafka.h>

#include <memory>

#include "absl/functional/function_ref.h"
#include "daybook/base/internal/tls.h"

namespace daybook::bus::internal {

// Runs `create`, which calls rd_kafka_new. Unless `tls` is null, each handshake uses its current files.
rd_kafka_t* CreateWithRenewedTls(const std::shared_ptr<daybook::internal::RenewedTls>& tls,
                                 absl::FunctionRef<rd_kafka_t*()> create);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_KAFKA_INTERNAL_TLS_RENEWAL_H_
