# shellcheck shell=bash
# The part of ./dev that configures and builds the presets of CMakePresets.json, each in its own folder.

readonly development_presets='^(dev|asan|tsan)'

# cached PRESET NAME: a value in CMake's cache.
cached() { sed -n "s/^$2:[A-Z]*=//p" "$builds/$1/CMakeCache.txt"; }

is_ci_system() {
  [[ $deps == system && $(system_name) == "$ci_system" && $(uname -m) == x86_64 && $(gcc_version) == "$gcc_min".* ]]
}

# Unless it is configured otherwise, Debian's Clang takes the standard library of Debian's own GCC, which is too old.
clang_has_standard_library() {
  printf '#include <cstddef>\nstatic_assert(_GLIBCXX_RELEASE >= %s);\n' "$gcc_min" |
    clang++-22 -fsyntax-only -xc++ - 2>/dev/null
}

# werror_for PRESET: warnings are errors where the compiler and the libraries are CI's. Elsewhere, a warning that CI
# cannot see must not stop a user's build.
werror_for() {
  if [[ ${DAYBOOK_WERROR:-} ]]; then
    echo "$DAYBOOK_WERROR"
  elif is_ci_system && [[ ! $1 =~ ^(package|debug|delays)$ && ! $(other_compiler_for "$1") ]]; then
    echo ON
  else
    echo OFF
  fi
}

# other_compiler_for PRESET: the compiler that replaces the preset's own, if any. Only CI's Clang is known to link
# with the system's libraries and with programs that GCC builds.
other_compiler_for() {
  if [[ $deps == conda ]]; then
    echo "$CXX"
  elif [[ $1 =~ $development_presets ]] && ! { is_ci_system && clang_has_standard_library; }; then
    echo g++
  fi
}

# needs_fresh_cache PRESET COMPILER: whether something differs that CMake cannot change in a configured folder.
needs_fresh_cache() {
  if [[ $(cached "$1" CMAKE_HOME_DIRECTORY) != "$root" ]]; then return 0; fi
  if [[ $deps == conda ]]; then
    [[ $(cached "$1" CMAKE_TOOLCHAIN_FILE) != "$CMAKE_TOOLCHAIN_FILE" ]]
  else
    [[ $1 =~ $development_presets && /$(cached "$1" CMAKE_CXX_COMPILER) != */"${2:-clang++-22}" ]]
  fi
}

configure() {
  local preset=$1 folder=$builds/$1 werror compiler
  werror=$(werror_for "$preset")
  compiler=$(other_compiler_for "$preset")
  local options=("-DDAYBOOK_WERROR=$werror")
  if [[ $compiler ]]; then options+=("-DCMAKE_CXX_COMPILER=$compiler"); fi
  if [[ -f $folder/CMakeCache.txt ]]; then
    if needs_fresh_cache "$preset" "$compiler"; then
      say "$folder was configured for another folder, compiler or environment"
      options+=(--fresh)
    elif [[ -f $folder/build.ninja && $(cached "$preset" DAYBOOK_WERROR) == "$werror" ]]; then
      return
    fi
  fi
  say "configuring $folder"
  cmake --preset "$preset" -B "$folder" "${options[@]}" >&2
}

# note_edited_sources PRESET: lists the uncommitted sources for DaybookDevelopment.cmake. A new list reruns CMake.
note_edited_sources() {
  local file=$builds/$1/edited_sources.txt edited
  edited=$({ git diff --name-only --relative HEAD -- '*.cc' && git ls-files --others --exclude-standard -- '*.cc'; } \
    2>/dev/null | sort || true)
  mkdir -p "$builds/$1"
  if [[ ! -f $file || $(<"$file") != "$edited" ]]; then printf '%s\n' "$edited" >"$file"; fi
}

# As many compilers at once as there are processors, but no more than memory has room for (1.5 GB each).
jobs() {
  local cpus kib
  cpus=$(nproc)
  kib=$(awk '/^MemAvailable:/ {print $2}' /proc/meminfo 2>/dev/null || true)
  local room=$((${kib:-99999999} / 1500000))
  if ((room < 1)); then room=1; fi
  printf '%s\n' $((cpus < room ? cpus : room))
}

# Up to the point from which the build knows its targets.
prepare() {
  if [[ $deps == conda && $1 =~ ^(clang|asan|tsan) ]]; then
    die "$exit_usage" "--$1 needs Debian's packages: the conda-forge environment has no Clang, and its Abseil" \
      "does not work with sanitizers. Run it on Debian 12 with GCC $gcc_min, and DAYBOOK_DEPS=system."
  fi
  local parts=()
  case $1 in
    asan* | tsan*) if is_ci_system; then parts=(clang sanitizers); fi ;;
    clang) parts=(clang) ;;
    dev) if is_ci_system && ((EUID == 0)); then parts=(clang); fi ;;  # without root, GCC serves if Clang is missing
  esac
  install_packages "${parts[@]}"
  note_edited_sources "$1"
  configure "$1"
  export DAYBOOK_BUILD=$root/$builds/$1  # where the scripts that follow find the programs
  cmake --build "$builds/$1" --target build.ninja >/dev/null  # configures again if it must
}

# announce_first_time WHAT MINUTES: the wait, if nothing has been built yet.
announce_first_time() {
  if [[ ! -f $builds/dev/build.ninja ]]; then
    say "the first time, $1 takes about $2 minutes on two cores, plus the time to install packages"
  fi
}

# announce_build PRESET [TARGET…]: the wait, if it is a minute or more.
announce_build() {
  local preset=$1 sources minutes seconds=$cpu_seconds_per_source
  shift
  if [[ $preset != dev || $(other_compiler_for dev) ]]; then seconds=$((2 * seconds)); fi
  sources=$(ninja -C "$builds/$preset" -n "$@" 2>/dev/null | grep -c 'Building CXX' || true)
  minutes=$(((sources * seconds / $(jobs) + 30) / 60))
  if ((minutes > 0)); then
    say "compiling $sources files, $(jobs) at a time: about $minutes min, or less if ccache has them"
  fi
}

build() {
  local preset=$1
  shift
  prepare "$preset"
  announce_build "$preset" "$@"
  cmake --build "$builds/$preset" --parallel "$(jobs)" ${1:+--target "$@"} >&2
}

preset_of() {
  case $1 in
    --asan | --tsan | --asan-core | --tsan-core) echo "${1#--}" ;;
    --clang | --debug | --delays | --dev | --package | --release) echo "${1#--}" ;;
    *) return 1 ;;
  esac
}
