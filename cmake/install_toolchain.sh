#!/usr/bin/env bash
# Installs conda-forge's GCC and CMake in /usr/local, set up to build against Debian's libraries. Needs root and
# micromamba. The versions are those of environment.yml. --python adds the Python that the tests need.
#
# The whole system then loads this GCC's runtime libraries, which are backward compatible. To undo everything, remove
# /usr/local/lib/daybook-toolchain and the files that the script lists, and run ldconfig.
set -euo pipefail

readonly home=/usr/local/lib/daybook-toolchain bin=/usr/local/bin
readonly gcc=$home/gcc environment_file=${BASH_SOURCE[0]%install_toolchain.sh}environment.yml

die() {
  printf '%s\n' "$@" >&2
  exit 2
}

# pin PACKAGE: its version in environment.yml.
pin() { sed -n "s/^  - $1=\([^ ]*\).*/\1/p" "$environment_file"; }

# create FOLDER ARGUMENT…: each tool has its own folder, so that the compiler sees no libraries of the others.
create() {
  rm -rf -- "$1"
  micromamba create --yes --quiet --override-channels --channel conda-forge --prefix "$@"
}

# write FILE LINE…: replaces the file. If it is a link, its target stays as it is.
write() {
  mkdir -p "${1%/*}"
  rm -f -- "$1"
  printf '%s\n' "${@:2}" >"$1"
  echo "$1"
}

# link FOLDER PROGRAM…
link() {
  local program
  for program in "${@:2}"; do
    ln --symbolic --force "$1/bin/$program" "$bin/$program"
    echo "$bin/$program"
  done
}

install_gcc() {
  local machine platform version program
  machine=$(uname -m)
  platform=linux-${machine/x86_64/64}
  version=$(pin gxx)
  # Without dependencies, because Debian provides glibc, zlib and zstd.
  create "$gcc" --no-deps {binutils,ld}_impl_"$platform=$(pin binutils)" {gcc,gxx}_impl_"$platform=$version" \
    {libgcc,libstdcxx}{,"-devel_$platform"}="$version" "libsanitizer=$version"
  local triple=$machine-conda-linux-gnu
  local internals=$gcc/lib/gcc/$triple/$version
  # conda-forge's specs add its folder to every run path. These add Debian's multiarch folders instead.
  cp --remove-destination "$internals/builtin.specs" "$internals/specs"
  printf '*multilib:\n.:../lib:%s-linux-gnu ;\n\n' "$machine" >>"$internals/specs"
  for program in gcc g++ cc c++; do
    write "$bin/$program" '#!/bin/sh' "exec $gcc/bin/$triple-$program --sysroot=/ \"\$@\""
    chmod 755 "$bin/$program"
  done
  write /usr/lib/llvm-22/bin/"$machine"-pc-linux-gnu.cfg "--gcc-install-dir=$internals"  # also if Clang comes later
  write /etc/ld.so.conf.d/00-daybook-toolchain.conf "$gcc/lib"
  ldconfig
}

if [[ $* && $* != --python ]]; then die "usage: cmake/install_toolchain.sh [--python]"; fi
if ((EUID != 0)); then die "This installs into /usr/local, so it needs root. Without root, just run ./dev."; fi
if ! command -v micromamba >/dev/null; then die "micromamba is not on the PATH. docs/install.md says how to get it."; fi

echo "Installing into $home, and writing:"
install_gcc
create "$home/cmake" "cmake=$(pin cmake)"
rm -rf "$home"/cmake/{include,lib/cmake,lib/pkgconfig}  # CMake would find the libraries in its own prefix
link "$home/cmake" cmake cpack ctest
if [[ $* ]]; then
  create "$home/python" "python=$(pin python)"
  link "$home/python" python3 "python$(pin python)"
fi
