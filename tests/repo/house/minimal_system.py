"""A minimal Debian system in build/roots, with a clone of this repository. Needs root.

usage: minimal_system.py SYSTEM [COMMAND…]      runs the command in the clone, after updating its sources

debootstrap creates the system once. Later runs reuse it, with its packages and its compiler cache.
"""

import dataclasses
import filecmp
import os
import pathlib
import shutil
import subprocess
import sys

from tests import ROOT

# The mounts belong to a private namespace, so they end with the command, and removing build/ cannot reach through them.
ENTER = """set -e
user=$1 && shift
mount --bind "$0" "$0"
mount --types proc proc "$0/proc"
for folder in dev sys tmp; do mount --rbind "/$folder" "$0/$folder"; done
exec chroot --userspec="$user:$user" --groups="$user" "$0" /usr/bin/env --ignore-environment "$@"
"""
MIRROR_VARIABLES = ("PIP_INDEX_URL", "CONDA_CHANNEL_ALIAS", "MAMBA_CHANNEL_ALIAS")
# conda-forge's programs have certificates of their own, and trust a company's proxy only through these variables.
CERTIFICATE_VARIABLES = ("SSL_CERT_FILE", "PIP_CERT", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE", "GIT_SSL_CAINFO",
                         "CONDA_SSL_VERIFY", "MAMBA_SSL_VERIFY")
CERTIFICATES = "/etc/ssl/certs/ca-certificates.crt"


def network_settings() -> list[str]:
    """The variables with which this machine reaches the package registries."""
    return [f"{name}={CERTIFICATES if name in CERTIFICATE_VARIABLES else value}" for name, value in os.environ.items()
            if name.lower().endswith("_proxy") or name in MIRROR_VARIABLES + CERTIFICATE_VARIABLES]


def git(folder: pathlib.Path, *arguments: str) -> str:
    settings = ("safe.directory=*", "user.name=Test", "user.email=test@example.com", "commit.gpgsign=false")
    options = [word for setting in settings for word in ("-c", setting)]
    return subprocess.check_output(["git", *options, *arguments], cwd=folder, text=True)


def sources_in(repository: pathlib.Path) -> set[str]:
    names = git(repository, "ls-files", "--cached", "--others", "--exclude-standard", "-z").split("\0")[:-1]
    return {name for name in names if (repository / name).is_file()}


@dataclasses.dataclass(frozen=True)
class System:
    name: str
    suite: str
    user: int
    home: str
    builds: str  # where ./dev is expected to build, which shows the libraries that it chose
    setup: tuple[str, ...] = ()  # shell commands that run once, in the clone

    def outside(self, path: str) -> pathlib.Path:
        """The place on this machine of a path in the system."""
        return ROOT / "build" / "roots" / self.name / path.lstrip("/")

    @property
    def clone(self) -> str:
        return f"{self.home}/daybook"

    def inside(self, *command: str, folder: str = "") -> list[str]:
        """The arguments that run `command` as the system's user, in `folder` or in the clone."""
        path = "/usr/local/bin:/usr/bin" + (":/usr/sbin" if self.user == 0 else "")
        return ["unshare", "--mount", "sh", "-c", ENTER, str(self.outside("/")), str(self.user),
                f"--chdir={folder or self.clone}", f"HOME={self.home}", "LANG=C.UTF-8", f"PATH={path}",
                *network_settings(), *command]

    def create(self) -> None:
        root, complete = self.outside("/"), self.outside("/complete")
        if complete.exists():
            return
        micromamba = shutil.which("micromamba") or sys.exit(f"{self.name} needs micromamba on the PATH")
        shutil.rmtree(root, ignore_errors=True)
        root.mkdir(parents=True)
        subprocess.run(["debootstrap", "--variant=minbase", "--include=ca-certificates", self.suite, root], check=True)
        policy = root / "usr/sbin/policy-rc.d"
        policy.write_text("#!/bin/sh\n# Installing a package starts no daemon.\nexit 101\n", "utf-8")
        policy.chmod(0o755)
        # As in a container image, ./dev has to fetch the package lists itself.
        for listed in (root / "var/lib/apt/lists").glob("*_*"):
            listed.unlink()
        shutil.copy(micromamba, root / "usr/local/bin")
        if self.user != 0:
            subprocess.run(["chroot", root, "/usr/sbin/useradd", "--create-home", f"--uid={self.user}",
                            f"--home-dir={self.home}", pathlib.Path(self.home).name], check=True)
        self._copy_network_settings()
        self.update_clone()
        for command in self.setup:
            subprocess.run(self.inside("sh", "-c", command), check=True)
        complete.touch()

    def _copy_network_settings(self) -> None:
        files = {"/etc/hosts": "/etc/hosts", "/etc/pip.conf": "/etc/pip.conf", "~/.condarc": f"{self.home}/.condarc"}
        for here, there in files.items():
            if (file := pathlib.Path(here).expanduser()).is_file():
                os.chown(shutil.copy(file, self.outside(there)), self.user, self.user)
        certificates = "/usr/local/share/ca-certificates"  # those of a company's proxy, for example
        if os.path.isdir(certificates):
            shutil.copytree(certificates, self.outside(certificates), dirs_exist_ok=True)
            subprocess.run(["chroot", self.outside("/"), "/usr/sbin/update-ca-certificates"], check=True)

    def remove_clone(self) -> None:
        shutil.rmtree(self.outside(self.clone), ignore_errors=True)

    def update_clone(self) -> None:
        """Commits this working tree's sources there. Unchanged files keep their times, so a build can continue."""
        clone = self.outside(self.clone)
        if not clone.exists():
            git(ROOT, "clone", "--quiet", "--no-hardlinks", ".", str(clone))
        sources = sources_in(ROOT)
        for name in sources_in(clone) - sources:
            (clone / name).unlink()
        for name in sources:
            (clone / name).parent.mkdir(parents=True, exist_ok=True)
            if not (clone / name).exists() or not filecmp.cmp(ROOT / name, clone / name, shallow=False):
                shutil.copyfile(ROOT / name, clone / name)
            shutil.copymode(ROOT / name, clone / name)
        if git(clone, "status", "--porcelain"):
            git(clone, "add", "--all")
            git(clone, "commit", "--quiet", "--no-verify", "--message=Add the changes of the working tree")
        if self.user != 0:
            subprocess.run(["chown", "--recursive", f"{self.user}:{self.user}", clone], check=True)


SYSTEMS = {system.name: system for system in (
    System("debian13", "trixie", user=0, home="/root", builds="build",
           setup=("cmake/install_toolchain.sh --python",)),
    System("conda", "bookworm", user=1000, home="/home/developer", builds="build/conda"),
)}


def main(name: str = "", *command: str) -> int:
    if name not in SYSTEMS or os.geteuid() != 0:
        print(f"{__doc__}\nSYSTEM is {' or '.join(SYSTEMS)}.", file=sys.stderr)
        return 2
    system = SYSTEMS[name]
    system.create()
    system.update_clone()
    return subprocess.run(system.inside(*command), check=False).returncode if command else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
