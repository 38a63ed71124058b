# Writes the source that holds the pages of the manual. Called with -DROOT, -DOUTPUT and -DFILES, the
# paths of the pages below ROOT, separated by commas. A README is named like its folder.
string(REPLACE "," ";" files "${FILES}")
set(entries "")
foreach(path ${files})
  get_filename_component(topic ${path} NAME_WE)
  get_filename_component(extension ${path} EXT)
  file(READ ${ROOT}/${path} text)
  if(path STREQUAL docs/README.md)
    set(topic manual)
  elseif(topic STREQUAL README)
    get_filename_component(topic ${path} DIRECTORY)
    get_filename_component(topic ${topic} NAME)
  elseif(NOT extension STREQUAL .md)
    get_filename_component(topic ${path} NAME)
    set(text "# ${topic}\n\n```yaml\n${text}```\n")
  endif()
  string(APPEND entries "    {\"${topic}\", \"${path}\", R\"MANUAL(${text})MANUAL\"sv},\n")
endforeach()
file(WRITE ${OUTPUT}
"#include \"exporter/manual/pages.h\"
namespace warden::manual {
namespace {
// With the suffix sv, the compiler need not count the characters, which exceeds Clang's limit.
using namespace std::string_view_literals;
constexpr Page kPages[] = {
${entries}};
}
std::span<const Page> Pages() { return kPages; }
}
")
