cmake_minimum_required(VERSION 3.25)
project(etcd-warden VERSION 0.1.0 LANGUAGES C CXX)

option(WARDEN_TESTS "Build the tests" ON)
option(WARDEN_FUZZ "Build the fuzzers with libFuzzer (clang); without it they replay their corpus" OFF)
option(WARDEN_CLANG_TIDY "Run clang-tidy on every source of the program" OFF)
if(WARDEN_CLANG_TIDY)
  find_program(WARDEN_CLANG_TIDY_PROGRAM NAMES clang-tidy-14 clang-tidy REQUIRED)
endif()
option(WARDEN_WARNINGS_ARE_ERRORS "Do not compile what the compiler warns of" ON)
option(WARDEN_QUICK_BUILD "Compile faster: optimize only the modules that compute" OFF)
option(WARDEN_PRECOMPILED "Parse the largest headers of others once for all sources" ON)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

include(cmake/dependencies.cmake)
include(cmake/jobs.cmake)
include(cmake/precompiled.cmake)
include(cmake/static.cmake)

# Warnings are for our own code; the generated and the third-party sources are built without them.
add_library(warden_options INTERFACE)
target_compile_options(warden_options INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor
                                                -Woverloaded-virtual
                                                # Fields with a default need no initializer.
                                                -Wno-missing-field-initializers)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # g++ 12 is wrong about what std::function passes on, once it optimizes; the sanitizers know better.
  target_compile_options(warden_options INTERFACE -Wno-maybe-uninitialized)
endif()
if(WARDEN_WARNINGS_ARE_ERRORS)
  target_compile_options(warden_options INTERFACE -Werror)
endif()
target_include_directories(warden_options INTERFACE ${PROJECT_SOURCE_DIR})
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  target_compile_options(warden_options INTERFACE -Wthread-safety)
endif()

add_subdirectory(exporter)
include(cmake/install.cmake)
if(WARDEN_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
add_subdirectory(tests/long/bench)
