"""Builds and runs images without a container engine. Needs root.

The images are in build/images, where later runs reuse their layers and the compiler's cache.
"""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping

from tests import ROOT

FOLDER = ROOT / "build" / "images"
BUILDAH = ("buildah", f"--root={FOLDER}/storage", f"--runroot={FOLDER}/run")
# A sandbox may forbid the higher limits that Buildah asks for by default.
LIMITS = ("--ulimit=nofile=4096:4096", "--ulimit=nproc=4096:4096")


def enter_mount_namespace() -> None:
    """Restarts this program with private mounts. They end with it, so removing build/ cannot reach through them."""
    if os.environ.get("TMPDIR") != f"{FOLDER}/tmp":
        (FOLDER / "tmp").mkdir(parents=True, exist_ok=True)  # Buildah keeps cache mounts there.
        os.execvpe("unshare", ["unshare", "--mount", sys.executable, *sys.orig_argv[1:]],
                   os.environ | {"TMPDIR": f"{FOLDER}/tmp"})


def call(*arguments: object) -> str:
    return subprocess.check_output([*BUILDAH, *map(str, arguments)], text=True).strip()


def trust_our_proxy(root: pathlib.Path) -> None:
    """Copies this machine's own certificates. They take effect when ca-certificates is installed."""
    certificates = pathlib.Path("/usr/local/share/ca-certificates")
    if certificates.is_dir():
        shutil.copytree(certificates, root / certificates.relative_to("/"), dirs_exist_ok=True)


def micromamba() -> str:
    """The name of an image with only this machine's micromamba."""
    program = shutil.which("micromamba") or sys.exit("The images need micromamba on the PATH.")
    image, container = "localhost/micromamba", call("from", "scratch")
    call("add", "--quiet", container, os.path.realpath(program), "/bin/micromamba")
    call("commit", "--quiet", "--rm", "--timestamp=0", container, image)  # the same image keeps later layers cached
    return image


def debian(suite: str) -> str:
    """The name of an image with a minimal Debian system. It is imported from debootstrap once."""
    image = f"localhost/debian-{suite}"
    if f"{image}:latest" not in call("images", "--format={{.Name}}:{{.Tag}}").split():
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder, "root")
            subprocess.run(["debootstrap", "--variant=minbase", suite, root], check=True)
            for file in (*root.glob("var/lib/apt/lists/*_*"), *root.glob("var/cache/apt/archives/*.deb")):
                file.unlink()
            trust_our_proxy(root)
            container = call("from", "scratch")
            call("add", "--quiet", container, root, "/")
            call("commit", "--quiet", "--rm", container, image)
    return image


def build(context: pathlib.Path, base: str, *options: str) -> None:
    subprocess.run([*BUILDAH, "build", "--isolation=chroot", "--layers", "--pull-never", *LIMITS,
                    f"--build-arg=BASE={base}", *options, "."], cwd=context, check=True)


class Container:
    """A writable copy of an image. Commands run as the image's user, with its volumes and its environment."""

    def __init__(self, name: str, folders: Mapping[str, pathlib.Path], working_folder: str) -> None:
        self.name = name
        self.options = [*(f"--volume={here}:{there}" for there, here in folders.items()),
                        f"--workingdir={working_folder}"]

    def configuration(self) -> dict[str, list[str]]:
        return dict(json.loads(call("inspect", self.name))["OCIv1"]["config"])

    def inside(self, *command: str) -> list[str]:
        """The arguments that run `command` in the container, on the caller's network."""
        return [*BUILDAH, "run", "--isolation=chroot", *self.options, self.name, "--", *command]

    def shell(self, *lines: str) -> str:
        """Runs the lines. Shows their standard output as it comes, and returns it."""
        said = []
        with subprocess.Popen(self.inside("bash", "-exc", "\n".join(lines)), stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, text=True) as shell:
            for line in shell.stdout or ():
                print(line, end="", flush=True)
                said.append(line)
        assert shell.returncode == 0, "the commands failed: see above"
        return "".join(said)


@contextlib.contextmanager
def container(image: str, folders: Mapping[str, pathlib.Path], working_folder: str = "/") -> Iterator[Container]:
    """`folders` maps paths in the container to this machine's folders."""
    name = call("from", "--pull-never", *LIMITS, image)
    try:
        yield Container(name, folders, working_folder)
    finally:
        call("rm", name)
