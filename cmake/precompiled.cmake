# The headers of others that most sources include, parsed once for all of them. Every source still
# includes what it uses: the preset `clang` builds without this.
set(warden_large_headers <algorithm> <chrono> <filesystem> <functional> <map> <memory> <optional>
                         <set> <string> <thread> <variant> <vector> <fmt/core.h> <nlohmann/json.hpp>)

# Our own headers that most modules include, directly or not. Editing one of them rebuilds those modules anyway.
set(warden_ground_headers base/clock.h base/env.h base/environment.h base/files.h base/finding.h base/json.h
                          base/log.h base/mutex.h base/number.h base/record.h base/record_store.h base/result.h
                          base/sha256.h base/text.h base/wording.h config/config.h)
# For `backup` and the modules that build on it. These headers instantiate many templates, so precompiling them
# saves about two seconds in each source.
set(warden_store_headers ${warden_ground_headers} backup/catalogue.h backup/changes.h backup/manifest.h
                         backup/summary_cache.h etcd/cluster.h etcd/view.h metrics/instruments.h offsite/copy.h
                         snapshot/take.h)
list(TRANSFORM warden_ground_headers PREPEND ${PROJECT_SOURCE_DIR}/exporter/)
list(TRANSFORM warden_store_headers PREPEND ${PROJECT_SOURCE_DIR}/exporter/)
# CMake would mark them as system headers, which turns off their warnings and the thread-safety analysis.
set(CMAKE_PCH_PROLOGUE "")

# Some libraries ask for this flag and some do not, and all who share the headers have to agree.
add_compile_options(-pthread)

# A package upgrade gives system headers an old timestamp. Ninja then keeps the precompiled headers, and Clang
# refuses to use them. The same happens when the lists above change, because CMake dates the generated header like
# the first one in its list. Deleting them makes the next build succeed.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  file(GLOB warden_pchs ${PROJECT_BINARY_DIR}/exporter/CMakeFiles/*/*.pch ${PROJECT_BINARY_DIR}/tests/*/CMakeFiles/*/*.pch)
  foreach(pch IN LISTS warden_pchs)
    execute_process(COMMAND ${CMAKE_CXX_COMPILER} -cc1 -x c++ -std=c++2b -verify-pch ${pch}
                    RESULT_VARIABLE is_stale ERROR_QUIET)
    if(is_stale OR ${CMAKE_CURRENT_LIST_FILE} IS_NEWER_THAN ${pch})
      file(REMOVE ${pch})
    endif()
  endforeach()
endif()

# warden_precompile(TARGET HEADER...): the large headers and these, for this target and for those that
# name it here: warden_precompile(OTHER FROM TARGET). Both are libraries or both are programs, which are
# compiled differently.
function(warden_precompile target)
  # Of what uses them ccache would keep next to nothing.
  if(NOT WARDEN_PRECOMPILED OR CMAKE_CXX_COMPILER_LAUNCHER MATCHES ccache)
    return()
  endif()
  cmake_parse_arguments(ARG "" "FROM" "" ${ARGN})
  if(ARG_FROM)
    target_precompile_headers(${target} REUSE_FROM ${ARG_FROM})
  else()
    target_precompile_headers(${target} PRIVATE ${warden_large_headers} ${ARG_UNPARSED_ARGUMENTS})
  endif()
endfunction()
