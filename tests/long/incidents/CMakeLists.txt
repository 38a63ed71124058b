# The table of incidents: README.md. The full run has the newest version of etcd.
foreach(version 3.4 3.5 3.6 3.7)
  string(REPLACE . _ suffix ${version})
  warden_add_test(incidents.${suffix}
    COMMAND ${Python3_EXECUTABLE} -B -m unittest --verbose long.incidents.table_test
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/tests)
  # The verdicts depend on the timers of etcd, which other tests could delay.
  set_tests_properties(incidents.${suffix} PROPERTIES
    LABELS slow
    RUN_SERIAL TRUE
    TIMEOUT 1800
    ENVIRONMENT "WARDEN_BINARY=${warden_program};WARDEN_ETCD_VERSION=${version}")
  warden_skips(incidents.${suffix} "only root can make namespaces" "no etcd 3\\.[0-9]+ is here")
endforeach()
set_property(TEST incidents.3_4 incidents.3_5 incidents.3_6 APPEND PROPERTY LABELS thorough)

warden_add_test(incidents.verdicts
  COMMAND ${Python3_EXECUTABLE} -B -m unittest --verbose long.incidents.verdicts_test
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/tests)
