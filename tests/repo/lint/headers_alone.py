"""Checks that each installed header compiles by itself, with the include paths of its component.

    headers_alone.py BUILD_FOLDER

Nearly all of the time would go into parsing the same few headers again and again. So these are precompiled, and each
header gets the largest one that it includes anyway. Clang does the work, because it loads only the parts of a
precompiled header that a source uses.
"""

import concurrent.futures
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile

from tests import ROOT
from tests.needs import need_programs

MARK = "_verify_interface_header_sets"
INCLUDE = re.compile(r'^#include ["<]([^">]+)[">]', re.MULTILINE)
COMPILER = ["clang++-22", "-std=c++23", "-pthread"]
# The largest first.
SHARED = ["daybook/app/host.h", "daybook/runtime/partition.h", "daybook/codec/event_codec.h", "daybook/base/strings.h",
          "google/protobuf/message.h", "gtest/gtest.h", "absl/status/statusor.h", "absl/status/status.h",
          "absl/time/time.h"]


def includes(header, seen):
    """Adds all that the header includes, by whatever way, to `seen`."""
    path = ROOT / "framework" / header
    for name in INCLUDE.findall(path.read_text("utf-8")) if path.is_file() else []:
        if name not in seen:
            seen.add(name)
            includes(name, seen)
    return seen


def include_paths(build):
    """{header: options}, from the sources that CMake generates for its own check of headers."""
    found = {}
    for entry in json.loads((build / "compile_commands.json").read_text("utf-8")):
        _, mark, header = entry["file"].rpartition(MARK)
        if mark:
            words = shlex.split(entry["command"].replace("-isystem ", "-isystem"))
            found[header.strip("/").removesuffix(".cxx")] = [w for w in words if w.startswith(("-I", "-isystem"))]
    return found


def compile_header(header, options):
    """What the compiler says; "" if it compiles."""
    done = subprocess.run([*COMPILER, *options], input=f"#include <{header}>\n", capture_output=True, text=True,
                          check=False)
    return "" if done.returncode == 0 else f"{header} does not compile by itself:\n{done.stderr}"


def check(headers, folder, pool):
    """The findings for {header: options}. Precompiled headers go into `folder`."""
    def precompile(header):
        source = pathlib.Path(folder, header.replace("/", "_"))
        source.write_text(f"#include <{header}>\n", "utf-8")
        options = [*headers.get(header, []), "-fpch-instantiate-templates", "-xc++-header", source, f"-o{source}.pch"]
        return [] if compile_header(header, options) else ["-include-pch", f"{source}.pch"]

    def check_one(header):
        included = includes(header, set())
        shared = next((options for name, options in precompiled.items() if name in included), [])
        return compile_header(header, [*headers[header], *shared, "-fsyntax-only", "-xc++", "-"])

    precompiled = dict(zip(SHARED, pool.map(precompile, SHARED)))
    return [said for said in pool.map(check_one, headers) if said]


def main(build):
    need_programs(COMPILER[0])
    headers = include_paths(pathlib.Path(build))
    if not headers:
        print(f"{build} has no sources that include one header each: configure it again", file=sys.stderr)
        return 1
    with tempfile.TemporaryDirectory() as folder, concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        said = check(headers, folder, pool)
    print(*said, f"{len(headers)} headers, {len(said)} of them do not compile by themselves", sep="\n")
    return 1 if said else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
