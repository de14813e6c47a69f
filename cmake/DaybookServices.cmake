# The programs of the examples, for `cmake --install` and for Debian packages, which cpack makes. They are a
# component of their own, so that the framework can be installed without them.
set(daybook_services beneficiary beneficiary-switch)
daybook_install_programs(${daybook_services} COMPONENT services)
# Each of these is a component and a package of its own.
set(daybook_integrations daybook-archive)
foreach(program daybook-mongo daybook-tables)
  if(TARGET ${program})
    list(APPEND daybook_integrations ${program})
  endif()
endforeach()
foreach(program IN LISTS daybook_integrations)
  daybook_install_programs(${program} COMPONENT ${program})
endforeach()
if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()
add_dependencies(daybook_installable ${daybook_services} ${daybook_integrations})

# What only the packages have: units, settings, and what Debian requires. `cmake --install` leaves it out.
set(packaging ${PROJECT_SOURCE_DIR}/packaging)
set(generated ${PROJECT_BINARY_DIR}/package)
set(about_beneficiary "Beneficiaries over REST and gRPC, from one directory")
set(about_beneficiary-command "Executes the beneficiary commands that arrive on topics")
set(about_beneficiary-gateway "Turns the changes in BOS's tables into commands")
set(about_beneficiary-query "Queries over beneficiaries, from the events topics")
set(about_beneficiary-switch "Serves client/beneficiaries from BOS or from Daybook")
set(about_daybook-archive "Stores, searches and replays the CloudEvents of Kafka topics")
set(about_daybook-mongo "Publishes the changes of a MongoDB collection as CloudEvents")
set(about_daybook-tables "Captures PostgreSQL tables, and merges them into another database")
# These units run `beneficiary` in a role. The flags are in the unit, so that no settings file can lose them.
set(beneficiary_roles beneficiary-command beneficiary-gateway beneficiary-query)
set(command_beneficiary-command "beneficiary --consume_commands --publish_events --http_address= --grpc_address=")
set(command_beneficiary-gateway "beneficiary --gateway_only")
set(command_beneficiary-query "beneficiary --queries_only")
install(DIRECTORY ${packaging}/connector ${packaging}/monitoring DESTINATION share/beneficiary
        COMPONENT units EXCLUDE_FROM_ALL
        PATTERN *.sh PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
install(DIRECTORY ${packaging}/connector/plugin DESTINATION share/daybook-tables
        COMPONENT daybook-tables-units EXCLUDE_FROM_ALL
        PATTERN *.sh PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
install(FILES ${PROJECT_SOURCE_DIR}/examples/beneficiary/docs/alerts.md DESTINATION share/doc/beneficiary
        COMPONENT units EXCLUDE_FROM_ALL)
set(DAYBOOK_PACKAGE_MAINTAINER "Daybook <packages@daybook.invalid>" CACHE STRING "Maintainer of the Debian packages")
set(about_daybook_tool "Shows, checks and backs up what a service has stored")
function(daybook_install_documents package component)
  install(FILES ${packaging}/debian/copyright DESTINATION share/doc/${package} COMPONENT ${component} EXCLUDE_FROM_ALL)
  set(code "include([[${packaging}/debian/documents.cmake]])
    daybook_install_changelog(${package} ${PROJECT_VERSION} [[${DAYBOOK_PACKAGE_MAINTAINER}]]
                              [[${PROJECT_SOURCE_DIR}/CHANGELOG.md]])")
  foreach(target IN LISTS ARGN)
    string(APPEND code "\ndaybook_install_manual_page([[$<TARGET_FILE:${target}>]] [[${about_${target}}]])")
  endforeach()
  install(CODE "${code}" COMPONENT ${component} EXCLUDE_FROM_ALL)
endfunction()

# Installs the unit PROGRAM-backup and its settings, and adds them to the caller's `conffiles`. It does nothing unless
# the program's own settings offer continuous_backup.
function(daybook_install_backup_unit package component program)
  set(settings_file ${packaging}/etc/${program}.conf)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${settings_file})
  file(READ ${settings_file} settings)
  if(NOT settings MATCHES "\n#continuous_backup = ")
    return()
  endif()
  string(REGEX REPLACE ".*\nadmin_address = ([^\n]+).*" "\\1" admin_address "${settings}")
  configure_file(${packaging}/backup.service.in ${generated}/${program}-backup.service @ONLY)
  configure_file(${packaging}/etc/backup.conf.in ${generated}/${program}-backup.conf @ONLY)
  install(FILES ${generated}/${program}-backup.service DESTINATION lib/systemd/system
          COMPONENT ${component} EXCLUDE_FROM_ALL)
  install(FILES ${generated}/${program}-backup.conf DESTINATION /etc/${package} COMPONENT ${component} EXCLUDE_FROM_ALL)
  set(conffiles "${conffiles}/etc/${package}/${program}-backup.conf\n" PARENT_SCOPE)
endfunction()

# Installs the unit PROGRAM-init, which runs the caller's `command` with --init. It does nothing unless the program's
# own settings name that unit.
function(daybook_install_init_unit package component program)
  file(READ ${packaging}/etc/${program}.conf settings)
  if(settings MATCHES " ${program}-init ")
    configure_file(${packaging}/init.service.in ${generated}/${program}-init.service @ONLY)
    install(FILES ${generated}/${program}-init.service DESTINATION lib/systemd/system
            COMPONENT ${component} EXCLUDE_FROM_ALL)
  endif()
endfunction()

# daybook_service_package(PACKAGE COMPONENT SUMMARY PROGRAM… [ROLES UNIT…]): the units and settings of the programs and
# their roles, and their user.
function(daybook_service_package package component summary)
  cmake_parse_arguments(PARSE_ARGV 3 arg "" "" ROLES)
  set(units ${arg_UNPARSED_ARGUMENTS} ${arg_ROLES})
  set(control ${generated}/${package})
  set(conffiles "")
  foreach(program IN LISTS units)
    set(about ${about_${program}})
    set(command ${program})
    if(program IN_LIST arg_ROLES)
      set(command ${command_${program}})
    endif()
    configure_file(${packaging}/service.in ${generated}/${program}.service @ONLY)
    install(FILES ${generated}/${program}.service DESTINATION lib/systemd/system
            COMPONENT ${component} EXCLUDE_FROM_ALL)
    install(FILES ${packaging}/etc/${program}.conf DESTINATION /etc/${package} COMPONENT ${component} EXCLUDE_FROM_ALL)
    string(APPEND conffiles "/etc/${package}/${program}.conf\n")
    daybook_install_backup_unit(${package} ${component} ${program})
    daybook_install_init_unit(${package} ${component} ${program})
  endforeach()
  file(CONFIGURE OUTPUT ${control}/conffiles CONTENT "${conffiles}")
  list(JOIN units " " programs)
  foreach(script preinst postinst prerm postrm)
    configure_file(${packaging}/debian/${script} ${control}/${script} @ONLY)
  endforeach()
  daybook_install_documents(${package} ${component} ${arg_UNPARSED_ARGUMENTS})
  string(TOUPPER ${package} group)
  set(CPACK_DEBIAN_${group}_PACKAGE_NAME ${package} PARENT_SCOPE)
  set(CPACK_DEBIAN_${group}_PACKAGE_SECTION net PARENT_SCOPE)
  # No library depends on ca-certificates, but every TLS client without a CA file of its own needs them.
  set(CPACK_DEBIAN_${group}_PACKAGE_DEPENDS "adduser, ca-certificates" PARENT_SCOPE)
  set(CPACK_DEBIAN_${group}_PACKAGE_SUGGESTS daybook PARENT_SCOPE)
  set(CPACK_DEBIAN_${group}_PACKAGE_CONTROL_EXTRA
      ${control}/preinst ${control}/postinst ${control}/prerm ${control}/postrm ${control}/conffiles PARENT_SCOPE)
  set(CPACK_COMPONENT_${group}_DESCRIPTION
      "${summary}\n Each service has a systemd unit, which does not start by itself." PARENT_SCOPE)
endfunction()
daybook_service_package(beneficiary units "Services for the beneficiaries of clients" ${daybook_services}
                        ROLES ${beneficiary_roles})
daybook_install_documents(daybook tool-copyright daybook_tool)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "")  # each package has its own
set(CPACK_PACKAGE_CONTACT "${DAYBOOK_PACKAGE_MAINTAINER}")
set(CPACK_PACKAGE_DIRECTORY ${PROJECT_BINARY_DIR}/packages)
set(CPACK_STRIP_FILES ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
    OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_SET_DESTDIR ON)  # for /etc
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_COMPONENTS_ALL services units tool tool-copyright)
foreach(program IN LISTS daybook_integrations)
  daybook_service_package(${program} ${program}-units ${about_${program}} ${program})
  list(APPEND CPACK_COMPONENTS_ALL ${program} ${program}-units)
endforeach()
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_DAYBOOK_PACKAGE_NAME daybook)
set(CPACK_DEBIAN_DAYBOOK_PACKAGE_SECTION utils)
set(CPACK_DEBIAN_DAYBOOK_PACKAGE_DEPENDS ca-certificates)
set(CPACK_DEBIAN_DAYBOOK_PACKAGE_RECOMMENDS "rclone (>= 1.60)")  # for backups to object storage
set(CPACK_COMPONENT_DAYBOOK_DESCRIPTION
    "${about_daybook_tool}\n It works on any service that is built with Daybook.")
include(DaybookDevPackage)
include(CPack)
cpack_add_component_group(beneficiary)
cpack_add_component_group(daybook)
cpack_add_component_group(development)
foreach(program IN LISTS daybook_integrations)
  cpack_add_component_group(${program})
  cpack_add_component(${program} GROUP ${program})
  cpack_add_component(${program}-units GROUP ${program})
endforeach()
foreach(component services units)
  cpack_add_component(${component} GROUP beneficiary)
endforeach()
foreach(component tool tool-copyright)
  cpack_add_component(${component} GROUP daybook)
endforeach()
foreach(component framework framework-documents)
  cpack_add_component(${component} GROUP development)
endforeach()
