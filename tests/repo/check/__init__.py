"""What ./dev check and .ci/run execute. The section "CI" of CONTRIBUTING.md describes the stages."""

import os
import pathlib

from stack.base import BUILDS

IS_CONDA = BUILDS.name == "conda"  # the libraries come from conda-forge
# Beside the compiler cache, so that a new clone finds it too.
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "daybook-check"
