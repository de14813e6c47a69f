# Installs the documents that Debian policy requires of a package: a changelog, and a manual page for each program,
# generated from its --help. cpack runs this at install time, so the programs exist.

function(daybook_install_compressed path text)
  set(file "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/share/${path}")
  file(WRITE "${file}" "${text}")
  execute_process(COMMAND gzip --best --no-name --force "${file}" COMMAND_ERROR_IS_FATAL ANY)
  file(CHMOD "${file}.gz" PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
endfunction()

function(daybook_install_changelog package version maintainer news)
  string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)
  daybook_install_compressed(doc/${package}/changelog
    "${package} (${version}) stable; urgency=medium\n\n  * NEWS.gz lists the changes.\n\n -- ${maintainer}  ${date}\n")
  file(READ "${news}" text)
  daybook_install_compressed(doc/${package}/NEWS "${text}")
endfunction()

function(daybook_install_manual_page program about)
  cmake_path(GET program FILENAME name)
  execute_process(COMMAND "${program}" --help OUTPUT_VARIABLE help COMMAND_ERROR_IS_FATAL ANY)
  string(REPLACE "\\" "\\e" help "\n${help}")
  string(REPLACE "-" "\\-" help "${help}")
  string(REGEX REPLACE "\n([.'])" "\n\\\\&\\1" help "${help}")
  # A setting and its description become a tagged paragraph, so that long lines wrap.
  string(REGEX REPLACE "\n  (\\\\-\\\\-[^\n]*)\n      " "\n.TP\n\\1\n\\\\&" help "${help}")
  string(REGEX REPLACE "\n\n([A-Z][A-Za-z -]*):\n" "\n.SS \\1\n" help "${help}")
  string(TOUPPER ${name} title)
  daybook_install_compressed(man/man1/${name}.1
    ".TH ${title} 1\n.ad l\n.SH NAME\n${name} \\- ${about}\n.SH DESCRIPTION${help}")
endfunction()
