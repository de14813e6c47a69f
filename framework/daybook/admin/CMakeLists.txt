# The pages and metrics of the admin port.
daybook_part_of_app(
  SOURCES internal/backup_feed.cc internal/console_routes.cc internal/dead_letter_pages.cc internal/event_page.cc
          internal/first_load.cc internal/leader_calls.cc internal/model_pages.cc internal/outbox_letters.cc
          internal/parked_letters.cc internal/partition_metrics.cc internal/process_metrics.cc
          internal/process_routes.cc internal/process_watch.cc internal/state_page.cc internal/upcast_page.cc)
