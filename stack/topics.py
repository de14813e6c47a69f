"""Creating, altering and deleting topics. Runs in the environment of stack/requirements.txt; others call change()."""

import fnmatch
import json
import pathlib
import subprocess
import sys
import time

if __package__:
    from stack import python
    from stack.base import Problem

ANSWER_SECONDS = 60  # a busy machine may be slow


def change(bootstrap, create=None, delete=(), configuration=None, replication=1, alter=()):
    """create: {name: partitions}, kept if it exists. delete: names, or patterns with *; returns when they are gone.
    alter: the names of existing topics that get the configuration."""
    interpreter = python.environment("records", pathlib.Path(__file__).with_name("requirements.txt")) / "bin" / "python"
    order = json.dumps({"create": create or {}, "delete": list(delete), "configuration": configuration or {},
                        "replication": replication, "alter": list(alter)})
    done = subprocess.run([interpreter, __file__, bootstrap], input=order, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Problem(f"topics could not be changed: {done.stderr.strip()}", f"Is the broker at {bootstrap} up?")


def main(bootstrap):
    from confluent_kafka import KafkaError, KafkaException
    from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewTopic

    order = json.load(sys.stdin)
    client = AdminClient({"bootstrap.servers": bootstrap, "broker.address.family": "v4"})
    # A cluster that has just started may have no controller yet. The client asks again by itself only after minutes.
    while client.list_topics(timeout=ANSWER_SECONDS).controller_id < 0:
        time.sleep(0.05)
    names = [name for one in order["delete"] for name in
             (fnmatch.filter(client.list_topics(timeout=ANSWER_SECONDS).topics, one) if "*" in one else [one])]
    deleted = client.delete_topics(names, operation_timeout=ANSWER_SECONDS) if names else {}
    for name, future in deleted.items():
        finish(future, lambda name=name: client.delete_topics([name], operation_timeout=ANSWER_SECONDS)[name],
               done=KafkaError.UNKNOWN_TOPIC_OR_PART)
        while name in client.list_topics(timeout=ANSWER_SECONDS).topics:
            pass
    new = {name: NewTopic(name, partitions, order["replication"], config=order["configuration"])
           for name, partitions in order["create"].items()}
    for name, future in (client.create_topics(list(new.values())) if new else {}).items():
        finish(future, lambda name=name: client.create_topics([new[name]])[name],
               done=KafkaError.TOPIC_ALREADY_EXISTS)
    entries = [ConfigEntry(key, value, incremental_operation=AlterConfigOpType.SET)
               for key, value in order["configuration"].items()]
    for name in order["alter"]:
        topic = ConfigResource(ConfigResource.Type.TOPIC, name, incremental_configs=entries)
        client.incremental_alter_configs([topic])[topic].result()


def finish(future, again, done):
    """Waits for a request, and sends it again if its broker left the client's list, as one that has just started may.

    done: the error that says that there is nothing to do.
    """
    from confluent_kafka import KafkaError, KafkaException

    while True:
        try:
            future.result()
            return
        except KafkaException as error:
            if error.args[0].code() == done:
                return
            if error.args[0].code() != KafkaError._DESTROY_BROKER:
                raise
        time.sleep(0.05)
        future = again()


if __name__ == "__main__":
    main(sys.argv[1])
