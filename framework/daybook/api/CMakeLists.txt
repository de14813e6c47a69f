# Serves the declared routes and lists over REST and gRPC.
daybook_part_of_app(
  SOURCES internal/api.cc internal/batch.cc internal/embedded_calls.cc internal/event_history.cc internal/grpc_api.cc
          internal/grpc_batch.cc internal/grpc_command.cc internal/grpc_history.cc internal/grpc_operations.cc
          internal/grpc_views.cc internal/live_reads.cc internal/openapi.cc internal/own_requests.cc internal/queries.cc
          internal/query_rows.cc internal/reads.cc internal/rest_api.cc internal/rest_bodies.cc internal/rest_history.cc
          internal/rest_pages.cc internal/rest_query.cc internal/rest_views.cc internal/rest_writes.cc
          internal/route_declarations.cc internal/shown_part.cc internal/stored_rows.cc internal/view_calls.cc
          internal/writes.cc
          internal/lists/external_scan.cc internal/lists/field_values.cc internal/lists/grpc_list_request.cc
          internal/lists/list_criteria.cc internal/lists/list_cursors.cc internal/lists/list_fields.cc
          internal/lists/list_index.cc internal/lists/list_pages.cc internal/lists/list_scans.cc
          internal/lists/parsed_rows.cc internal/lists/search_text.cc internal/lists/sort_order.cc
          internal/lists/text_folding.cc
          internal/openapi/histories.cc internal/openapi/parts.cc internal/openapi/schemas.cc internal/openapi/views.cc
          internal/openapi/writes.cc
          internal/totals/totals_fields.cc internal/totals/totals_pages.cc)
