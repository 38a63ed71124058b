# Histories of backups and what must hold for them: for the unit tests, and for the program of `run`
# beside this file.
add_library(warden_test_retention STATIC history.cc life.cc oracle.cc properties.cc)
target_link_libraries(warden_test_retention PUBLIC warden_backup PRIVATE warden_options)

add_executable(retain campaign.cc)
target_link_libraries(retain PRIVATE warden_test_retention warden_options)
