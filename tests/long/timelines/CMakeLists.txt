# Three seeds of `tests/run --timelines`.
warden_add_test(timelines_smoke
  COMMAND ${Python3_EXECUTABLE} -B -m unittest --verbose long.timelines.smoke_test
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/tests)
set_tests_properties(timelines_smoke PROPERTIES
  LABELS slow
  COST 100
  TIMEOUT 1800
  ENVIRONMENT WARDEN_BINARY=${warden_program})
warden_skips(timelines_smoke "only root can make namespaces" "cannot be shifted")
