"""Mistakes with two instances that share a journal."""

import shutil
import subprocess

from caller import Write, expect, readiness, wait
from deployment import Deployment


class Clustered(Deployment):
    MISTAKES = ("forget_flag", "restore", "roll_back", "lose_directory", "swap", "delete_journal", "expire_journal")
    SHARE = 0.1

    def begin(self):
        self.broker = self.programs.broker()
        self.partitions = f"--partitions={self.rng.choice((1, 3))}"
        self.held: tuple[Write, ...] = ()
        self.new_journal()
        self.instances = [self.start(0), self.start(1)]
        self.resume()

    def new_journal(self):
        self.topic = f"journal-{self.seed}-{self.new_path('topic').name}"
        self.flags = [f"--cluster={self.topic}", "--cluster_replication=1", self.partitions,
                      f"--kafka_brokers={self.broker.bootstrap}"]
        self.data = [self.new_path("instance"), self.new_path("instance")]

    def start(self, number):
        instance = self.launch(self.data[number], *self.flags)
        self.await_ready(instance)
        return instance

    def resume(self):
        for instance in self.instances:
            self.held = self.caller.write(instance, self.held)
        for instance in self.instances:
            self.caller.check(instance, self.held)

    def stop_one(self):
        """A clean shutdown, because a failover after a kill takes seconds, and other tests cover it."""
        number = self.rng.randrange(2)
        expect(self.instances[number].stop(90) == 0, "an instance does not stop")
        return number

    def rejoin(self, number):
        self.instances[number] = self.start(number)
        self.resume()

    def import_replica(self):
        for instance in self.instances:
            wait(lambda instance=instance: readiness(instance)[1],
                 lambda instance=instance: "--cluster_import" in readiness(instance)[1])
            self.caller.check_refuses_writes(instance, self.held)
        said = self.refusal(self.new_path("empty"), *self.flags)
        expect("--cluster_import" in said, said)
        for instance in self.instances:
            self.halt(instance)
        source = self.rng.choice(self.data)
        expect("--cluster_import" in self.refusal(source, *self.flags), "the refusal names no next step")
        self.new_journal()
        done = subprocess.run([self.programs.binaries / "beneficiary", f"--data_dir={self.data[0]}", *self.flags,
                               f"--cluster_import={source}"], capture_output=True, text=True, timeout=300, check=False)
        expect(done.returncode == 0, done.stderr)
        self.instances = [self.start(0), self.start(1)]
        self.resume()

    # --- the mistakes ---

    def forget_flag(self):
        number = self.stop_one()
        expect("--leave_cluster" in self.refusal(self.data[number], self.partitions), "the refusal names no next step")
        self.rejoin(number)

    def restore(self):
        backups = self.new_path("backups")
        self.daybook("backup", f"127.0.0.1:{self.rng.choice(self.instances).ports['admin']}", backups)
        self.resume()
        number = self.stop_one()
        shutil.rmtree(self.data[number])
        self.daybook("restore", backups, self.data[number])
        self.rejoin(number)

    def roll_back(self):
        number = self.stop_one()
        folder = self.data[number] / self.rng.choice(("events", "read-models"))
        self.note(folder.name)
        snapshot = shutil.copytree(folder, self.new_path("snapshot"))
        self.rejoin(number)
        expect(self.instances[number].stop(90) == 0, "an instance does not stop")
        shutil.rmtree(folder)
        shutil.move(snapshot, folder)
        self.rejoin(number)

    def lose_directory(self):
        number = self.stop_one()
        shutil.rmtree(self.data[number])
        self.rejoin(number)

    def swap(self):
        """An instance gets the directory of a service that runs alone."""
        other = self.new_path("other")
        service = self.launch(other, self.partitions)
        self.await_ready(service)
        self.caller.forget(self.caller.write(service, ()))
        self.halt(service)
        self.refusal(other, *self.flags)
        self.resume()

    def delete_journal(self):
        self.broker.delete_topics([self.topic])
        self.import_replica()

    def expire_journal(self):
        self.programs.delete_records(self.topic)
        self.import_replica()
