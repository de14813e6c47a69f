"""Unpacks Debian's arm64 libraries and conda-forge's libstdc++ into a folder, for cross-compiling and for qemu.

Several of Debian's cannot be installed next to this machine's own. So apt gets a private state, and only downloads.
"""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile

from tests import ROOT

PLUGIN = "usr/bin/grpc_cpp_plugin"


def packages() -> list[str]:
    """The libraries of the part `build` in packages.txt. gRPC's CMake package also needs its plugins to exist."""
    part = (ROOT / "cmake/packages.txt").read_text("utf-8").partition("\n# build:")[2].partition("\n\n")[0]
    return [line for line in part.splitlines() if line.endswith("-dev")] + ["protobuf-compiler-grpc"]


def gcc_packages() -> list[str]:
    """The headers and runtime libraries of the GCC in environment.yml."""
    [version] = re.findall(r"- gxx=(\S+)", (ROOT / "cmake/environment.yml").read_text("utf-8"))
    return [f"{library}-devel_linux-aarch64={version}" for library in ("libgcc", "libstdcxx")]


def download(folder: pathlib.Path) -> list[pathlib.Path]:
    for name in ("lists/partial", "archives/partial"):
        (folder / name).mkdir(parents=True)
    (folder / "status").touch()
    folder.chmod(0o755)  # as root, apt downloads as another user
    settings = {"APT::Architecture": "arm64", "APT::Architectures": "arm64", "Acquire::Languages": "none",
                "Dir::State": folder, "Dir::State::status": folder / "status", "Dir::Cache": folder}
    apt = ["apt-get", "--quiet", *(f"--option={name}={value}" for name, value in settings.items())]
    subprocess.run([*apt, "update", "--error-on=any"], check=True)
    subprocess.run([*apt, "satisfy", "--yes", "--download-only", "--no-install-recommends", ", ".join(packages())],
                   check=True)
    return sorted(folder.glob("archives/*.deb"))


def relocate(sysroot: pathlib.Path) -> None:
    """Points the absolute paths of links and CMake packages into the sysroot."""
    for link in [path for path in sysroot.rglob("*") if path.is_symlink() and path.readlink().is_absolute()]:
        target = sysroot / link.readlink().relative_to("/")
        link.unlink()
        link.symlink_to(os.path.relpath(target, link.parent))
    for file in sysroot.glob("usr/lib/**/*.cmake"):
        text = file.read_text("utf-8")
        file.write_text(re.sub(r'(?<=["; ])/usr(?=/lib|/include|")', lambda _: f"{sysroot}/usr", text), "utf-8")


def create(sysroot: pathlib.Path) -> None:
    """Does nothing if the folder already has these packages, and has not moved."""
    complete, wanted = sysroot / "complete", "\n".join([str(sysroot), *packages(), *gcc_packages()])
    if complete.exists() and complete.read_text("utf-8") == wanted:
        return
    shutil.rmtree(sysroot, ignore_errors=True)
    sysroot.mkdir(parents=True)
    with tempfile.TemporaryDirectory(prefix="daybook-arm64-") as folder:
        for package in download(pathlib.Path(folder)):
            subprocess.run(["dpkg-deb", "--extract", package, sysroot], check=True)
    if not (sysroot / "lib").exists():  # since Debian 13, packages have no files there
        (sysroot / "lib").symlink_to("usr/lib")
    relocate(sysroot)
    subprocess.run(["micromamba", "create", "--yes", "--quiet", "--no-deps", "--override-channels", "--channel",
                    "conda-forge", "--prefix", sysroot / "conda", *gcc_packages()], check=True)
    # The build runs this program, so it must be this machine's.
    (sysroot / PLUGIN).unlink()
    (sysroot / PLUGIN).symlink_to(f"/{PLUGIN}")
    complete.write_text(wanted, "utf-8")
