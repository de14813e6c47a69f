"""Builds the manual and the API reference as one site in build/docs/html. Run it as ./dev docs --html."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile

from docs.site.content import Api, Content, navigation
from stack import python
from stack.base import CACHE, ROOT, Problem, locked, say
from tests.repo.docs.check_snippets import documents

HERE = ROOT / "docs/site"
BUILD = ROOT / "build/docs"
SOURCE = BUILD / "source"
# The npm package of each third-party script that mkdocs.yml names, and the script's path in it.
# The theme is written for Mermaid 11.
SCRIPTS = {"mermaid": ("@mermaid-js/tiny@11.17.2", "dist/mermaid.tiny.js"),
           "iframe-worker": ("iframe-worker@1.0.4", "shim/index.js")}


def run(*command: str | pathlib.Path) -> None:
    name = pathlib.Path(command[0]).name
    if not shutil.which(command[0]):
        raise Problem(f"{name} is not installed.", "Put it on the PATH, and run this again.")
    # Doxygen starts its filter for each header, and a version manager's python3 is slow to start.
    if subprocess.run(command, cwd=ROOT, env=os.environ | {"PYTHON": sys.executable}, check=False).returncode != 0:
        raise Problem(f"{name} failed.", "Correct what it reports above, and run this again.")


def npm_file(package: str, path: str) -> bytes:
    """Returns a file of an npm package, which it downloads once."""
    archive = CACHE / f"{package.replace('/', '-')}.tgz"
    with locked("docs-scripts"):
        if not archive.exists():
            with tempfile.TemporaryDirectory(dir=CACHE) as folder:
                run("npm", "pack", "--loglevel=error", "--pack-destination", folder, package)
                next(pathlib.Path(folder).iterdir()).rename(archive)
    with tarfile.open(archive) as files:
        file = files.extractfile(f"package/{path}")
        assert file
        return file.read()


def write(path: str | pathlib.Path, data: bytes) -> None:
    (SOURCE / path).parent.mkdir(parents=True, exist_ok=True)
    (SOURCE / path).write_bytes(data)


def write_pages() -> None:
    api = Api((BUILD / "api.xml").read_text("utf-8"))
    write("api-index.md", api.index().encode())
    for path, data in Content(ROOT, api).pages(documents(ROOT)):
        write(path, data)


def write_assets() -> None:
    for name in ("site.css", "site.js"):
        write(f"assets/{name}", (HERE / name).read_bytes())
    for name, (package, path) in SCRIPTS.items():
        write(f"assets/{name}.js", npm_file(package, path))
        write(f"assets/{name}.LICENSE.txt", npm_file(package, "LICENSE"))


def write_configuration() -> pathlib.Path:
    sections = navigation((ROOT / "docs/README.md").read_text("utf-8"))
    sections["Start"] = ["README.md", *sections["Start"], "docs/README.md"]
    sections["Reference"].append("api-index.md")
    tabs = [*({title: pages} for title, pages in sections.items()), {"API": "api/index.html"}]
    file = BUILD / "mkdocs.yml"
    settings = {"INHERIT": str(HERE / "mkdocs.yml"), "docs_dir": SOURCE.name, "site_dir": "html", "nav": tabs}
    file.write_text(json.dumps(settings), "utf-8")
    return file


def main() -> None:
    mkdocs = python.environment("docs", HERE / "requirements.txt") / "bin/mkdocs"
    shutil.rmtree(BUILD, ignore_errors=True)
    write_assets()
    say("building the API reference")
    run("doxygen", "docs/doxygen/Doxyfile")
    say("building the manual")
    write_pages()
    run(mkdocs, "build", "--config-file", write_configuration())
    say(f"the site is at {(BUILD / 'html/index.html').as_uri()}")


if __name__ == "__main__":
    try:
        main()
    except Problem as problem:
        sys.exit(str(problem))
