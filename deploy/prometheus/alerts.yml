# Alerts for a cluster. They use the metric names of Apache Kafka's brokers and of kafka_exporter.
groups:
  - name: ottla
    rules:
      - alert: KafkaNoController
        expr: sum(kafka_controller_kafkacontroller_activecontrollercount) != 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} controllers are active, not one"
          description: Topics cannot be created or changed, and no broker can take over partitions. Start a majority of the controllers.

      - alert: KafkaPartitionsOffline
        expr: max(kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions have no leader"
          description: Clients cannot use them. Start the brokers that host their replicas.

      - alert: KafkaWritesRefused
        expr: sum(kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions have fewer replicas than min.insync.replicas"
          description: Writes with acks=all fail. Start the missing brokers.

      - alert: KafkaCopiesMissing
        expr: sum(kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions are under-replicated"
          description: If another broker fails, records may be lost. `ottla cluster health` names the partitions.

      - alert: KafkaPartitionsAtMinIsr
        # Partitions that are at the minimum with all their replicas, such as those with only one, do not count.
        expr: sum(ottla_replication_reduced_to_min_isr_partitions) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions have dropped to min.insync.replicas"
          description: If another replica fails, writes with acks=all fail. Do not restart other brokers now.

      - alert: KafkaBalancerBlocked
        expr: max(ottla_balancer_blocked) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The balancer cannot repair or balance the cluster
          description: "`ottla cluster balancer status` names the obstacle."

      - alert: KafkaIsrFlapping
        expr: changes(kafka_server_replicamanager_isrshrinks_total[15m]) > 3
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Followers of {{ $labels.instance }} keep dropping out of the ISR"
          description: Unless a rolling restart is in progress, check the disks and the network of the followers.

      - alert: KafkaFollowerBehind
        expr: sum by (follower) (ottla_follower_lag_records) > 10000
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Broker {{ $labels.follower }} lacks {{ $value }} committed records"
          description: Check that it is running, and check its disk, its network and any replication throttle.

      - alert: KafkaUncleanElection
        expr: sum(increase(kafka_controller_controllerstats_uncleanleaderelections_total[15m])) > 0
        labels: { severity: critical }
        annotations:
          summary: A replica outside the ISR has become a leader
          description: Acknowledged records may have been lost. Check the broker logs for truncations.

      - alert: KafkaBrokerFenced
        expr: max(kafka_controller_kafkacontroller_fencedbrokercount) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} brokers are registered, but clients cannot use them"
          description: Start them, or remove them from the cluster.

      - alert: KafkaDirectoryOffline
        expr: max by (instance) (kafka_log_logmanager_offlinelogdirectorycount) > 0
        labels: { severity: critical }
        annotations:
          summary: A disk of {{ $labels.instance }} has failed
          description: The broker log identifies the disk. Replace it, and restart the broker.

      - alert: KafkaDiskSlow
        expr: ottla_disk_slow > 0
        labels: { severity: warning }
        annotations:
          summary: "Flushes to {{ $labels.dir }} on {{ $labels.instance }} are persistently slow"
          description: Its replicas leave the ISR if enough faster ones remain. Check the device and its I/O limits.

      - alert: KafkaDataLoss
        expr: ottla_repair_datalosspartitioncount > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions on {{ $labels.instance }} have lost records"
          description: No replica could restore them. Run `ottla cluster accept-loss --dry-run` to see the offsets.

      - alert: KafkaReplicaDamaged
        expr: increase(ottla_repair_started_total[1h]) > 0 or ottla_repair_damagedreplicacount > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has found damaged records on its disk"
          description: The broker restores the records from another replica if possible. Check the disk. The broker log names the files.

      - alert: KafkaCertificateExpires
        expr: min by (instance, listener) (ottla_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.listener }} on {{ $labels.instance }} expires in less than 14 days"
          description: New connections will fail once the certificate expires. Replace the file. The node needs no restart.

      - alert: KafkaBrokerOverloaded
        expr: min by (instance) (kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent) < 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is saturated"
          description: Clients wait longer for their responses. Add a broker, and run `ottla cluster rebalance`.

      - alert: KafkaClientNoisy
        # Small requests cost more in the network layer than in their handlers, so their rate counts too.
        expr: ottla_client_request_time_ratio > 0.25 or ottla_client_request_rate > 5000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Client {{ $labels.client_id }} of {{ $labels.user }} puts a heavy load on {{ $labels.instance }}"
          description: It can delay other clients. Check its batching and its retries, or limit it with `ottla quota set`.

      - alert: KafkaClientThrottled
        expr: max by (user, client_id, quota) (ottla_client_throttle_time_ms) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Client {{ $labels.client_id }} of {{ $labels.user }} is throttled by {{ $labels.quota }}"
          description: Brokers delay its requests. Reduce its traffic, or raise the quota with `ottla quota set`.

      - alert: KafkaPartitionHot
        # Above 1 MiB/s, and five times the average of the other partitions: p > 5 * (total - p) / (n - 1), solved for p.
        expr: |
          (ottla_top_partition_bytes_in_rate > 1048576) > on (topic) group_left
            5 * sum by (topic) (rate(kafka_server_brokertopicmetrics_bytesin_total[5m]))
            / (max by (topic) (kafka_topic_partitions > 1) + 4)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.topic }}-{{ $labels.partition }} receives {{ $value | humanize1024 }}B/s, far more than its siblings"
          description: More brokers or consumers cannot share one partition's load. Check the producers' keys and partitioner.

      - alert: KafkaTransactionBlocksConsumers
        expr: max by (topic, partition, producer_id) (ottla_transaction_open_seconds) > 300
        labels: { severity: warning }
        annotations:
          summary: "Producer {{ $labels.producer_id }} has blocked {{ $labels.topic }}-{{ $labels.partition }} for {{ $value | humanizeDuration }}"
          description: read_committed consumers wait for its transaction. Look for it in `ottla txn ls` and `ottla txn find-hanging`.

      - alert: KafkaTransactionHanging
        expr: sum(kafka_server_replicamanager_partitionswithlatetransactionscount) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions have a transaction that has outlasted transaction.max.timeout.ms"
          description: Its coordinator is offline or no longer tracks it. Run `ottla cluster health`.

      - alert: KafkaConsumerBehind
        expr: max by (consumergroup, topic) (ottla_consumergroup_lag_seconds) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.consumergroup }} is {{ $value | humanizeDuration }} behind in {{ $labels.topic }}"
          description: The group is not running, or cannot keep up with the producers. `ottla group describe` shows its members.

      - alert: KafkaTieredUploadsFail
        expr: increase(kafka_server_brokertopicmetrics_remotecopyerrors_total{topic=""}[5m]) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot upload segments to the object store"
          description: Segments will accumulate until the local disk is full. See the broker log for the error.

      - alert: KafkaTieredUploadsBehind
        expr: min_over_time(kafka_server_brokertopicmetrics_remotecopylagsegments{topic!=""}[30m]) > 10
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} segments of {{ $labels.topic }} are awaiting upload on {{ $labels.instance }}"
          description: Check the upload quota and the network to the store. With remote.copy.lag.ms, the delay may be intentional.

      - alert: KafkaTieredReadsFail
        expr: increase(kafka_server_brokertopicmetrics_remotefetcherrors_total{topic=""}[5m]) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot read records from the object store"
          description: The store is down, or an object is missing or damaged. See the broker log for the cause.

      - alert: KafkaMirrorFailed
        expr: sum by (mirror, topic) (ottla_mirror_failedpartitioncount) > 0
        labels: { severity: critical }
        annotations:
          summary: "The mirror {{ $labels.mirror }} no longer copies {{ $value }} partitions of {{ $labels.topic }}"
          description: These partitions do not resume automatically. `ottla mirror status NAME` shows the reason.

      - alert: KafkaMirrorWaiting
        expr: sum by (mirror, topic) (ottla_mirror_waitingpartitioncount) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.topic }} are waiting in the mirror {{ $labels.mirror }}"
          description: These partitions resume once the cause is resolved. `ottla mirror status NAME` shows the cause.

      - alert: KafkaMirrorBehind
        expr: max by (mirror) (ottla_mirror_lagms) / 1000 > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The mirror {{ $labels.mirror }} is {{ $value | humanizeDuration }} behind its source"
          description: A failover would lose these records. Check whether the mirror is paused, its throttle, and the network.

      - alert: KafkaMirrorLostContact
        expr: min by (mirror) (ottla_mirror_mssincelastcontact) / 1000 > 30
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The source of the mirror {{ $labels.mirror }} has not responded for {{ $value | humanizeDuration }}"
          description: The source is down, it rejects the brokers, or the mirror is paused. `ottla mirror status NAME` shows the cause.

      - alert: KafkaConnectSlotRetainsWal
        expr: max by (connector, slot) (ottla_connect_slot_retained_bytes) > 5368709120
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "The replication slot {{ $labels.slot }} retains {{ $value | humanize1024 }}B of WAL"
          description: The database's disk can fill up. Check `ottla connect status NAME`, and look for long transactions.

      - alert: KafkaConnectSlotInactive
        expr: max by (connector, slot) (ottla_connect_slot_active) == 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The connector {{ $labels.connector }} is not reading its replication slot {{ $labels.slot }}"
          description: PostgreSQL retains all new WAL meanwhile. Resume or repair the connector, or delete it and drop the slot.
