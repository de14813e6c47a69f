# cmake "-DSCRIPTS=path;path" -DOUT=file.cc -DROOT=repository -P embed_page.cmake
#
# Puts the style sheet and the scripts into index.html, and writes the source file that defines PageText().
# They must be ASCII, because the text is cut into pieces at arbitrary bytes.
file(READ page/page.css STYLE)
foreach(script IN LISTS SCRIPTS)
  file(READ ${script} text)
  string(APPEND SCRIPT "${text}")
endforeach()
file(READ page/index.html page)
string(REPLACE "{STYLE}" "${STYLE}" page "${page}")
string(REPLACE "{SCRIPT}" "${SCRIPT}" page "${page}")
set(IN "${OUT}.html")
file(WRITE "${IN}" "${page}")
set(HEADER daybook/console/internal/page_text.h)
set(NAMESPACE daybook::console::internal)
set(FUNCTION PageText)
include("${ROOT}/cmake/embed_text.cmake")
