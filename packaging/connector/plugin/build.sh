#!/bin/sh
# Builds the plugin for Kafka Connect. It targets Java 17, the oldest on which Connect and Debezium run.
#
#   build.sh KAFKA_LIBS PLUGIN_PATH [DEBEZIUM]      for example: build.sh /opt/kafka/libs /opt/kafka/plugins
#
# DEBEZIUM is the folder with the jars of Debezium's PostgreSQL connector. It receives the converter that daybook-tables
# needs for arrays and similar types. Debezium loads converters only from there.
set -eu
if [ $# -ne 2 ] && [ $# -ne 3 ]; then
  echo "usage: $0 KAFKA_LIBS PLUGIN_PATH [DEBEZIUM]" >&2
  exit 2
fi
classes=$(mktemp -d)
trap 'rm -r "$classes"' EXIT
libraries=$(printf '%s:' "$1"/*.jar "${3:-$1}"/*.jar)

# build CLASS JAR. Debian's default-jre-headless has the compiler and the archiver as modules, but not as commands.
build() {
  mkdir -p "$classes/$1" "$(dirname "$2")"
  java -m jdk.compiler/com.sun.tools.javac.Main -source 17 -target 17 -proc:none -Xlint:-options \
    -cp "$libraries" -d "$classes/$1" "$(dirname "$0")/$1.java"
  java -m jdk.jartool/sun.tools.jar.Main --create --file "$2" -C "$classes/$1" .
}

services=$classes/ResumeAtCommit/META-INF/services
mkdir -p "$services"
echo daybook.ResumeAtCommit >"$services/org.apache.kafka.connect.transforms.Transformation"
build ResumeAtCommit "$2/daybook-resume-at-commit.jar"
if [ $# -eq 3 ]; then
  build AsText "$3/daybook-as-text.jar"
fi
