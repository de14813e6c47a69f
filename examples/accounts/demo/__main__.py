"""Runs the Account Details service with PostgreSQL, a stand-in partner and a legacy application, and shows it at work.

Everything listens on free loopback ports. The data is temporary, and is kept only if the demo fails.
"""

import argparse
import pathlib
import shutil
import sys
import tempfile
import threading

from examples.accounts.demo.deployment import BINARY, Deployment, enter_environment
from examples.accounts.demo.login import LoginDemo
from examples.accounts.demo.tour import Tour
from stack.base import Problem
from stack.postgres import why_missing


def serve(deployment: Deployment) -> None:
    instance = deployment.instances[0]
    caller = "-H 'X-Caller-Identity: me' -H 'X-Read-Clients: *'"
    print(f"""
Everything keeps running until you press Ctrl-C. gRPC is at {instance.grpc}. Try:

  curl {caller} http://{instance.http}/accounts
  curl {caller} -H 'X-Roles: support' http://{instance.http}/events
  curl {caller} http://{instance.http}/openapi.json
  curl {deployment.partner.url}/records
  sqlite3 {deployment.legacies[0].database} 'SELECT * FROM accounts'""", flush=True)
    if deployment.postgres:
        print(f"  curl {caller} http://{instance.http}/reports/acme\n"
              f"  psql {deployment.postgres.url()} -c 'SELECT holder, status FROM accounts_report_v1.account'",
              flush=True)
    threading.Event().wait()


def show_tour(arguments: argparse.Namespace, folder: pathlib.Path) -> None:
    with Deployment() as deployment:
        if missing := why_missing():
            print(f"The SQL report is left out: {missing}.")
        else:
            deployment.start_postgres(folder)
        deployment.start(arguments.binary, folder, instances=arguments.instances, kafka=arguments.kafka)
        Tour(deployment).run()
        if arguments.serve:
            serve(deployment)


def show_login(arguments: argparse.Namespace, folder: pathlib.Path) -> None:
    with LoginDemo() as demo:
        demo.start(arguments.binary, folder).show()
        print(demo.instructions() if arguments.serve else "\nAdd --serve to sign in to the console.", flush=True)
        if arguments.serve:
            threading.Event().wait()


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev demo accounts", description=__doc__, allow_abbrev=False)
    parser.add_argument("--kafka", action="store_true", help="start Kafka, and a legacy application that follows it")
    parser.add_argument("--instances", type=int, choices=(1, 3), default=1, help="3 runs a cluster, with Kafka")
    parser.add_argument("--login", action="store_true", help="show bearer tokens and the console's sign-in instead")
    parser.add_argument("--serve", action="store_true", help="keep running afterwards, and print requests to try")
    parser.add_argument("--binary", type=pathlib.Path, default=BINARY, help="the service (default: what ./dev built)")
    arguments = parser.parse_args()
    if arguments.login and (arguments.kafka or arguments.instances > 1):
        parser.error("--login runs one instance without Kafka")
    try:
        enter_environment()
    except Problem as problem:
        sys.exit(str(problem))
    folder = pathlib.Path(tempfile.mkdtemp(prefix="daybook-accounts-"))
    try:
        (show_login if arguments.login else show_tour)(arguments, folder)
    except Problem as problem:
        sys.exit(f"{problem}\nThe logs and the data are in {folder}.")
    except KeyboardInterrupt:
        print()
    shutil.rmtree(folder)


if __name__ == "__main__":
    main()
