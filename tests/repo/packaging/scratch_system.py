"""Installs the settings and scripts of the package `beneficiary` with dpkg, without touching this machine."""

import pathlib
import shutil
import subprocess
import tempfile

EARLIER = pathlib.Path(__file__).parent / "release_0_5"


class ScratchSystem:
    """A root for dpkg. Stubs keep the packages' scripts away from this machine's users and services."""

    def __init__(self, root: pathlib.Path) -> None:
        self.root = root
        self.etc = root / "etc/beneficiary"
        (root / "var/lib/dpkg").mkdir(parents=True)
        (root / "stubs").mkdir()
        for program in ("adduser", "chown", "systemctl", "deb-systemd-invoke"):
            (root / "stubs" / program).symlink_to("/bin/true")

    def dpkg(self, *arguments: str | pathlib.Path) -> str:
        """Returns what dpkg and the scripts have printed. Modified settings stay, as they do by default."""
        done = subprocess.run(
            ["env", f"PATH={self.root}/stubs:/usr/sbin:/usr/bin:/sbin:/bin", "dpkg", f"--root={self.root}",
             f"--log={self.root}/log", "--force-not-root,script-chrootless,unsafe-io,confold", *arguments],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        if done.returncode != 0:
            raise AssertionError(f"dpkg: exit code {done.returncode}\n{done.stdout}")
        return done.stdout

    def install(self, scripts: pathlib.Path, settings: pathlib.Path, version: str) -> str:
        """Packs the scripts and the .conf files of these folders, and installs them."""
        tree = pathlib.Path(tempfile.mkdtemp(dir=self.root))
        control, etc = tree / "DEBIAN", tree / "etc/beneficiary"
        for folder in (control, etc):
            folder.mkdir(mode=0o755, parents=True)
        files = sorted(settings.glob("beneficiary*.conf"))
        for file in files:
            shutil.copy(file, etc)
        programs = " ".join(file.stem for file in files if not file.stem.endswith("-backup"))
        for script in (*scripts.glob("pre*"), *scripts.glob("post*")):
            text = script.read_text("utf-8").replace("@package@", "beneficiary").replace("@programs@", programs)
            (control / script.name).write_text(text, "utf-8")
            (control / script.name).chmod(0o755)
        (control / "conffiles").write_text("".join(f"/etc/beneficiary/{file.name}\n" for file in files), "utf-8")
        (control / "control").write_text(
            f"Package: beneficiary\nVersion: {version}\nArchitecture: all\nMaintainer: none\nDescription: none\n",
            "utf-8")
        subprocess.run(["dpkg-deb", "--build", tree], stdout=subprocess.DEVNULL, check=True)
        return self.dpkg("--install", tree.with_suffix(".deb"))

    def install_earlier(self) -> str:
        return self.install(EARLIER, EARLIER, "0.5.0")
