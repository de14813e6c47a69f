"""The program daybook-lake."""

import gc
import logging
import os
import signal
import sys

try:
    from daybook import Error, LogReplacedError
except ImportError:
    sys.exit("daybook-lake needs Daybook's Python client, which is not on PyPI. In a clone of the repository, run: "
             "pip install ./framework/python")

from deltalake.exceptions import DeltaError

from . import LakeError, log, writer
from .settings import parse
from .status import Status


def _advice(location: str) -> str:
    is_plain = any(name.startswith("AWS_ENDPOINT") and url.startswith("http://") for name, url in os.environ.items())
    if location.startswith("s3://") and is_plain and os.environ.get("AWS_ALLOW_HTTP", "").lower() != "true":
        return "The store's endpoint starts with http://. Use https://, or set AWS_ALLOW_HTTP=true."
    return "Check the location, its permissions and its free space."


def main() -> int:
    settings, status = parse(sys.argv[1:]), Status()
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    gc.set_threshold(100_000)  # events form no cycles, and a batch has thousands
    try:
        if settings.admin_address:
            status.serve(settings.admin_address)
        writer.run(settings, status)
    except KeyboardInterrupt:  # the next start reads the uncommitted events again
        return 130 if settings.until_caught_up else 0
    except LogReplacedError as error:
        log.error("%s For the lake, fill a new --table, and then delete the old one: it gets no more erasures.", error)
        return 3
    except (Error, LakeError) as error:
        log.error("%s", error)
        return 1
    except (DeltaError, OSError) as error:
        log.error("Cannot use %s: %s. %s", settings.table, error, _advice(settings.table))
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
