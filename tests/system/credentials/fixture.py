"""Issues certificates, mounts them as Kubernetes does, and starts the accounts service."""

import pathlib
import tempfile
import time
import unittest

from examples.accounts.demo.partner import Partner
from stack import tls
from tests.system.service import Service, run_program, wait_for

DAY = 86400
Files = dict[str, str]


def issue(authority: tls.Authority, valid: tuple[int, int] = (-DAY, DAY), names: str = "IP:127.0.0.1",
          usage: str = "serverAuth,clientAuth") -> Files:
    """Returns a certificate, its key and its CA. `valid` is in seconds from now."""
    folder = pathlib.Path(tempfile.mkdtemp(dir=authority.directory))
    (folder / "index").touch()
    (folder / "config").write_text(
        f"[ca]\ndefault_ca=c\n[c]\ndatabase={folder}/index\nnew_certs_dir={folder}\nrand_serial=yes\n"
        "default_md=sha256\ncopy_extensions=copy\npolicy=p\n[p]\ncommonName=supplied\n")
    start, end = (time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + offset)) for offset in valid)
    run_program("openssl", "req", "-new", *tls.NEW_KEY, "-subj", "/CN=pod", "-addext", f"subjectAltName={names}",
                "-addext", f"extendedKeyUsage={usage}", "-keyout", folder / "key", "-out", folder / "request")
    signed = run_program("openssl", "ca", "-batch", "-notext", "-config", folder / "config", "-in", folder / "request",
                         "-cert", authority.certificate, "-keyfile", authority.key,
                         "-startdate", start, "-enddate", end)
    return {"certificate": signed.stdout, "key": (folder / "key").read_text(), **trusting(authority)}


def trusting(*authorities: tls.Authority) -> Files:
    return {"ca": "".join(authority.certificate.read_text() for authority in authorities)}


def wait_failing(service: Service, expected: int) -> None:
    wait_for(lambda: max(service.metric_values("credentials_reload_failing")) == expected, f"failing is {expected}")


class CredentialsTest(unittest.TestCase):
    binary = ""

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.secret = self.folder / "secret"
        self.partner = Partner()
        self.addCleanup(self.partner.close)

    def mount(self, files: Files, name: str = "secret") -> pathlib.Path:
        """Replaces all files at once, through a symbolic link."""
        version = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        for file, text in files.items():
            (version / file).write_text(text)
        (self.folder / "next").symlink_to(version)
        return (self.folder / "next").rename(self.folder / name)

    def renew(self, service: Service, files: Files) -> None:
        service.lines.clear()
        self.mount(files)
        service.wait_line("TLS files reloaded")

    def start(self, name: str, *flags: str, until: str = Service.READY) -> Service:
        common = ["--open_access", f"--validator_url={self.partner.url}", f"--bank_url={self.partner.url}"]
        return self.enterContext(Service(self.binary, self.folder / name, *common, *flags, until=until))
