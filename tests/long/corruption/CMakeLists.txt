# The program of `run` beside this file, which gives it snapshots of real etcd servers.
add_executable(corrupt campaign.cc content.cc damage.cc judge.cc workers.cc)
target_link_libraries(corrupt PRIVATE warden_mvcc OpenSSL::Crypto warden_options)

# Says that the campaign works; its size is of no use but to be quick.
warden_add_test(corruption.short
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --short --seed=1 --build-dir=${CMAKE_BINARY_DIR})
set_tests_properties(corruption.short PROPERTIES LABELS slow TIMEOUT 600)
