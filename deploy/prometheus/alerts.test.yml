# Run with `promtool test rules alerts.test.yml`. Each incident has healthy neighbours, which must not fire.
rule_files: [alerts.yml]
tests:
  - interval: 1m
    input_series:
      - { series: 'ottla_top_partition_bytes_in_rate{topic="skewed",partition="3"}', values: 9000000x30 }
      - { series: 'ottla_top_partition_bytes_in_rate{topic="even",partition="0"}', values: 5000000x30 }
      - { series: 'ottla_top_partition_bytes_in_rate{topic="single",partition="0"}', values: 11000000x30 }
      - { series: 'kafka_server_brokertopicmetrics_bytesin_total{topic="skewed"}', values: 0+600000000x30 }
      - { series: 'kafka_server_brokertopicmetrics_bytesin_total{topic="even"}', values: 0+600000000x30 }
      - { series: 'kafka_server_brokertopicmetrics_bytesin_total{topic="single"}', values: 0+600000000x30 }
      - { series: 'kafka_topic_partitions{topic="skewed"}', values: 6x30 }
      - { series: 'kafka_topic_partitions{topic="even"}', values: 2x30 }
      - { series: 'kafka_topic_partitions{topic="single"}', values: 1x30 }
      - { series: 'ottla_client_request_time_ratio{client_id="noisy"}', values: 0.4x30 }
      - { series: 'ottla_client_request_time_ratio{client_id="quiet"}', values: 0.01x30 }
      - { series: 'ottla_client_request_rate{client_id="chatty"}', values: 9000x30 }
      - { series: 'ottla_client_throttle_time_ms{client_id="limited"}', values: 800x30 }
      - { series: 'ottla_transaction_open_seconds{topic="stuck",partition="1"}', values: 0+60x30 }
      - { series: 'ottla_transaction_open_seconds{topic="even",partition="1"}', values: 30x30 }
      - { series: kafka_server_replicamanager_partitionswithlatetransactionscount, values: 1x30 }
      - { series: ottla_balancer_blocked, values: 1x30 }
    promql_expr_test:
      - expr: count by (alertname, topic, partition, client_id) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="KafkaPartitionHot",topic="skewed",partition="3"}', value: 1 }
          - { labels: '{alertname="KafkaClientNoisy",client_id="noisy"}', value: 1 }
          - { labels: '{alertname="KafkaClientNoisy",client_id="chatty"}', value: 1 }
          - { labels: '{alertname="KafkaClientThrottled",client_id="limited"}', value: 1 }
          - { labels: '{alertname="KafkaTransactionBlocksConsumers",topic="stuck",partition="1"}', value: 1 }
          - { labels: '{alertname="KafkaTransactionHanging"}', value: 1 }
          - { labels: '{alertname="KafkaBalancerBlocked"}', value: 1 }
