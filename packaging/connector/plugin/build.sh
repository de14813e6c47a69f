#!/bin/sh
# Builds the plugin for Kafka Connect. It needs Java 17 or later.
#
#   build.sh KAFKA_LIBS PLUGIN_PATH      for example: build.sh /opt/kafka/libs /opt/kafka/plugins
set -eu
if [ $# -ne 2 ]; then
  echo "usage: $0 KAFKA_LIBS PLUGIN_PATH" >&2
  exit 2
fi
classes=$(mktemp -d)
trap 'rm -r "$classes"' EXIT
# Debian's default-jre-headless has the compiler and the archiver as modules, but not as commands.
java -m jdk.compiler/com.sun.tools.javac.Main -source 17 -target 17 -proc:none -Xlint:-options \
  -cp "$(printf '%s:' "$1"/*.jar)" -d "$classes" "$(dirname "$0")/ResumeAtCommit.java"
mkdir -p "$classes/META-INF/services" "$2"
echo daybook.ResumeAtCommit >"$classes/META-INF/services/org.apache.kafka.connect.transforms.Transformation"
java -m jdk.jartool/sun.tools.jar.Main --create --file "$2/daybook-resume-at-commit.jar" -C "$classes" .
