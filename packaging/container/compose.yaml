# First choose in access.env who may call the API. The log of a new service is created once, by hand, so that a lost
# volume is never replaced with an empty one.
#
# The service in one process:
#
#   podman compose run --rm beneficiary beneficiary --data_dir=/data --init
#   podman compose --profile single up
#
# Its parts as processes, with your own brokers. The topics hold personal data, so choose their retentions:
#
#   export KAFKA_BROKERS=kafka-1:9092 KAFKA_CONNECT=http://connect:8083
#   export EVENTS_RETENTION=forever DEAD_LETTER_RETENTION=21d
#   podman compose run --rm command beneficiary --data_dir=/data --init
#   podman compose run --rm switch beneficiary-switch --data_dir=/data --init
#   podman compose --profile topics up
#
# The API is published on this machine only. With tokens, API_HOST=0.0.0.0 publishes it for others too.
#
# The published admin ports serve only probes and metrics. For the rest, use the daybook command in the container
# (docs/operate/console.md#in-a-container):
#
#   podman compose exec beneficiary daybook sagas 127.0.0.1:9091
#
# For writes through "query", and for a finite EVENTS_RETENTION, add --writes_address=0.0.0.0:9097 to "command" and
# --writes_address=command:9097 to "query". Do not publish that port. Give "command" --write_back_address and
# --write_back_instance, so that the writes reach BOS, and --screening_url to screen them.
services:
  # Generates the secret with which the other services recognise each other, unless it exists.
  secret:
    image: beneficiary
    command:
      - sh
      - -ec
      - "cd /secrets; test -s peer && exit; od -An -N32 -tx1 /dev/urandom | tr -dc 0-9a-f >new; sync new; mv new peer"
    volumes:
      - secrets:/secrets

  beneficiary:
    profiles:
      - single
    image: beneficiary
    command:
      - beneficiary
      - --data_dir=/data
      - --wait_for_data
      - --peer_secret_file=/secrets/peer
      - --http_address=0.0.0.0:8080
      - --http_threads=0
      - --grpc_address=0.0.0.0:9090
      - --admin_address=0.0.0.0:9091
    ports:
      - "${API_HOST:-127.0.0.1}:8080:8080"
      - "${API_HOST:-127.0.0.1}:9090:9090"
      - "127.0.0.1:9091:9091"
    volumes:
      - beneficiary:/data
      - secrets:/secrets:ro
    env_file: access.env
    depends_on:
      secret:
        condition: service_completed_successfully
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
      - --peer_secret_file=/secrets/peer
      - --http_address=0.0.0.0:8080
      - --http_threads=0
      - --grpc_address=0.0.0.0:9090
      - --admin_address=0.0.0.0:9092
      - --kafka_brokers=${KAFKA_BROKERS:-kafka:9092}
      - --events_retention=${EVENTS_RETENTION:-}
      - --dead_letter_retention=${DEAD_LETTER_RETENTION:-}
      - --upstream_admin=gateway:9092
    ports:
      - "127.0.0.1:8082:8080"
      - "127.0.0.1:9098:9090"
      - "127.0.0.1:9093:9092"
    volumes:
      - command:/data
      - secrets:/secrets:ro
    env_file: access.env
    depends_on:
      secret:
        condition: service_completed_successfully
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
      - --peer_secret_file=/secrets/peer
      - --admin_address=0.0.0.0:9092
      - --kafka_brokers=${KAFKA_BROKERS:-kafka:9092}
      - --kafka_connect=${KAFKA_CONNECT:-http://connect:8083}
      - --bos=${BOS:-uk:bos-uk}
    ports:
      - "127.0.0.1:9094:9092"
    volumes:
      - gateway:/data
      - secrets:/secrets:ro
    depends_on:
      secret:
        condition: service_completed_successfully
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
      - --peer_secret_file=/secrets/peer
      - --http_address=0.0.0.0:8080
      - --http_threads=0
      - --grpc_address=0.0.0.0:9090
      - --admin_address=0.0.0.0:9091
      - --kafka_brokers=${KAFKA_BROKERS:-kafka:9092}
      - --upstream_admin=command:9092
    ports:
      - "${API_HOST:-127.0.0.1}:8081:8080"
      - "${API_HOST:-127.0.0.1}:9095:9090"
      - "127.0.0.1:9096:9091"
    volumes:
      - query:/data
      - secrets:/secrets:ro
    env_file: access.env
    depends_on:
      secret:
        condition: service_completed_successfully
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
      - --peer_secret_file=/secrets/peer
      - --http_address=0.0.0.0:8070
      - --admin_address=0.0.0.0:8071
      - --bos_address=${BOS_ADDRESS:-bos:8000}
      - --daybook_address=query:8080
      - --gateway_admin=gateway:9092
      - --command_admin=command:9092
      - --query_admin=query:9091
    ports:
      - "${API_HOST:-127.0.0.1}:8070:8070"
      - "127.0.0.1:8071:8071"
    volumes:
      - switch:/data
      - secrets:/secrets:ro
    env_file: access.env
    depends_on:
      secret:
        condition: service_completed_successfully
    restart: unless-stopped
    stop_grace_period: 60s

volumes:
  beneficiary:
  command:
  gateway:
  query:
  secrets:
  switch:
