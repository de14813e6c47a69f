"""Mistakes with one process, its data directory and its backups."""

import dataclasses
import pathlib
import re
import shutil

from tests.data_fault import data_fault
from caller import Write, expect, readiness
from deployment import Deployment


@dataclasses.dataclass(frozen=True)
class Copy:
    """A copy of a data directory, or a backup."""

    path: pathlib.Path
    writes: tuple[Write, ...]
    origin: pathlib.Path  # differs between logs that started empty


class Embedded(Deployment):
    MISTAKES = ("restore", "roll_back", "delete", "swap", "share_backup_folder", "roll_back_volume", "lose_directory",
                "change_partitions", "start_on_backup", "lose_history_file")

    def begin(self):
        self.data = self.directory / "data"
        self.flags = [f"--partitions={self.rng.choice((1, 3))}"]
        self.log: tuple[Write, ...] = ()  # what each folder holds
        self.models: tuple[Write, ...] = ()
        self.origin = self.new_path("origin")
        self.snapshots: list[Copy] = []
        self.backups: list[Copy] = []
        self.backup_folder = self.new_path("backups")
        self.resume()
        self.resume()

    # --- what the operator does in between ---

    def resume(self):
        """Starts the service, checks it, writes, makes a backup, writes again, and stops it."""
        service = self.start()
        self.caller.check(service, self.log)
        self.log = self.caller.write(service, self.log)
        self.back_up(f"127.0.0.1:{service.ports['admin']}", self.log, self.origin)
        self.log = self.models = self.caller.write(service, self.log)
        self.caller.check(service, self.log)
        self.halt(service)
        snapshot = shutil.copytree(self.data, self.new_path("snapshot"))
        self.snapshots.append(Copy(snapshot, self.log, self.origin))

    def start(self):
        service = self.launch(self.data, *self.flags)
        if set(self.models) <= set(self.log):
            self.await_ready(service)
            return service
        self.note("conflict")
        is_ready, reason = readiness(service)
        advice = re.search(r"has reached position.* `daybook promote (\S+)`", reason)
        expect(not is_ready and advice, data_fault(f"the read models have writes that the log lacks: {reason}"))
        assert advice
        self.caller.check_refuses_writes(service, self.log)
        self.halt(service)
        expect(self.daybook("verify", self.data, must_succeed=False).returncode != 0, "verify finds nothing")
        self.back_up(self.data, self.log, self.origin)
        kept_before = set(self.data.glob("superseded/*/read-models"))
        self.daybook("promote", advice[1])
        expect(set(self.data.glob("superseded/*/read-models")) > kept_before, data_fault("the read models are gone"))
        self.models = ()
        return self.start()

    def back_up(self, source, writes, origin):
        """With --keep, which may refuse, but never removes the last backup of a write."""
        done = self.daybook("backup", source, self.backup_folder, f"--keep={self.rng.randint(1, 2)}",
                            must_succeed=False)
        before = {write for backup in self.backups for write in backup.writes}
        if done.returncode == 0:
            self.backups.append(Copy(pathlib.Path(done.stdout.splitlines()[0]), writes, origin))
        self.backups = [backup for backup in self.backups if backup.path.exists()]
        after = {write for backup in self.backups for write in backup.writes}
        expect(before <= after, data_fault(f"--keep has removed the last backup of a write: {done.stdout}"))
        if done.returncode != 0 and isinstance(source, str):
            expect(not before <= set(writes), f"a backup that continues all others is refused: {done.stderr}")
            self.backup_folder = self.new_path("backups")  # as the refusal advises

    def replace(self, folder, copy):
        shutil.rmtree(self.data / folder, ignore_errors=True)
        if copy:
            shutil.copytree(copy.path / folder, self.data / folder)
        writes = copy.writes if copy else ()
        if folder != "events":
            self.models = writes
        if folder != "read-models":
            origin = copy.origin if copy else self.new_path("origin")
            if folder == "events" and origin != self.origin:
                self.caller.may_be_refused.update(self.caller.acknowledged)
            self.log, self.origin = writes, origin

    def some_folders(self):
        folders = self.rng.choice((["events"], ["events"], ["read-models"], ["events", "read-models"]))
        self.note(" and ".join(folders))
        return folders

    def other_service(self):
        """The stopped directory of another service with the same settings."""
        data = self.new_path("other")
        service = self.launch(data, *self.flags)
        self.await_ready(service)
        writes: tuple[Write, ...] = ()
        for _ in range(self.rng.randint(1, 6)):
            writes = self.caller.write(service, writes)
        self.halt(service)
        return Copy(data, writes, data)

    # --- the mistakes ---

    def restore(self):
        backup = self.rng.choice(self.backups)
        shutil.rmtree(self.data)
        self.daybook("restore", backup.path, self.data)
        self.log = self.models = backup.writes
        self.origin = backup.origin
        self.resume()

    def roll_back(self):
        for folder in self.some_folders():
            self.replace(folder, self.rng.choice(self.snapshots[:-1]))
        self.resume()

    def delete(self):
        for folder in self.some_folders():
            self.replace(folder, None)
        self.resume()

    def swap(self):
        other = self.other_service()
        for folder in self.some_folders():
            self.replace(folder, other)
        self.resume()

    def share_backup_folder(self):
        other = self.other_service()
        for _ in range(2):
            self.back_up(other.path, other.writes, other.origin)
        self.resume()

    def roll_back_volume(self):
        """Nothing in the directory reveals it, so the manual has the operator run `daybook promote`."""
        self.replace("", self.rng.choice(self.snapshots[:-1]))
        self.daybook("promote", self.data)
        self.models = ()
        self.resume()

    def lose_directory(self):
        self.replace("", None)
        self.resume()

    def change_partitions(self):
        expect("was created with" in self.refusal(self.data, "--partitions=2"), "the refusal names no cause")
        self.resume()

    def start_on_backup(self):
        backup = self.rng.choice(self.backups)
        expect("daybook restore" in self.refusal(backup.path, *self.flags), "the refusal names no next step")
        self.daybook("verify", backup.path)

    def lose_history_file(self):
        (self.data / "history").unlink()
        self.resume()
