"""Mistakes with a command service, its topics, and a query service that forwards writes to it."""

import shutil
import subprocess

from caller import Write, expect, readiness, wait
from deployment import Deployment

from stack.base import free_ports
from tests.system.service import Service

EVENTS = "beneficiary.beneficiary.events.v1"
OUTPUTS = [f"beneficiary.{name}.{kind}.v1" for name in ("beneficiary", "client") for kind in ("events", "state")]


class WithTopics(Deployment):
    MISTAKES = ("restore", "lose_directory", "roll_back", "swap", "share_topics", "delete_topic", "expire_topic")
    SHARE = 0.1

    def begin(self):
        self.broker = self.programs.broker()
        self.broker.delete_topics(OUTPUTS)  # of the last seed
        self.brokers = f"--kafka_brokers={self.broker.bootstrap}"
        self.flags = [self.brokers, f"--writes_address={free_ports(1)[0]}"]
        self.data = self.directory / "command"
        self.held: tuple[Write, ...] = ()
        self.caller.etags_may_change = True  # a query service names the current timeline in all of them
        self.command = self.start_command(self.data, *self.flags)
        self.await_ready(self.command)
        self.query = self.start_query()
        self.resume()

    def start_command(self, data, *flags):
        return self.launch(data, *flags, program="beneficiary-command", edges=("admin",))

    def start_query(self):
        return self.launch(self.new_path("query"), *self.flags, program="beneficiary-query")

    def resume(self):
        """Checks both services, and writes before and after a backup."""
        self.await_ready(self.command)
        self.await_ready(self.query)
        wait("the query service reaches the command service",
             lambda: b"\ncommand_service_away 0\n" in self.query.request("GET", "/metrics", edge="admin")[2])
        self.caller.check(self.query, self.held)
        self.held = self.caller.write(self.query, self.held)
        made = self.daybook("backup", f"127.0.0.1:{self.command.ports['admin']}", self.new_path("backups"))
        self.backup = made.stdout.splitlines()[0]
        self.held = self.caller.write(self.query, self.held)
        self.caller.check(self.query, self.held)

    def expect_conflict(self, service: Service, reason):
        wait(lambda: readiness(service)[1], lambda: reason in readiness(service)[1])
        is_ready, said = readiness(service)
        expect(not is_ready and "--recover_from_topics" in said, said)

    def start_in_conflict(self, reason):
        self.command = self.start_command(self.data, *self.flags)
        self.caller.check_refuses_writes(self.query, self.held)
        self.expect_conflict(self.command, reason)
        self.caller.check_refuses_writes(self.query, self.held)
        self.caller.check(self.query, self.held)
        self.halt(self.command)

    def recover(self):
        done = subprocess.run([self.programs.binaries / "beneficiary-command", f"--data_dir={self.data}", self.brokers,
                               "--recover_from_topics"], capture_output=True, text=True, timeout=300, check=False)
        expect(done.returncode == 0, done.stderr)
        self.command = self.start_command(self.data, *self.flags)
        self.resume()

    def republish(self):
        """As the manual says, once the log is known to have every event."""
        self.halt(self.query)
        self.broker.delete_topics(OUTPUTS)
        self.command = self.start_command(self.data, *self.flags)
        self.await_ready(self.command)
        self.query = self.start_query()
        self.resume()

    # --- the mistakes ---

    def restore(self):
        self.halt(self.command)
        shutil.rmtree(self.data)
        self.daybook("restore", self.backup, self.data)
        self.start_in_conflict("TOPIC_AHEAD_OF_LOG")
        self.recover()

    def lose_directory(self):
        self.halt(self.command)
        shutil.rmtree(self.data)
        self.start_in_conflict("TOPIC_AHEAD_OF_LOG")
        self.recover()

    def roll_back(self):
        folder = self.rng.choice(("events", ""))
        self.note(folder or "the volume")
        self.halt(self.command)
        snapshot = shutil.copytree(self.data / folder, self.new_path("snapshot"))
        self.command = self.start_command(self.data, *self.flags)
        self.resume()
        self.halt(self.command)
        shutil.rmtree(self.data / folder)
        shutil.move(snapshot, self.data / folder)
        self.start_in_conflict("TOPIC_AHEAD_OF_LOG")
        self.recover()

    def swap(self):
        other = self.new_path("other")
        service = self.launch(other)
        self.await_ready(service)
        writes: tuple[Write, ...] = ()
        while len(writes) < len(self.held):
            writes = self.caller.write(service, writes)
        self.caller.forget(writes)  # a query service has no log whose identity it could compare
        self.halt(service)
        self.halt(self.command)
        shutil.rmtree(self.data / "events")
        shutil.move(other / "events", self.data / "events")
        self.start_in_conflict("TOPIC_OF_ANOTHER_LOG")
        shutil.move(self.data, self.new_path("aside"))
        self.recover()

    def share_topics(self):
        second = self.start_command(self.new_path("second"), self.brokers)
        self.expect_conflict(second, "TOPIC_AHEAD_OF_LOG")
        self.resume()
        self.halt(second)

    def delete_topic(self):
        self.halt(self.command)
        self.broker.delete_topics([EVENTS])
        self.command = self.start_command(self.data, *self.flags)
        self.await_ready(self.command)
        self.halt(self.query)
        self.query = self.start_query()
        self.resume()

    def expire_topic(self):
        self.halt(self.command)
        self.halt(self.query)
        self.programs.delete_records(EVENTS)
        self.command = self.start_command(self.data, *self.flags)
        self.query = self.start_query()
        wait(lambda: readiness(self.command)[1], lambda: "TOPIC_EXPIRED" in readiness(self.command)[1])
        self.await_ready(self.query)  # it reads the expired events from the command service
        self.caller.check(self.query, self.held)
        self.halt(self.command)
        self.republish()
