# The service in one process:                      podman compose --profile single up
# Its parts as processes, with your own brokers:   KAFKA_BROKERS=kafka-1:9092 podman compose --profile topics up
#
# The ports for operators (admin_address) have no login. This machine and the other services can reach them. A published
# port is not the container's loopback, so the views with personal data respond with 403 there. Use the daybook command
# in the container instead (docs/operate/console.md#in-a-container):
#
#   podman compose exec beneficiary daybook sagas 127.0.0.1:9091
#
# For writes through "query", add --writes_address=0.0.0.0:9097 to "command" and --writes_address=command:9097 to
# "query". Do not publish that port. Give "command" --write_back_address and --write_back_instance, so that the writes
# reach BOS, and --screening_url to screen them.
services:
  beneficiary:
    profiles:
      - single
    image: beneficiary
    command:
      - beneficiary
      - --data_dir=/data
      - --wait_for_data
      - --http_address=0.0.0.0:8080
      - --http_threads=0
      - --grpc_address=0.0.0.0:9090
      - --admin_address=0.0.0.0:9091
    ports:
      - "8080:8080"
      - "9090:9090"
      - "127.0.0.1:9091:9091"
    volumes:
      - beneficiary:/data
    restart: unless-stopped
    stop_grace_period: 60s

  command:
    profiles:
      - topics
    image: beneficiary
    command:
      - beneficiary
      - --consume_commands
      - --publish_events
      - --data_dir=/data
      - --wait_for_data
      - --http_address=0.0.0.0:8080
      - --http_threads=0
      - --grpc_address=0.0.0.0:9090
      - --admin_address=0.0.0.0:9092
      - --kafka_brokers=${KAFKA_BROKERS:-kafka:9092}
      - --upstream_admin=gateway:9092
    ports:
      - "127.0.0.1:8082:8080"
      - "127.0.0.1:9098:9090"
      - "127.0.0.1:9093:9092"
    volumes:
      - command:/data
    restart: unless-stopped
    stop_grace_period: 60s

  gateway:
    profiles:
      - topics
    image: beneficiary
    command:
      - beneficiary
      - --gateway_only
      - --data_dir=/data
      - --wait_for_data
      - --admin_address=0.0.0.0:9092
      - --kafka_brokers=${KAFKA_BROKERS:-kafka:9092}
      - --bos=${BOS:-uk:bos-uk}
    ports:
      - "127.0.0.1:9094:9092"
    volumes:
      - gateway:/data
    restart: unless-stopped
    stop_grace_period: 60s

  query:
    profiles:
      - topics
    image: beneficiary
    command:
      - beneficiary
      - --queries_only
      - --data_dir=/data
      - --wait_for_data
      - --http_address=0.0.0.0:8080
      - --http_threads=0
      - --grpc_address=0.0.0.0:9090
      - --admin_address=0.0.0.0:9091
      - --kafka_brokers=${KAFKA_BROKERS:-kafka:9092}
      - --upstream_admin=command:9092
    ports:
      - "8081:8080"
      - "9095:9090"
      - "127.0.0.1:9096:9091"
    volumes:
      - query:/data
    restart: unless-stopped
    stop_grace_period: 60s

  switch:
    profiles:
      - topics
    image: beneficiary
    command:
      - beneficiary-switch
      - --data_dir=/data
      - --wait_for_data
      - --http_address=0.0.0.0:8070
      - --admin_address=0.0.0.0:8071
      - --bos_address=${BOS_ADDRESS:-bos:8000}
      - --daybook_address=query:8080
      - --gateway_admin=gateway:9092
      - --command_admin=command:9092
      - --query_admin=query:9091
    ports:
      - "8070:8070"
      - "127.0.0.1:8071:8071"
    volumes:
      - switch:/data
    restart: unless-stopped
    stop_grace_period: 60s

volumes:
  beneficiary:
  command:
  gateway:
  query:
  switch:
