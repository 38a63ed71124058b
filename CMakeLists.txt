# The project targets CMake 4.4 and GCC 16. The released artefacts and images are built with Debian 12's own
# CMake 3.25 and GCC 12, so those must keep working: see "Toolchain" in CONTRIBUTING.md.
cmake_minimum_required(VERSION 3.25...4.4)
project(etcd-warden VERSION 0.3.0 LANGUAGES C CXX)

option(WARDEN_TESTS "Build the tests" ON)
option(WARDEN_FUZZ "Build the fuzzers with libFuzzer (clang); without it they replay their corpus" OFF)
option(WARDEN_CLANG_TIDY "Run clang-tidy on every source of the program" OFF)
if(WARDEN_CLANG_TIDY)
  find_program(WARDEN_CLANG_TIDY_PROGRAM NAMES clang-tidy-14 clang-tidy REQUIRED)
endif()
option(WARDEN_WARNINGS_ARE_ERRORS "Do not compile what the compiler warns of" OFF)
option(WARDEN_OPTIMIZE_CORE "In an unoptimized build, still optimize the JSON and database code" OFF)
option(WARDEN_PRECOMPILED "Parse the largest headers of others once for all sources" ON)

# Defaults for a plain `cmake -B build`: an optimized unity build. It uses -O2 like the released binaries.
if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  set_property(CACHE CMAKE_BUILD_TYPE PROPERTY VALUE Release)
  set_property(CACHE CMAKE_C_FLAGS_RELEASE CMAKE_CXX_FLAGS_RELEASE PROPERTY VALUE "-O2 -DNDEBUG")
endif()
option(CMAKE_UNITY_BUILD "Compile the sources of a module together, which is several times faster" ON)
set(CMAKE_UNITY_BUILD_BATCH_SIZE 40 CACHE STRING "Maximum number of sources that are compiled together")

if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${WARDEN_MINIMUM_COMPILER}")
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} has version ${CMAKE_CXX_COMPILER_VERSION}, but this preset needs "
                      "${WARDEN_MINIMUM_COMPILER}. Put a newer one in PATH, and delete ${PROJECT_BINARY_DIR}.")
endif()

set(CMAKE_C_STANDARD 23)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # there are none, and the scan would prevent unity builds
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

include(cmake/dependencies.cmake)
include(cmake/civetweb.cmake)
include(cmake/jobs.cmake)
include(cmake/precompiled.cmake)
include(cmake/static.cmake)

# gold links the binary and the forty test programs in half the time. It cannot link a static PIE.
include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=gold WARDEN_HAS_GOLD)
if(WARDEN_HAS_GOLD AND CMAKE_BUILD_TYPE STREQUAL "Debug" AND NOT WARDEN_STATIC
   AND NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize")
  add_link_options(-fuse-ld=gold)
endif()

# Debian's Abseil includes <ciso646>, which libstdc++ answers with a #warning.
add_compile_options($<$<COMPILE_LANG_AND_ID:CXX,GNU>:-Wno-cpp>)

# libstdc++ implements std::is_constant_evaluated() with `if consteval`, which Clang 14 folds to true at run time too.
# Strings would then be copied and compared byte by byte. Without the macro, libstdc++ uses a builtin that works.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 15)
  add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-U__cpp_if_consteval>)
endif()

# Warnings are for our own code; the generated and the third-party sources are built without them.
add_library(warden_options INTERFACE)
target_compile_options(warden_options INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor
                                                -Woverloaded-virtual
                                                # Fields with a default need no initializer.
                                                -Wno-missing-field-initializers)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # g++ 12 is wrong about what std::function passes on, once it optimizes; the sanitizers know better.
  target_compile_options(warden_options INTERFACE -Wno-maybe-uninitialized)
  # GCC 16 reports each initializer list in a branch of ?: as dangling.
  target_compile_options(warden_options INTERFACE -Wno-dangling-pointer)
endif()
if(WARDEN_WARNINGS_ARE_ERRORS)
  target_compile_options(warden_options INTERFACE -Werror)
endif()
target_include_directories(warden_options INTERFACE ${PROJECT_SOURCE_DIR})
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  target_compile_options(warden_options INTERFACE -Wthread-safety)
endif()
# The manual and the Kubernetes schema are long literals.
target_compile_options(warden_options INTERFACE -Wno-overlength-strings)

add_subdirectory(exporter)
include(cmake/install.cmake)
if(WARDEN_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
add_subdirectory(tests/long/bench)
