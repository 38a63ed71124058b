# A selection of `tests/run --sabotage`.
warden_add_test(sabotage_smoke
  COMMAND ${Python3_EXECUTABLE} -B -m unittest --verbose long.sabotage.smoke_test
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/tests)
set_tests_properties(sabotage_smoke PROPERTIES
  LABELS slow
  COST 200
  PROCESSORS 2
  TIMEOUT 1800
  ENVIRONMENT WARDEN_BINARY=${warden_program})
warden_skips(sabotage_smoke "only root can make namespaces" "no S3 server is here"
  "deploy tools are not here" "cannot be shifted")
