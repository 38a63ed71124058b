# The Helm chart, the plain manifests and their walk-through in deploy/, by helm, kubeconform and
# kubectl, which tests/deploy/tools/build makes.

foreach(subject application chart compose config dependencies files install manifests monitoring
                node node_mounts node_tools prepare_chart publish released_values rule_overrides)
  warden_add_test(deploy.${subject}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py
            --verbose)
  set_tests_properties(deploy.${subject} PROPERTIES
    TIMEOUT 600
    ENVIRONMENT WARDEN_BINARY=${warden_program})
  # In the words of support.py and node_test.py.
  warden_skips(deploy.${subject} "deploy tools are not here" "only root can ")
endforeach()
set(templates ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/rule_templates_test.py --verbose)
warden_add_test(deploy.rule_templates COMMAND ${templates} Command)
warden_add_test(deploy.chart_rule_templates COMMAND ${templates} Chart)
set_tests_properties(deploy.rule_templates deploy.chart_rule_templates PROPERTIES
  ENVIRONMENT WARDEN_BINARY=${warden_program})
warden_skips(deploy.chart_rule_templates "deploy tools are not here")
# This test takes half a minute, so it must not start last.
set_tests_properties(deploy.install PROPERTIES COST 50)
# These start real servers.
set_tests_properties(deploy.node PROPERTIES LABELS slow)
warden_add_smoke_and_rest(deploy.pod pod_test.py Installations.test_with_a_password)
foreach(test deploy.pod deploy.pod_smoke)
  set_tests_properties(${test} PROPERTIES LABELS slow TIMEOUT 600 COST 10 ENVIRONMENT WARDEN_BINARY=${warden_program})
  warden_skips(${test} "deploy tools are not here" "no S3 server is here")
endforeach()

# The Debian package, the commands of the manual, a restore and the runbooks, on a Debian 12 that tests/deploy/debian-root
# makes and the tests boot.
warden_add_smoke_and_rest(deploy.debian debian_test.py Service.test_snapshots_copies_and_drills_work_in_there)
set(booting manual procedures reconfigure recover renewal restore runbooks settings upgrade)
foreach(subject IN LISTS booting)
  warden_add_test(deploy.${subject}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py
            --verbose)
endforeach()
foreach(subject debian debian_smoke ${booting})
  set_tests_properties(deploy.${subject} PROPERTIES
    LABELS slow
    TIMEOUT 900
    COST 60
    RESOURCE_LOCK debian-root
    ENVIRONMENT WARDEN_BINARY=${warden_program})
  warden_skips(deploy.${subject} "no Debian root is here" "only root can boot")  # in the words of lab/debian.py
endforeach()
# Only this one runs without `tests/run --packaging`.
set_property(TEST deploy.debian_smoke APPEND PROPERTY ENVIRONMENT WARDEN_PACKAGING=yes)
set_tests_properties(deploy.debian_smoke PROPERTIES COST 100)
set_tests_properties(deploy.procedures PROPERTIES TIMEOUT 2400 COST 100)
# The locks only bound the load. These tests mostly wait, so two queues of about equal length run side by side.
set_tests_properties(deploy.procedures deploy.recover deploy.reconfigure PROPERTIES RESOURCE_LOCK debian-cluster)

# The container images, which tests/deploy/image_test.py has deploy/container/build make and runs.
warden_add_test(deploy.image
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/image_test.py --verbose)
set_tests_properties(deploy.image PROPERTIES
  LABELS slow
  TIMEOUT 900
  ENVIRONMENT WARDEN_BINARY=${warden_program})
warden_skips(deploy.image "no container builder is here")  # in the words of the test
