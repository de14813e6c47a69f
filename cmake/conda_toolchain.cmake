# Builds with the compiler and the libraries of a conda-forge environment, and with none of the system's libraries.
# ./dev copies this file into the environment, as daybook.cmake.
set(DAYBOOK_CONDA_PREFIX ${CMAKE_CURRENT_LIST_DIR})

set(CMAKE_C_COMPILER ${DAYBOOK_CONDA_PREFIX}/bin/gcc)
set(CMAKE_CXX_COMPILER ${DAYBOOK_CONDA_PREFIX}/bin/g++)
list(APPEND CMAKE_PREFIX_PATH ${DAYBOOK_CONDA_PREFIX})
set(CMAKE_IGNORE_PREFIX_PATH / /usr /usr/local)
