# See README.md.
warden_add_test(upgrades
  COMMAND ${Python3_EXECUTABLE} -B -m unittest --verbose long.upgrades.table_test
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/tests)
set_tests_properties(upgrades PROPERTIES
  LABELS slow
  PROCESSORS 2
  TIMEOUT 1800
  ENVIRONMENT WARDEN_BINARY=${warden_program})
warden_skips(upgrades "only root can make namespaces" "no etcd 3\\.[0-9]+ is here")
