# shellcheck shell=bash
# The part of ./dev that provides the compiler and the libraries. They come from one of two sources:
#
#   system   the g++ and cmake on the PATH, and the machine's own packages. On Debian, the missing ones of packages.txt
#            are installed, or listed.
#   conda    the conda-forge environment of environment.yml, in the user's cache. It needs no root.

readonly packages_file=cmake/packages.txt environment_file=cmake/environment.yml
readonly tested_systems='debian-12 debian-13' ci_system=debian-12
readonly gcc_min=16 cmake_min=4.4

# Sets deps (the source), builds (the folder of its builds) and, for conda, environment.
choose_libraries() {
  deps=${DAYBOOK_DEPS:-$(default_source)}
  case $deps in
    system) builds=build ;;
    conda) builds=build/conda && enter_environment ;;
    *) die "$exit_usage" "DAYBOOK_DEPS is '$deps'. Set it to system or conda, or unset it to let ./dev choose." ;;
  esac
  export DAYBOOK_DEPS=$deps DAYBOOK_BUILDS=$builds
}

# A tested system serves if it has the toolchain, and its packages are installed or this user can install them.
default_source() {
  if is_tested_system && [[ ! $(toolchain_faults) ]] && [[ $EUID -eq 0 || ! $(missing_packages build) ]]; then
    echo system
  else
    echo conda
  fi
}

system_name() { (ID='' VERSION_ID='' && . /etc/os-release 2>/dev/null && echo "$ID-$VERSION_ID") || echo unknown; }

is_tested_system() { [[ " $tested_systems " == *" $(system_name) "* ]]; }

# install_packages [PART…]: what every build needs, and these parts of packages.txt.
install_packages() {
  if [[ $deps == conda ]]; then
    create_environment "$@"
    return
  fi
  require_toolchain
  if command -v dpkg-query >/dev/null; then
    install_debian_packages "$@"
  else
    say "this is not Debian: $packages_file names what must be installed; continuing without a check"
  fi
}

# install_with_linters [PART…]: the same, and the part lint if apt offers it.
install_with_linters() {
  if [[ $deps == system ]]; then
    if ! apt-cache show clang-22 >/dev/null 2>&1; then install_packages "$@"; fi  # fetches missing or old lists
    if apt-cache show clang-format-22 2>/dev/null | grep '^Filename:' >/dev/null; then set -- "$@" lint; fi
  fi
  install_packages "$@"
}

# --- system ----------------------------------------------------------------------------------------------------------

# is_at_least VERSION MINIMUM
is_at_least() { printf '%s\n' "$2" "$1" | sort --check=quiet --version-sort; }

gcc_version() { g++ -dumpfullversion 2>/dev/null || true; }

# One line for each reason why the programs on the PATH cannot build Daybook with the system's libraries.
toolchain_faults() {
  local gcc cmake
  gcc=$(gcc_version)
  cmake=$(cmake --version 2>/dev/null | sed -n 's/^cmake version //p' || true)
  if ! is_at_least "$gcc" "$gcc_min"; then
    echo "  g++ is ${gcc:-missing, or not GCC}"
  elif [[ $(g++ -print-sysroot) == /?* ]]; then
    echo "  g++ has a sysroot of its own, so it does not see the system's libraries"
  fi
  if ! is_at_least "$cmake" "$cmake_min"; then echo "  cmake is ${cmake:-missing}"; fi
}

require_toolchain() {
  local faults
  faults=$(toolchain_faults)
  if [[ ! $faults ]]; then return; fi
  die "$exit_packages" "DAYBOOK_DEPS=system needs GCC $gcc_min and CMake $cmake_min or later on the PATH, but:" "" \
    "$faults" "" "Unset DAYBOOK_DEPS to use conda-forge's compiler and libraries instead." \
    "To keep Debian's libraries, run cmake/install_toolchain.sh as root."
}

# missing_packages PART…: the lines of these parts of packages.txt for which no alternative is installed.
missing_packages() {
  local -A installed=() listed=()
  local line name names status wanted='' parts=" $* "
  # A package also counts for those that it provides.
  while read -r status names; do
    if [[ $status != ii* ]]; then continue; fi
    for name in ${names//,/ }; do installed[$name]=1; done
  done < <(dpkg-query --show --showformat='${db:Status-Abbrev} ${Package} ${Provides}\n' 2>/dev/null)
  while read -r line; do
    if [[ $line =~ ^\#\ ([a-z0-9]+): ]]; then
      if [[ $parts == *" ${BASH_REMATCH[1]} "* ]]; then wanted=1; else wanted=''; fi
    elif [[ $wanted && $line && $line != \#* && ! ${listed[$line]:-} ]]; then
      listed[$line]=1
      for name in ${line//|/ }; do
        if [[ ${installed[$name]:-} ]]; then continue 2; fi
      done
      printf '%s\n' "$line"
    fi
  done <"$packages_file"
}

# debian_command PART…: the command with which an ordinary user installs what is missing.
debian_command() {
  echo "  sudo apt-get update && sudo apt-get satisfy --yes --no-install-recommends '$(missing_list "$@")'"
}

# missing_list PART…: the missing packages of the build and of these parts, as apt-get satisfy takes them.
missing_list() { missing_packages build "$@" | sed '$!s/$/, /' | tr -d '\n'; }

install_debian_packages() {
  local named
  named=$(missing_list "$@")
  if [[ ! $named ]]; then return; fi
  if [[ $EUID -ne 0 ]]; then
    die "$exit_packages" "These Debian packages are missing. Install them, then run ./dev again:" "" \
      "$(debian_command "$@")" "" "Without root, set DAYBOOK_DEPS=conda to use conda-forge's packages instead."
  fi
  say "installing packages: $named"
  export DEBIAN_FRONTEND=noninteractive
  local install=(apt-get satisfy --yes --quiet --no-install-recommends "$named")
  # The second try is for a package list that is too old to find the files.
  if "${install[@]}" >&2 || { apt-get update --quiet >&2 && "${install[@]}" >&2; }; then return; fi
  die "$exit_packages" "apt-get could not install: $named" \
    "See apt-get's message above, or set DAYBOOK_DEPS=conda to use conda-forge's packages instead."
}

# --- conda -----------------------------------------------------------------------------------------------------------

# The folder is named after the pinned packages, so clones of different releases can share the cache.
enter_environment() {
  local pins
  pins=$(sed -E 's/ *#.*//; /^$/d' "$environment_file" | sha256sum)
  environment=${XDG_CACHE_HOME:-$HOME/.cache}/daybook/conda-${pins:0:12}
  export PATH=$environment/bin:$PATH CXX=$environment/bin/g++ CMAKE_TOOLCHAIN_FILE=$environment/daybook.cmake
  if [[ ! -d /usr/share/zoneinfo ]]; then export TZDIR=${TZDIR:-$environment/share/zoneinfo}; fi
  # An activated environment of the user's own would mix its libraries into the build.
  unset CC CFLAGS CPPFLAGS CXXFLAGS LDFLAGS CMAKE_ARGS CMAKE_PREFIX_PATH
}

# create_environment [PART…]: creates it unless it is complete. The toolchain file marks a complete one.
create_environment() {
  if [[ ! -f $CMAKE_TOOLCHAIN_FILE ]]; then
    check_environment_can_be_created "$@"
    mkdir -p "${environment%/*}"
    (flock 9 && run_micromamba) 9>"$environment.lock"
  fi
  copy_toolchain
  local part
  for part in "$@"; do
    case $part in
      clang | lint | system) ;;  # the tests that need these programs are skipped without them
      *) say "the environment lacks the programs under '$part' in $packages_file, so they must be on the PATH" ;;
    esac
  done
}

copy_toolchain() {
  if [[ -f $CMAKE_TOOLCHAIN_FILE && $(<cmake/conda_toolchain.cmake) == "$(<"$CMAKE_TOOLCHAIN_FILE")" ]]; then return; fi
  cp cmake/conda_toolchain.cmake "$CMAKE_TOOLCHAIN_FILE"
}

run_micromamba() {
  if [[ -f $CMAKE_TOOLCHAIN_FILE ]]; then return; fi  # another ./dev held the lock
  say "creating $environment from conda-forge (once): a download of 400 MB, and 2 GB on disk"
  rm -rf -- "$environment"  # what an interrupted attempt left
  if ! "$(micromamba_program)" create --yes --prefix "$environment" --file "$environment_file" >&2; then
    die "$exit_packages" "micromamba could not create the environment; its message is above." \
      "It needs to reach conda-forge once. Behind a proxy, set HTTPS_PROXY or a mirror in ~/.condarc. Then try again."
  fi
  copy_toolchain
}

# The installer's shell hook sets MAMBA_EXE, and does not always put the program on the PATH.
micromamba_program() {
  local program
  for program in micromamba "${MAMBA_EXE:-}" "${HOME:-}/.local/bin/micromamba"; do
    if command -v "$program"; then return; fi
  done
  return 1
}

check_environment_can_be_created() {
  local or_debian=()
  if is_tested_system && [[ ! $(toolchain_faults) && $(missing_list "$@") ]]; then
    or_debian=("" "Or install Debian's packages, and leave DAYBOOK_DEPS unset:" "" "$(debian_command "$@")")
  fi
  if [[ $(uname -sm) != 'Linux x86_64' ]] || ! getconf GNU_LIBC_VERSION >/dev/null 2>&1; then
    die "$exit_packages" "The conda-forge environment needs x86-64 Linux with glibc, and this is $(uname -sm)." \
      "Install GCC $gcc_min, CMake $cmake_min and the equivalents of $packages_file, and set DAYBOOK_DEPS=system." \
      "${or_debian[@]}"
  fi
  if [[ $environment != /* || $environment == *[[:space:]\;]* ]]; then
    die "$exit_packages" "conda-forge's compiler does not work in '$environment'." \
      "Set XDG_CACHE_HOME to an absolute path without spaces, then run ./dev again."
  fi
  if ! micromamba_program >/dev/null; then
    die "$exit_packages" "./dev needs micromamba to install the compiler and the libraries from conda-forge." \
      "It is a single file, and needs no root. Install it, then run ./dev again:" "" \
      "  mkdir -p ~/.local/bin && curl -fL -o ~/.local/bin/micromamba \\" \
      "    https://github.com/mamba-org/micromamba-releases/releases/latest/download/micromamba-linux-64" \
      "  chmod +x ~/.local/bin/micromamba" "${or_debian[@]}"
  fi
}
