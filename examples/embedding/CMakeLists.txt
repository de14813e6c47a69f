# The host of docs/guides/embedding.md. It is a project of its own, which uses an installed Daybook.
cmake_minimum_required(VERSION 4.4)
project(Shop LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

if(PROJECT_IS_TOP_LEVEL)
  # [package]
  set(DAYBOOK_GOOGLE_RPC shop_google_rpc)  # only if you have your own google.rpc
  find_package(Daybook CONFIG REQUIRED COMPONENTS app erasure subscriptions)
  # [package]
  daybook_add_protos(payee_proto ROOT ../payee/proto PROTOS payee/v1/payee.proto)
  add_library(payee_service STATIC ../payee/directory.cc ../payee/expiry.cc ../payee/payee.cc ../payee/service.cc)
  target_include_directories(payee_service PUBLIC ..)
  target_link_libraries(payee_service PUBLIC payee_proto daybook::app)
endif()

daybook_add_protos(shop_google_rpc ROOT proto PROTOS google/rpc/error_details.proto google/rpc/status.proto)
daybook_add_protos(shop_front_proto GRPC ROOT proto PROTOS shop/v1/front.proto DEPS shop_google_rpc)
daybook_add_protos(shop_orders_proto ROOT proto PROTOS shop/v1/orders.proto)

add_executable(shop main.cc)
target_link_libraries(shop PRIVATE shop_front_proto shop_google_rpc shop_orders_proto payee_service absl::flags_parse
                      daybook::app daybook::erasure daybook::subscriptions)
target_link_options(shop PRIVATE LINKER:--as-needed)
