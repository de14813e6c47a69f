"""Machines, and networks between them that can be cut. They are network namespaces, which end with this process.

    here = isolate()
    other = Machine(2)
    network = Network(1, [here, other])
    with other.entered():
        subprocess.Popen(["server", network.address(other)])
    with network.cut(other):
        ...

It needs no root, and changes nothing that another process can see.
"""

import contextlib
import ctypes
import os
import pathlib
import subprocess
from collections.abc import Iterator, Sequence

CLONE_NEWUSER = 0x10000000
CLONE_NEWNET = 0x40000000
OUTSIDE = "198.51.100.1"  # see isolate_with_outside_address
_libc = ctypes.CDLL(None, use_errno=True)


def _check(result: int) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def _ip(*commands: str) -> None:
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands) + "\n", text=True, check=True)


def _current_namespace() -> int:
    return os.open("/proc/thread-self/ns/net", os.O_RDONLY)


@contextlib.contextmanager
def _returning() -> Iterator[None]:
    home = _current_namespace()
    try:
        yield
    finally:
        _check(_libc.setns(home, CLONE_NEWNET))
        os.close(home)


class Machine:
    """It has a loopback of its own. `number` is the last part of its address in each network."""

    def __init__(self, number: int) -> None:
        self.number = number
        with _returning():
            _check(_libc.unshare(CLONE_NEWNET))
            self.namespace = _current_namespace()
            _ip("link set dev lo up")

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """The sockets and processes that this thread creates meanwhile are on the machine."""
        with _returning():
            _check(_libc.setns(self.namespace, CLONE_NEWNET))
            yield


def isolate() -> Machine:
    """Moves this process, which must have a single thread, to machine 1. OSError: the system does not allow it."""
    user, group = os.geteuid(), os.getegid()
    if _libc.unshare(CLONE_NEWNET) != 0:  # others than root need a user namespace for that
        _check(_libc.unshare(CLONE_NEWUSER | CLONE_NEWNET))
        for name, text in (("setgroups", "deny"), ("uid_map", f"0 {user} 1"), ("gid_map", f"0 {group} 1")):
            pathlib.Path("/proc/self", name).write_text(text, "ascii")
    here = Machine(1)
    _check(_libc.setns(here.namespace, CLONE_NEWNET))
    return here


def isolate_with_outside_address() -> None:
    """Like isolate. A server takes connections to OUTSIDE for those of another machine."""
    isolate()
    _ip(f"address add {OUTSIDE}/32 dev lo")


class Network:
    """A switch with a cable to each machine."""

    def __init__(self, number: int, machines: Sequence[Machine]) -> None:
        self._number = number
        self._switch = f"switch{number}"
        card = f"card{number}"
        _ip(f"link add name {self._switch} up type bridge")
        for machine in machines:
            _ip(f"link add name {self._port(machine)} up master {self._switch} type veth peer name {card} "
                f"address {self._hardware_address(machine)} netns /proc/{os.getpid()}/fd/{machine.namespace}")
            # Neighbours are fixed. Otherwise a failed ARP request would tell the sender of the cut.
            with machine.entered():
                _ip(f"address add {self.address(machine)}/24 dev {card}", f"link set dev {card} up",
                    *(f"neighbour add {self.address(other)} lladdr {self._hardware_address(other)} dev {card}"
                      for other in machines if other is not machine),
                    # The routing table with the network's number leads nowhere.
                    f"neighbour add 10.0.{number}.254 lladdr 02:00:00:00:ff:ff dev {card}",
                    f"route add default via 10.0.{number}.254 table {number}")

    def address(self, machine: Machine) -> str:
        return f"10.0.{self._number}.{machine.number}"

    @contextlib.contextmanager
    def cut(self, machine: Machine) -> Iterator[None]:
        """Meanwhile, packets from and to the machine vanish. No connection is closed, and nobody gets an error."""
        _ip(f"link set dev {self._port(machine)} nomaster")
        try:
            yield
        finally:
            _ip(f"link set dev {self._port(machine)} master {self._switch}")

    @contextlib.contextmanager
    def drop(self, sender: Machine, receiver: Machine, ports: str) -> Iterator[None]:
        """Meanwhile, TCP packets in this direction vanish if they match `ports`, such as "dport 7000"."""
        rule = f"to {self.address(receiver)} ipproto tcp {ports} table {self._number}"
        with sender.entered():
            _ip(f"rule add {rule}")
        try:
            yield
        finally:
            with sender.entered():
                _ip(f"rule del {rule}")

    def _port(self, machine: Machine) -> str:
        return f"port{self._number}-{machine.number}"

    def _hardware_address(self, machine: Machine) -> str:
        return f"02:00:00:00:{self._number:02x}:{machine.number:02x}"
