"""Builds the peers' programs: Rust with cargo, Java with Maven and javac. All output goes to build/peers."""

import dataclasses
import hashlib
import os
import pathlib
import re
import shlex
import shutil
import subprocess
from collections.abc import Sequence

from stack.base import ROOT, Problem

PACKAGE = ROOT / "bench" / "peers"
OUTPUT = ROOT / "build" / "peers"
JAVA_MIN = 25
COPY_JARS = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"
JVM_OPTIONS = ("-Xms2g", "-Xmx2g", "-XX:+UseParallelGC", "-XX:+AlwaysPreTouch",
               "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn")


@dataclasses.dataclass(frozen=True)
class Program:
    argv: Sequence[object]  # without the place of its data
    runtime: str = ""


def rust(name: str) -> Program:
    if not shutil.which("cargo"):
        raise Problem("cargo is not installed", "Install Rust 1.95 or later, with rustup or from conda-forge (rust).")
    _run(["cargo", "build", "--quiet", "--release", "--locked", "--features", name, "--bin", name,
          "--target-dir", OUTPUT])
    return Program([OUTPUT / "release" / name])


def java(name: str) -> Program:
    jdk, version = _find_jdk()
    sources = PACKAGE / "java" / name
    jars = _jars(sources / "pom.xml", jdk)
    classes = OUTPUT / name / "classes"
    shutil.rmtree(classes, ignore_errors=True)
    _run([jdk / "bin" / "javac", "--release", JAVA_MIN, "-proc:none", "-cp", jars / "*", "-d", classes,
          *sources.glob("*.java"), *(PACKAGE / "java" / "common").glob("*.java")])
    for settings in sources.glob("*.conf"):
        shutil.copy(settings, classes)
    return Program([jdk / "bin" / "java", *JVM_OPTIONS, "-cp", f"{classes}:{jars}/*", "Main"], f"Java {version}")


def _find_jdk() -> tuple[pathlib.Path, str]:
    """The home and the version of the first JDK that is new enough."""
    homes = [pathlib.Path(home)] if (home := os.environ.get("JAVA_HOME")) else []
    if javac := shutil.which("javac"):
        homes.append(pathlib.Path(javac).resolve().parents[1])
    for jdk in (*homes, *sorted(pathlib.Path("/usr/lib/jvm").glob("*"))):
        if (jdk / "bin" / "javac").is_file() and (jdk / "release").is_file():
            version = re.search(r'^JAVA_VERSION="((\d+)[^"]*)"', (jdk / "release").read_text("utf-8"), re.MULTILINE)
            if version and int(version[2]) >= JAVA_MIN:
                return jdk, version[1]
    raise Problem(f"there is no JDK {JAVA_MIN} or later",
                  "Install one, for example from conda-forge (openjdk), and set JAVA_HOME.")


def _jars(pom: pathlib.Path, jdk: pathlib.Path) -> pathlib.Path:
    """The folder with the libraries. They are fetched once for each text of the pom."""
    folder = OUTPUT / pom.parent.name / f"jars-{hashlib.sha256(pom.read_bytes()).hexdigest()[:12]}"
    if folder.is_dir():
        return folder
    if not shutil.which("mvn"):
        raise Problem("Maven is not installed", "Install Maven 3.10, and put mvn on the PATH.")
    part = folder.with_suffix(".part")
    shutil.rmtree(part, ignore_errors=True)
    part.mkdir(parents=True)
    copy = shutil.copy(pom, part)  # Maven may write next to it.
    _run(["mvn", "--batch-mode", "--quiet", "--file", copy, COPY_JARS, "-DincludeScope=runtime",
          f"-DoutputDirectory={part}"], JAVA_HOME=str(jdk))
    return part.rename(folder)


def _run(command: Sequence[object], **environment: str) -> None:
    argv = [str(part) for part in command]
    done = subprocess.run(argv, cwd=PACKAGE, env={**os.environ, **environment}, text=True, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    if done.returncode != 0:
        raise Problem(f"the build failed: {_first_error(done.stdout)}", f"Run this in {PACKAGE}: {shlex.join(argv)}")


def _first_error(said: str) -> str:
    lines = [line for line in said.splitlines() if line.strip()]
    errors = (line for line in lines if re.search(r"^error|: error:|\[ERROR\]", line))
    return next(errors, lines[-1] if lines else "no output")
