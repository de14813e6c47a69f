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
set(about_beneficiary-command "Executes the commands of beneficiaries that come on topics")
set(about_beneficiary-gateway "Turns the changes in BOS's tables into commands")
set(about_beneficiary-query "Queries over beneficiaries, from the events topics")
set(about_beneficiary-switch "Answers client/beneficiaries from BOS or from Daybook")
set(conffiles "")
foreach(program IN LISTS daybook_services)
  set(about ${about_${program}})
  configure_file(${packaging}/service.in ${generated}/${program}.service @ONLY)
  install(FILES ${generated}/${program}.service DESTINATION lib/systemd/system COMPONENT units EXCLUDE_FROM_ALL)
  install(FILES ${packaging}/etc/${program}.conf DESTINATION /etc/beneficiary COMPONENT units EXCLUDE_FROM_ALL)
  string(APPEND conffiles "/etc/beneficiary/${program}.conf\n")
endforeach()
install(DIRECTORY ${packaging}/monitoring DESTINATION share/beneficiary COMPONENT units EXCLUDE_FROM_ALL)
install(FILES ${PROJECT_SOURCE_DIR}/docs/how-to/monitor.md DESTINATION share/doc/beneficiary COMPONENT units
        EXCLUDE_FROM_ALL)
file(CONFIGURE OUTPUT ${generated}/conffiles CONTENT "${conffiles}")
install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION share/doc/beneficiary RENAME copyright COMPONENT units
        EXCLUDE_FROM_ALL)
install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION share/doc/daybook RENAME copyright COMPONENT tool-copyright
        EXCLUDE_FROM_ALL)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "")  # each package has its own
set(CPACK_PACKAGE_CONTACT "Daybook <daybook@localhost>")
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
set(CPACK_DEBIAN_BENEFICIARY_PACKAGE_DEPENDS adduser)
set(CPACK_DEBIAN_BENEFICIARY_PACKAGE_SUGGESTS daybook)
set(CPACK_DEBIAN_BENEFICIARY_PACKAGE_CONTROL_EXTRA
    ${packaging}/debian/postinst ${packaging}/debian/prerm ${packaging}/debian/postrm ${generated}/conffiles)
set(CPACK_COMPONENT_BENEFICIARY_DESCRIPTION
    "Services for the beneficiaries of clients\n Each is a systemd unit, which does not start by itself.")
set(CPACK_DEBIAN_DAYBOOK_PACKAGE_NAME daybook)
set(CPACK_DEBIAN_DAYBOOK_PACKAGE_SECTION utils)
set(CPACK_COMPONENT_DAYBOOK_DESCRIPTION
    "Shows, checks and backs up what a service has stored\n It works on any service that is built with Daybook.")
include(CPack)
cpack_add_component_group(beneficiary)
cpack_add_component_group(daybook)
foreach(component services units)
  cpack_add_component(${component} GROUP beneficiary)
endforeach()
foreach(component tool tool-copyright)
  cpack_add_component(${component} GROUP daybook)
endforeach()
