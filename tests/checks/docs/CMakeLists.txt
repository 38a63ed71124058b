# The pages of the repository and of the manual that the daemon serves.

foreach(subject cli configuration metrics pages served)
  warden_add_test(docs.${subject}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py --verbose)
  set_tests_properties(docs.${subject} PROPERTIES
    ENVIRONMENT WARDEN_BINARY=${warden_program})
endforeach()
