"""Prints a broker's topics, a line each: NAME = partitions N, and the settings that are not the broker's defaults.

Runs in the environment of stack/requirements.txt.

usage: describe_topics.py BOOTSTRAP
"""

import sys

from confluent_kafka.admin import AdminClient, ConfigResource, ConfigSource


def main(bootstrap):
    client = AdminClient({"bootstrap.servers": bootstrap, "broker.address.family": "v4", "enable.metrics.push": False})
    for name, topic in sorted(client.list_topics(timeout=60).topics.items()):
        if not name.startswith("__"):
            resource = ConfigResource(ConfigResource.Type.TOPIC, name)
            entries = client.describe_configs([resource])[resource].result()
            settings = [f"{key} {entry.value}" for key, entry in sorted(entries.items())
                        if ConfigSource(entry.source) == ConfigSource.DYNAMIC_TOPIC_CONFIG]
            print(", ".join([f"{name} = partitions {len(topic.partitions)}", *settings]))


if __name__ == "__main__":
    main(*sys.argv[1:])
