"""Records a query service that has read the topics in the folder `cluster`, which is next to the output folder."""

import pathlib
import tarfile
import tempfile

from tests.repo.promise.recorders import files
from tests.system.service import Service


def record(work, out, program):
    with tarfile.open(out.parent / "cluster/kafka.tar.xz") as archive:
        archive.extractall(work)
    with files.broker(work / "kafka") as broker:
        # A clean stop stores the read models. The second run is killed.
        for end in (Service.stop, Service.kill):
            with Service(program, work / "data", "--queries_only", f"--kafka_brokers={broker.bootstrap}") as service:
                end(service)
    files.pack(out / "data.tar.xz", work / "data")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="daybook-kept-") as name:
        record(pathlib.Path(name), *files.arguments("BENEFICIARY"))
