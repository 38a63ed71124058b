# One member on a kubeadm node is in the tier ci, and clusters of three are in full.
function(warden_unconfigured_test name case)
  warden_add_test(${name}
    COMMAND ${Python3_EXECUTABLE} -B -m unittest --verbose long.unconfigured.tasks_test.Tasks.${case}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/tests)
  set_tests_properties(${name} PROPERTIES
    LABELS slow
    COST 20
    TIMEOUT 1200
    ENVIRONMENT WARDEN_BINARY=${warden_program})
  warden_skips(${name} "only root can make namespaces" "etcd 3.[0-9] is not here")
endfunction()

warden_unconfigured_test(unconfigured_smoke test_a_single_kubeadm_node)
warden_unconfigured_test(unconfigured test_aged_clusters)
