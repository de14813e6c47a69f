"""Collects the files of a release from a finished build, and writes their checksums. ./dev release runs it."""

import argparse
import hashlib
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

from stack import kubernetes, python
from stack.base import ROOT, Problem, say, scratch_folder

PYTHON_PROJECTS = ("framework/python", "examples/lake")
CHECKSUMS = "SHA256SUMS"


def run(*command: object) -> None:
    words = [str(word) for word in command]
    done = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          check=False)
    if done.returncode != 0:
        raise Problem(f"{shlex.join(words)} failed:\n{done.stdout}", "Remove the cause, and run ./dev release again.")


def make_debian_packages(build: pathlib.Path, files: pathlib.Path) -> None:
    say("making the Debian packages")
    run("cpack", "--config", build / "CPackConfig.cmake", "-B", files)
    shutil.rmtree(files / "_CPack_Packages")


def make_wheels(files: pathlib.Path) -> None:
    say("making the Python wheels")
    pip = python.environment("release", ROOT / "packaging/release-requirements.txt") / "bin/pip"
    for project in PYTHON_PROJECTS:
        # A wheel includes the licence only if it is next to pyproject.toml.
        source = shutil.copytree(ROOT / project, files.parent / project)
        shutil.copy(ROOT / "LICENSE", source)
        run(pip, "wheel", "--disable-pip-version-check", "--no-build-isolation", "--no-deps", "--no-index",
            "--wheel-dir", files, source)


def make_chart(files: pathlib.Path) -> None:
    say("making the Helm chart")
    run(shutil.which("helm") or kubernetes.helm_program(), "package", ROOT / "packaging/helm", "--destination", files)


def check_versions(files: pathlib.Path) -> None:
    names = sorted(file.name for file in files.iterdir())
    if len({re.findall(r"\d+\.\d+\.\d+", name)[0] for name in names}) > 1:
        raise Problem(f"The files have different versions: {', '.join(names)}",
                      "Set the version of CMakeLists.txt in Chart.yaml and in both pyproject.toml files.")


def write_checksums(files: pathlib.Path) -> None:
    lines = []
    for file in sorted(files.iterdir()):
        with file.open("rb") as content:
            lines.append(f"{hashlib.file_digest(content, 'sha256').hexdigest()}  {file.name}\n")
    (files / CHECKSUMS).write_text("".join(lines), "utf-8")


def release(build: pathlib.Path, output: pathlib.Path) -> None:
    """Replaces `output` only when every file is ready."""
    if output.exists() and not (output / CHECKSUMS).exists():
        raise Problem(f"{output} exists, and is not an earlier release.", "Move it away, and run this again.")
    with scratch_folder("release-") as scratch:
        files = scratch / "files"
        files.mkdir()
        make_wheels(files)
        make_chart(files)
        make_debian_packages(build, files)
        check_versions(files)
        write_checksums(files)
        if output.exists():
            shutil.rmtree(output)
        shutil.move(files, output)
    print(f"The release is in {output}:")
    for file in sorted(output.iterdir()):
        print(f"  {file.name:45}{file.stat().st_size / 1000:10,.0f} kB")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="a build folder in which everything is built")
    parser.add_argument("output", type=pathlib.Path, help="the folder for the files; an earlier release is replaced")
    arguments = parser.parse_args()
    try:
        release(arguments.build.resolve(), arguments.output.resolve())
    except Problem as problem:
        print(problem, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
