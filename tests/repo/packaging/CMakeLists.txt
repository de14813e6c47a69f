# Daybook as a user finds it: installed, or as a subdirectory.
if(DAYBOOK_SANITIZE OR NOT DAYBOOK_INSTALL)
  return()
endif()
set(users_compiler ${CMAKE_CXX_COMPILER})
if(daybook_is_dev_build)
  set(users_compiler g++)  # the default in a user's project, even if Clang built Daybook
endif()
set(compiler --compiler=${users_compiler} "--launcher=${DAYBOOK_CCACHE}")
add_test(NAME packaging.consumers
         COMMAND ${daybook_python} tests.repo.packaging.packaging_test --source=${PROJECT_SOURCE_DIR}
                 --build=${PROJECT_BINARY_DIR} ${compiler} PackagingTest)
set_tests_properties(packaging.consumers PROPERTIES TIMEOUT 1200 LABELS "system;costly" COST 2000)
# The part of it that compiles nothing.
get_property(modules GLOBAL PROPERTY DAYBOOK_MODULES)
list(TRANSFORM modules REPLACE "^.+$" "$<TARGET_PROPERTY:daybook_\\0,HEADER_SET>" OUTPUT_VARIABLE headers)
add_test(NAME packaging.installed_headers
         COMMAND ${daybook_python} tests.repo.packaging.installed_headers
                 "$<FILTER:${headers};$<TARGET_PROPERTY:daybook_proto,SOURCES>,INCLUDE,\\.h$>"
         COMMAND_EXPAND_LISTS)
set_tests_properties(packaging.installed_headers PROPERTIES TIMEOUT 60 LABELS unit)
add_test(NAME packaging.embedding
         COMMAND ${daybook_python} tests.repo.packaging.embedding_test --source=${PROJECT_SOURCE_DIR}
                 --build=${PROJECT_BINARY_DIR} ${compiler})
set_tests_properties(packaging.embedding PROPERTIES TIMEOUT 900 LABELS "system;costly" COST 400)
# These compile the framework again. They need the program `daybook` alone.
foreach(pair fetched_from_git=FetchedTest subdirectory=SubdirectoryTest)
  string(REPLACE "=" ";" pair ${pair})
  list(POP_FRONT pair name class)
  add_test(NAME packaging.${name}
           COMMAND ${daybook_python} tests.repo.packaging.packaging_test --source=${PROJECT_SOURCE_DIR}
                   --build=${CMAKE_CURRENT_BINARY_DIR} --tool=$<TARGET_FILE:daybook_tool> ${compiler} ${class})
  set_tests_properties(packaging.${name} PROPERTIES TIMEOUT 2400 LABELS rebuild COST 450)
endforeach()

add_test(NAME packaging.workflow COMMAND ${daybook_python} tests.repo.packaging.workflow_test)
set_tests_properties(packaging.workflow PROPERTIES TIMEOUT 300 LABELS "system;costly" SKIP_RETURN_CODE 77)

add_test(NAME packaging.debian_upgrade COMMAND ${daybook_python} tests.repo.packaging.upgrade_test)
set_tests_properties(packaging.debian_upgrade PROPERTIES TIMEOUT 120 LABELS system SKIP_RETURN_CODE 77)

# The Helm chart. These install Helm and Kubernetes with micromamba.
add_test(NAME packaging.chart COMMAND ${daybook_python} tests.repo.packaging.chart_test)
set_tests_properties(packaging.chart PROPERTIES TIMEOUT 900 LABELS "system;costly" SKIP_RETURN_CODE 77)
if(TARGET accounts)
  add_test(NAME packaging.chart_pods
           COMMAND ${daybook_python} tests.repo.packaging.pods_test $<TARGET_FILE:accounts>
                   $<TARGET_FILE:daybook_tool>)
  set_tests_properties(packaging.chart_pods PROPERTIES TIMEOUT 600 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000
                                                       SKIP_RETURN_CODE 77)
endif()

if(NOT TARGET beneficiary)
  return()
endif()
# What operators install.
add_test(NAME packaging.debian_packages
         COMMAND ${daybook_python} tests.repo.packaging.packages_test
                 --build=${PROJECT_BINARY_DIR} --packed=$<TARGET_FILE:daybook_tool>)
set(container ${daybook_python} tests.repo.packaging.container_test
              ${PROJECT_BINARY_DIR}/examples/beneficiary)
add_test(NAME packaging.container_files COMMAND ${container} ContainerTest)
add_test(NAME packaging.container_packages COMMAND ${container} AptTest)
set_tests_properties(packaging.debian_packages PROPERTIES TIMEOUT 600 LABELS "system;costly")
set_tests_properties(packaging.container_files packaging.container_packages PROPERTIES TIMEOUT 300 LABELS system)
# Needs no program: what Prometheus and Grafana are given.
set(monitoring ${daybook_python} tests.repo.packaging.monitoring_test)
add_test(NAME packaging.monitoring COMMAND ${monitoring} MonitoringTest)
add_test(NAME packaging.alert_rules COMMAND ${monitoring} PromtoolTest)
set_tests_properties(packaging.monitoring packaging.alert_rules PROPERTIES TIMEOUT 60 LABELS system)
set_tests_properties(packaging.debian_packages packaging.container_packages packaging.alert_rules
                     PROPERTIES SKIP_RETURN_CODE 77)
