# Starts and stops a service, on its own or embedded. It joins the other parts of the library.
daybook_part_of_app(
  SOURCES internal/app.cc internal/app_every.cc internal/app_main.cc internal/app_start.cc internal/assembly.cc
          internal/embedded.cc internal/host.cc internal/plan_upgrade.cc internal/restart_watch.cc internal/tracing.cc
          internal/verify.cc
  SEPARATE internal/app_main.cc internal/app_start.cc internal/tracing.cc)
