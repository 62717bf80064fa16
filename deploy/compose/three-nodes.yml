# Three brokers with a replication factor of 3. One of them may stop, and clients go on. Clients on this machine use
# localhost:9092,localhost:9094,localhost:9096, other containers kafka-1:19092,kafka-2:19092,kafka-3:19092.
#   docker compose --file deploy/compose/three-nodes.yml up --detach --wait
name: ottla-cluster

x-node: &node
  image: ottla
  build:
    context: ../..
    dockerfile: deploy/image/Dockerfile
  restart: unless-stopped
  stop_grace_period: 1m

x-settings: &settings
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_LISTENERS: HOST://:9092,INSIDE://:19092,CONTROLLER://:9093
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,INSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: INSIDE
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  # The first one begins the cluster, and the others join. A node with an emptied volume joins again.
  KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: kafka-1:9093,kafka-2:9093,kafka-3:9093
  KAFKA_CONTROLLER_QUORUM_AUTO_JOIN_ENABLE: "true"
  KAFKA_DEFAULT_REPLICATION_FACTOR: "3"
  KAFKA_MIN_INSYNC_REPLICAS: "2"
  KAFKA_LOG_DIRS: /var/lib/kafka/data

services:
  kafka-1:
    <<: *node
    ports:
      - 127.0.0.1:9092:9092
      - 127.0.0.1:8080:8080
    environment:
      <<: *settings
      KAFKA_NODE_ID: "1"
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,INSIDE://kafka-1:19092,CONTROLLER://kafka-1:9093
    volumes:
      - data-1:/var/lib/kafka/data

  kafka-2:
    <<: *node
    ports:
      - 127.0.0.1:9094:9092
    environment:
      <<: *settings
      KAFKA_NODE_ID: "2"
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9094,INSIDE://kafka-2:19092,CONTROLLER://kafka-2:9093
    volumes:
      - data-2:/var/lib/kafka/data

  kafka-3:
    <<: *node
    ports:
      - 127.0.0.1:9096:9092
    environment:
      <<: *settings
      KAFKA_NODE_ID: "3"
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9096,INSIDE://kafka-3:19092,CONTROLLER://kafka-3:9093
    volumes:
      - data-3:/var/lib/kafka/data

volumes:
  data-1:
  data-2:
  data-3:
