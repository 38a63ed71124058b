# See README.md. The table is in the tier full, and the others in ci.
foreach(part running smoke table)
  warden_add_test(misconfigurations_${part}
    COMMAND ${Python3_EXECUTABLE} -B -m unittest --verbose long.misconfigurations.${part}_test
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/tests)
  set_tests_properties(misconfigurations_${part} PROPERTIES
    LABELS slow
    PROCESSORS 2
    TIMEOUT 1800
    ENVIRONMENT WARDEN_BINARY=${warden_program})
  warden_skips(misconfigurations_${part} "only root can make namespaces" "no etcd 3\\.[0-9]+ is here")
endforeach()
