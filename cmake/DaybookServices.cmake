# The programs of the Beneficiary service, for `cmake --install` and for Debian packages, which cpack makes. They are a
# component of their own, so that the framework can be installed without them.
set(daybook_services beneficiary beneficiary-command beneficiary-gateway beneficiary-query beneficiary-switch)
install(TARGETS ${daybook_services} RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT services)
if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()
add_dependencies(daybook_installable ${daybook_services})

# What only the packages have: units, settings, and what Debian requires. `cmake --install` leaves it out.
set(packaging ${PROJECT_SOURCE_DIR}/packaging)
set(generated ${PROJECT_BINARY_DIR}/package)
set(about_beneficiary "Beneficiaries over REST and gRPC, from one directory")
set(about_beneficiary-command "Executes the beneficiary commands that arrive on topics")
set(about_beneficiary-gateway "Turns the changes in BOS's tables into commands")
set(about_beneficiary-query "Queries over beneficiaries, from the events topics")
set(about_beneficiary-switch "Serves client/beneficiaries from BOS or from Daybook")
set(conffiles "")
foreach(program IN LISTS daybook_services)
  set(about ${about_${program}})
  configure_file(${packaging}/service.in ${generated}/${program}.service @ONLY)
  install(FILES ${generated}/${program}.service DESTINATION lib/systemd/system COMPONENT units EXCLUDE_FROM_ALL)
  install(FILES ${packaging}/etc/${program}.conf DESTINATION /etc/beneficiary COMPONENT units EXCLUDE_FROM_ALL)
  string(APPEND conffiles "/etc/beneficiary/${program}.conf\n")
endforeach()
install(DIRECTORY ${packaging}/connector ${packaging}/monitoring DESTINATION share/beneficiary
        COMPONENT units EXCLUDE_FROM_ALL
        PATTERN *.sh PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
install(FILES ${PROJECT_SOURCE_DIR}/examples/beneficiary/docs/alerts.md DESTINATION share/doc/beneficiary
        COMPONENT units EXCLUDE_FROM_ALL)
file(CONFIGURE OUTPUT ${generated}/conffiles CONTENT "${conffiles}")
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
daybook_install_documents(beneficiary units ${daybook_services})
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
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_BENEFICIARY_PACKAGE_NAME beneficiary)
set(CPACK_DEBIAN_BENEFICIARY_PACKAGE_SECTION net)
# No library depends on ca-certificates, but every TLS client without a CA file of its own needs them.
set(CPACK_DEBIAN_BENEFICIARY_PACKAGE_DEPENDS "adduser, ca-certificates")
set(CPACK_DEBIAN_BENEFICIARY_PACKAGE_SUGGESTS daybook)
set(CPACK_DEBIAN_BENEFICIARY_PACKAGE_CONTROL_EXTRA
    ${packaging}/debian/postinst ${packaging}/debian/prerm ${packaging}/debian/postrm ${generated}/conffiles)
set(CPACK_COMPONENT_BENEFICIARY_DESCRIPTION
    "Services for the beneficiaries of clients\n Each is a systemd unit, which does not start by itself.")
set(CPACK_DEBIAN_DAYBOOK_PACKAGE_NAME daybook)
set(CPACK_DEBIAN_DAYBOOK_PACKAGE_SECTION utils)
set(CPACK_DEBIAN_DAYBOOK_PACKAGE_DEPENDS ca-certificates)
set(CPACK_COMPONENT_DAYBOOK_DESCRIPTION
    "${about_daybook_tool}\n It works on any service that is built with Daybook.")
include(CPack)
cpack_add_component_group(beneficiary)
cpack_add_component_group(daybook)
foreach(component services units)
  cpack_add_component(${component} GROUP beneficiary)
endforeach()
foreach(component tool tool-copyright)
  cpack_add_component(${component} GROUP daybook)
endforeach()
