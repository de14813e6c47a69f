"""The command line behind ./dev stack and ./dev demo."""

import argparse
import os
import subprocess
import sys

from stack import cluster_demo, overview, records
from stack import demo as demonstration
from stack.base import BUILD, Problem, say
from stack.stack import DIRECTORY, Stack

BINARIES = BUILD / "examples" / "beneficiary"

DESCRIPTION = """Runs the systems around Daybook, without containers: PostgreSQL, Kafka, Kafka Connect with Debezium,
and BOS, the Django application whose changes they carry. Only this machine can reach them. Their data is in
build/stack. The jars and packages that they need are fetched once, into build/stack-cache."""

EPILOG = """
  ./dev stack up                          then, for example:
  ./dev stack bos change --count 100      a hundred transactions in BOS; see also: ./dev stack bos help
  ./dev stack records --follow bos.public.core_bank bos.transaction
  ./dev stack logs connect --follow
  ./dev stack down
"""

DEMO = """Shows Daybook at work next to an old system. Only this machine can reach it. The demo

  1. starts BOS (the old system), PostgreSQL, Debezium and Kafka, and then Daybook's recommended deployment: the
     gateway, the command side, a query service, the switch and a Python subscriber,
  2. changes data in BOS while callers query it, and compares the responses of Daybook and BOS,
  3. changes the same beneficiary on both sides, and shows its change history,
  4. creates a beneficiary, which is screened, written back to BOS and sent to the subscriber,
  5. prints the result, the addresses of everything, and a page to open in a browser.

It takes about a minute; the first time a few minutes more, to build Daybook and to download 100 MB.

With --instances=3, the command side is a cluster. The demo then also kills an instance while BOS changes and callers
write, shows that its partitions fail over and that nothing is lost, and starts it again."""

DEMO_EPILOG = """
Everything keeps running afterwards, so you can look around. ./dev stack down stops it and deletes its data. If
the demo fails, it still prints what runs, then the cause and what to do, and its exit code is not 0.
"""


def up(arguments):
    stack = Stack(arguments.dir, attached=False, binaries=binaries(arguments), **arguments.instances)
    stack.up(arguments.clients, arguments.beneficiaries)
    show(stack)
    return 0


def binaries(arguments):
    return None if arguments.without_daybook else BINARIES


def show(stack):
    """What runs, and what to try; True if all of it serves."""
    wrong = overview.troubles(stack)
    text = f"\n{overview.describe(stack, wrong)}\n\n{overview.suggest(stack)}".rstrip()
    print(overview.as_typed(text, stack.directory), flush=True)
    return not wrong


def status(arguments):
    return 0 if show(existing(arguments)) else 1


def existing(arguments):
    stack = Stack(arguments.dir, attached=False)
    if not stack.is_there():
        raise Problem(f"there is no stack in {stack.directory}", "Start it: ./dev stack up")
    return stack


def logs(arguments):
    component = existing(arguments).find(arguments.name)
    if not component.log.exists():
        raise Problem(f"{component.name} has no output yet", "Start it: ./dev stack up")
    argv = ["tail", f"--lines={arguments.lines}", *(["--follow=name", "--retry"] if arguments.follow else [])]
    os.execvp("tail", [*argv, str(component.log)])


def down(arguments):
    stack = Stack(arguments.dir, attached=False)
    if not stack.directory.exists():
        say("there is nothing to stop")
    elif arguments.keep:
        stack.stop()
        say(f"everything has stopped. Its data is kept in {stack.directory} for the next ./dev stack up")
    else:
        stack.remove()
        say("everything has stopped, and its data is deleted")
    return 0


def bos(arguments):
    stack = existing(arguments)
    named = [b for b in stack.bos if b.instance == (arguments.instance or stack.instances[0])]
    if not named:
        raise Problem(f"there is no BOS instance {arguments.instance}", f"There are: {', '.join(stack.instances)}.")
    argv, environment = named[0].manage_command(*arguments.arguments)
    return subprocess.run(argv, env={**os.environ, **environment}, check=False).returncode


def read(arguments):
    options = ["--must-exist"] if arguments.follow else ["--must-exist", "--until-end"]
    options += ["--read-committed"] if arguments.read_committed else []
    with records.follow(["--bootstrap", existing(arguments).kafka.bootstrap, *options, *arguments.topic]) as child:
        try:
            return child.wait()
        except KeyboardInterrupt:
            child.terminate()
            return 0


def demo(arguments):
    stack = Stack(arguments.dir, attached=False, binaries=binaries(arguments), cluster=arguments.instances)
    try:
        stack.up()
        demonstration.run(stack, arguments.count, arguments.rate, arguments.seed)
        if stack.cluster:
            cluster_demo.run(stack, arguments.seed)
    except BaseException:
        show(stack)  # what runs can still be looked at
        raise
    return 0 if show(stack) else 1


def soak(arguments):
    """The long test: it has a stack and a command line of its own."""
    os.execv(sys.executable, [sys.executable, "-m", "tests.system.stack.soak", *arguments])


def parser():
    made = argparse.ArgumentParser(prog="./dev stack", description=DESCRIPTION, epilog=EPILOG,
                                   formatter_class=argparse.RawDescriptionHelpFormatter)
    made.add_argument("--dir", default=DIRECTORY, help="where everything is stored (default: build/stack)")
    commands = made.add_subparsers(dest="command", required=True, metavar="COMMAND")

    def command(name, function, about, **more):
        added = commands.add_parser(name, help=about, description=about, **more)
        added.set_defaults(function=function)
        return added

    ups = command("up", up, "start what does not run, and wait until everything is ready")
    ups.add_argument("--instances", type=instances, default={},
                     help="names of BOS instances, such as uk,eu (default: uk), or a number: the command side is then "
                          "a cluster of that size")
    ups.add_argument("--clients", type=int, default=20, help="to seed an empty BOS with")
    ups.add_argument("--beneficiaries", type=int, default=200, help="to seed an empty BOS with; 0: leave it empty")
    ups.add_argument("--without-daybook", action="store_true", help="only the systems around it")
    command("status", status, "what runs, and where; exit code 1 if something does not")
    log = command("logs", logs, "show the output of a component")
    log.add_argument("name")
    log.add_argument("--lines", default="50")
    log.add_argument("--follow", "-f", action="store_true")
    downs = command("down", down, "stop everything and delete its data")
    downs.add_argument("--keep", action="store_true", help="keep the data for the next up")
    boss = command("bos", bos, "run one of BOS's commands: seed, change, migrate …")
    boss.add_argument("--instance", default="")
    boss.add_argument("arguments", nargs=argparse.REMAINDER)
    reads = command("records", read, "print the records of topics, one per line, as JSON")
    reads.add_argument("--follow", action="store_true", help="continue with new records")
    reads.add_argument("--read-committed", action="store_true", help="skip aborted transactions")
    reads.add_argument("topic", nargs="+", help="a name, or ^ and a regular expression")
    add_demo(commands)
    commands.add_parser("soak", help="an hour of changes and faults on a stack of its own; soak --help shows details")
    return made


def several(text):
    if text not in map(str, range(3, 10)):
        raise argparse.ArgumentTypeError("3 to 9 instances are possible: two must remain when one is killed")
    return int(text)


def instances(text):
    """The arguments of Stack that `up --instances` stands for."""
    return {"cluster": several(text)} if text.isdecimal() else {"instances": text.split(",") if text else None}


def add_demo(commands):
    made = commands.add_parser("demo", help="start everything, change BOS, and print where to look", prog="./dev demo",
                               description=DEMO, epilog=DEMO_EPILOG,
                               formatter_class=argparse.RawDescriptionHelpFormatter)
    made.set_defaults(function=demo)
    made.add_argument("--count", type=int, default=100, help="transactions in BOS (default: 100)")
    made.add_argument("--rate", type=float, default=10, help="transactions per second; 0: no limit (default: 10)")
    made.add_argument("--seed", type=int, default=1, help="the same seed on a fresh stack makes the same changes")
    parts = made.add_mutually_exclusive_group()
    parts.add_argument("--without-daybook", action="store_true", help="only the systems around it")
    parts.add_argument("--instances", type=several, default=0, metavar="N",
                       help="run the command side as a cluster of this size, and show a failover")
    made.add_argument("--dir", default=argparse.SUPPRESS, help="where everything is stored (default: build/stack)")


def main(argv=None):
    given = sys.argv[1:] if argv is None else argv
    if given[:1] == ["soak"]:
        soak(given[1:])
    arguments = parser().parse_args(given)
    called = "./dev demo" if arguments.command == "demo" else f"./dev stack {arguments.command}"
    try:
        return arguments.function(arguments)
    except (Problem, OSError) as problem:
        text, code = f"{called} failed: {problem}", 1
    except KeyboardInterrupt:
        text, code = "Interrupted. ./dev stack status tells what runs; ./dev stack down --keep ends it.", 130
    print(f"\n{overview.as_typed(text, arguments.dir)}", file=sys.stderr)
    return code


if __name__ == "__main__":
    sys.exit(main())
