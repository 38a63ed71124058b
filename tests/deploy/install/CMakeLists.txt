# The installed program, with a real etcd.

warden_add_test(install
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/install_test.py --verbose)
set_tests_properties(install PROPERTIES
  LABELS slow
  ENVIRONMENT WARDEN_BINARY=${CMAKE_BINARY_DIR}/etcd-warden)
