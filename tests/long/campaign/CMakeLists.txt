# The campaign: README.md. `tests/run --campaign --minutes N` plays new seeds.

function(warden_campaign_test name)
  warden_add_test(campaign.${name}
    COMMAND ${Python3_EXECUTABLE} -B -m unittest --verbose long.campaign.${name}_test
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/tests)
endfunction()

warden_campaign_test(judges)
warden_campaign_test(plan)

warden_campaign_test(liar)
warden_campaign_test(installers)
warden_campaign_test(seeds)
warden_campaign_test(disasters)
warden_campaign_test(undo)
warden_campaign_test(evidence)
warden_campaign_test(repository)
warden_campaign_test(places)
warden_campaign_test(storage)
warden_campaign_test(without_ssh)
set_tests_properties(campaign.liar campaign.installers campaign.seeds campaign.disasters campaign.undo
  campaign.evidence campaign.repository campaign.storage campaign.places campaign.without_ssh PROPERTIES
  LABELS slow
  PROCESSORS 2 # each plays several clusters at once
  TIMEOUT 1900 # the campaign ends a seed after 1800 s, and says where it was
  ENVIRONMENT WARDEN_BINARY=${warden_program})
# The checks allow the program a few seconds of delay, which other tests could use up.
set_tests_properties(campaign.installers campaign.seeds campaign.disasters PROPERTIES RUN_SERIAL TRUE)
warden_skips(campaign.liar "only root can make namespaces")
foreach(name installers disasters undo evidence places without_ssh)
  warden_skips(campaign.${name} "only root can make namespaces" "no etcd 3\\.[0-9]+ is here")
endforeach()
warden_skips(campaign.storage "only root can make namespaces" "no object stores are here")
warden_skips(campaign.repository
  "only root can make namespaces" "no etcd 3\\.[0-9]+ is here" "no S3 server is here")
warden_skips(campaign.seeds
  "only root can make namespaces" "no etcd 3\\.[0-9]+ is here" "no S3 server is here")
