topicsFrom: ./src/events.ts

topics:
  orders:
    partitions: 3
    configs:
      retention.ms: 30d
  payments:
    partitions: 3
  payment.retry.0: {} # for redriven orders
  payment.retry.1000: {}
  payment.retry.60000: {}
  payment.dead:
    configs:
      retention.ms: 30d
  reservations:
    partitions: 3
  products:
    partitions: 3
    configs:
      cleanup.policy: compact
  sales:
    partitions: 3
    configs:
      cleanup.policy: compact

connectors:
  products:
    connector.class: io.debezium.connector.postgresql.PostgresConnector
    plugin.name: pgoutput
    database.hostname: ${env:PGHOST}
    database.port: ${env:PGPORT:-5432}
    database.dbname: ${env:PGDATABASE:-postgres}
    database.user: ${env:PGUSER}
    database.password: ${env:PGPASSWORD}
    table.include.list: public.products
    publication.autocreate.mode: filtered
    topic.prefix: shop
    # Keep only the new row, take its id as the key, and write to the topic "products".
    transforms: row,key,topic
    transforms.row.type: io.debezium.transforms.ExtractNewRecordState
    transforms.row.delete.tombstone.handling.mode: delete-to-tombstone
    transforms.key.type: org.apache.kafka.connect.transforms.ExtractField$Key
    transforms.key.field: id
    transforms.topic.type: org.apache.kafka.connect.transforms.RegexRouter
    transforms.topic.regex: shop\.public\.(.*)
    transforms.topic.replacement: $1
    # Write the rows with the schema from events.ts.
    key.converter: org.apache.kafka.connect.storage.StringConverter
    value.converter: io.confluent.connect.avro.AvroConverter
    value.converter.schema.registry.url: ${ottla:registryUrl}
    value.converter.auto.register.schemas: false
    value.converter.use.latest.version: true

schemas:
  addresses-value:
    tags:
      Address.street: PII
    rules:
      domainRules:
        - { name: country-code, kind: CONDITION, mode: WRITE, type: CEL, expr: size(message.country) == 2 }
        - name: personal
          kind: TRANSFORM
          mode: WRITEREAD
          type: ENCRYPT_PERSON
          tags: [PII]
          params:
            encrypt.person.field: customer
            encrypt.kek.name: shop
            encrypt.kms.type: local-kms # in production: hcvault or aws-kms
            encrypt.kms.key.id: demo

acls:
  - { user: shop, allow: [read, write], topic: [orders, payments, reservations, sales, addresses] }
  - { user: shop, allow: [read], topic: products, group: [payment, inventory, notification, analytics] }
  - { user: shop, allow: [write], transactionalId: inventory }
  # The retry topics and the dead letter topic, and what a redrive needs.
  - { user: shop, allow: [read, write, create], topic: payment., prefix: true }
  - { user: shop, allow: [write], transactionalId: payment.dead.redriven }
  # Streams names its internal topics and its transactions after the application.
  - { user: shop, allow: [all], topic: analytics-, prefix: true }
  - { user: shop, allow: [write], transactionalId: analytics-, prefix: true }
