"""Prints a service's events as JSON lines: python -m daybook ADDRESS."""

import argparse
import json
import logging
import os
import pathlib
import sys

import grpc

from . import Error, LogReplacedError, Subscription, follow

_EPILOG = """Each line has a cursor for --after. It never skips an event, but can repeat those of the same page.
Exit codes: 1 for an error, 2 for invalid arguments, 3 if the cursor is not from this log."""


def _make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="python -m daybook",
        description="Prints the events of a Daybook service as JSON lines, and waits for more.",
        epilog=_EPILOG,
    )
    add = parser.add_argument
    add("address", nargs="+", metavar="ADDRESS", help="the gRPC address, such as 127.0.0.1:9090; several for a cluster")
    add("--after", metavar="CURSOR", help='a cursor, or "end" for new events only (default: the beginning)')
    add("--type", action="append", help="only this event type; a trailing * matches any suffix (repeatable)")
    add("--subject", action="append", help="only this stream, such as item/desk or item/* (repeatable)")
    add("--slice", default="", metavar="K/N", help="only the Kth of N disjoint sets of streams")
    add("--name", default="", help="labels the subscriber's lag in the service's metrics")
    add("--until-caught-up", action="store_true", help="exit when there are no more events")
    add("--retry-for", type=float, metavar="SECONDS", help="give up reconnecting after this time (default: never)")
    add("--header", action="append", default=[], metavar="NAME:VALUE", help="request metadata (repeatable)")
    add("--token-file", metavar="FILE", help="a bearer token, which is read again when it expires")
    add("--tls", action="store_true", help="connect with TLS; the following options imply it")
    add("--ca-file", type=pathlib.Path, metavar="PEM", help="the certificates to trust")
    add("--cert-file", type=pathlib.Path, metavar="PEM", help="the client's certificate")
    add("--key-file", type=pathlib.Path, metavar="PEM", help="the client's private key")
    return parser


def _read_credentials(arguments: argparse.Namespace) -> grpc.ChannelCredentials | None:
    if bool(arguments.key_file) != bool(arguments.cert_file):
        raise ValueError("--cert-file and --key-file must be given together.")
    files = (arguments.ca_file, arguments.key_file, arguments.cert_file)
    if not arguments.tls and not any(files):
        return None
    return grpc.ssl_channel_credentials(*(file.read_bytes() if file else None for file in files))


def _subscribe(arguments: argparse.Namespace) -> Subscription:
    headers = [header.partition(":") for header in arguments.header]
    if not all(name and colon for name, colon, _ in headers):
        raise ValueError("--header must have the form NAME:VALUE.")
    return follow(
        arguments.address,
        after=arguments.after,
        types=arguments.type,
        subjects=arguments.subject,
        slice=arguments.slice,
        name=arguments.name,
        until_caught_up=arguments.until_caught_up,
        credentials=_read_credentials(arguments),
        metadata={name.strip(): value.strip() for name, _, value in headers},
        retry_for=arguments.retry_for,
        token_file=arguments.token_file,
    )


def _print_events(subscription: Subscription) -> None:
    for page in subscription.pages():
        for event in page.events:
            print(json.dumps(event.to_dict(), separators=(",", ":")))
        sys.stdout.flush()


def main() -> int:
    arguments = _make_parser().parse_args()
    logging.basicConfig(level=logging.INFO, format="daybook: %(message)s")
    try:
        with _subscribe(arguments) as subscription:
            _print_events(subscription)
    except KeyboardInterrupt:
        return 130
    except BrokenPipeError:  # as after `| head`
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())  # Python flushes again at exit
    except (Error, OSError, ValueError) as error:
        print(f"daybook: {error}", file=sys.stderr)
        return 3 if isinstance(error, LogReplacedError) else 2 if isinstance(error, ValueError) else 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
