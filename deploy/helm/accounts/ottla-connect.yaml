# Connectors act with the worker's permissions, so the operator grants it each data topic.
acls:
  - {
      user: ottla-connect,
      allow: [all],
      topic: [connect-configs, connect-offsets, connect-status, _ottla_tables],
      group: connect-cluster,
    }
  - { user: ottla-connect, allow: [all], group: connect-, transactionalId: connect-cluster, prefix: true }
