/**
 * A short description of each config, which DescribeConfigs sends as documentation. Each line has the name, a
 * colon and the text. The file is loaded when a client requests documentation for the first time.
 *
 * If a config of a topic or group has no line, the text of the matching broker config is used.
 */
const DOCUMENTATION = `
add.partitions.to.txn.retry.backoff.max.ms: The maximum backoff, in milliseconds, before the broker asks again whether a partition belongs to a transaction.
add.partitions.to.txn.retry.backoff.ms: The longest backoff, in milliseconds, before the broker asks again whether a partition belongs to a transaction.
advertised.listeners: The addresses that the broker tells clients and other brokers to connect to, if they differ from listeners.
alter.config.policy.class.name: The Java class that validates config changes.
alter.log.dirs.replication.quota.window.num: The number of samples over which the rate of moves between log directories is measured.
alter.log.dirs.replication.quota.window.size.seconds: The length, in seconds, of one sample of the rate of moves between log directories.
authorizer.class.name: The Java class that authorizes requests; if empty, all requests are allowed.
auto.create.topics.enable: Whether a topic is created when a client asks for one that does not exist.
auto.leader.rebalance.enable: Whether the controller periodically restores leadership to the preferred replicas.
background.threads: The number of threads for the broker's background work.
broker.heartbeat.interval.ms: The interval between heartbeats that a broker sends to the controller, in milliseconds.
broker.id: The legacy name of node.id.
broker.rack: The rack or zone of this broker, so that the replicas of a partition can be spread over racks.
broker.session.timeout.ms: The time without heartbeats, in milliseconds, after which the controller treats a broker as dead.
client.quota.callback.class: The Java class that determines client quotas.
compression.gzip.level: The gzip level (1 to 9, or -1 for gzip's default) that the broker uses when it compresses records itself.
compression.lz4.level: The lz4 level (1 to 17) that the broker uses when it compresses records itself.
compression.type: The compression codec for stored records; "producer" keeps the producer's codec.
compression.zstd.level: The zstd level (up to 22) that the broker uses when it compresses records itself.
config.providers: The names of plugins that resolve variables in config values.
connection.failed.authentication.delay.ms: The delay, in milliseconds, before a connection that failed to authenticate is closed.
connections.max.idle.ms: The time without requests, in milliseconds, after which the broker closes a connection.
connections.max.reauth.ms: The time, in milliseconds, after which a SASL client must reauthenticate; 0 disables reauthentication.
controlled.shutdown.enable: Whether a broker transfers partition leadership to other brokers before it stops.
controller.listener.names: The names of the listeners that controllers use, separated by commas.
controller.quorum.append.linger.ms: The time, in milliseconds, for which the active controller collects records before it writes them.
controller.quorum.auto.join.enable: Whether a new controller adds itself to the voters of the metadata quorum.
controller.quorum.bootstrap.servers: The addresses (host:port) of controllers at which a node looks for the metadata quorum.
controller.quorum.election.backoff.max.ms: The maximum backoff, in milliseconds, before a controller stands for election again.
controller.quorum.election.timeout.ms: The time, in milliseconds, after which a controller without a majority of votes starts a new election.
controller.quorum.fetch.max.bytes: The maximum number of bytes of the metadata log that one fetch between controllers returns.
controller.quorum.fetch.snapshot.max.bytes: The maximum number of bytes of a metadata snapshot that one fetch between controllers returns.
controller.quorum.fetch.timeout.ms: The time without a successful fetch from the active controller, in milliseconds, after which a new election starts.
controller.quorum.request.timeout.ms: The time, in milliseconds, that a controller waits for a response from another controller.
controller.quorum.retry.backoff.ms: The delay, in milliseconds, before a failed request to another controller is sent again.
controller.quorum.voters: The controllers that vote, as id@host:port, in a cluster whose voters never change.
controller.quota.window.num: The number of samples over which the topic mutation rate is measured.
controller.quota.window.size.seconds: The length, in seconds, of one sample of the topic mutation rate.
controller.socket.timeout.ms: The time, in milliseconds, that a broker waits for a response from the controller.
cordoned.log.dirs: The log directories that accept no new replicas; * means all of them.
create.topic.policy.class.name: The Java class that validates topic creation requests.
default.replication.factor: The default replication factor for new topics.
delegation.token.expiry.check.interval.ms: The interval between checks for expired delegation tokens, in milliseconds.
delegation.token.expiry.time.ms: The time, in milliseconds, for which a delegation token is valid before it must be renewed.
delegation.token.max.lifetime.ms: The time, in milliseconds, after which a delegation token can no longer be renewed.
delegation.token.secret.key: The secret with which all brokers and controllers sign delegation tokens.
delete.records.purgatory.purge.interval.requests: The number of finished DeleteRecords requests after which the purgatory is purged.
delete.topic.enable: Whether topics may be deleted.
early.start.listeners: The listeners that accept connections before the authorizer has loaded its rules.
errors.deadletterqueue.auto.create.topics.enable: Whether the broker creates the dead-letter topics of share groups automatically.
errors.deadletterqueue.copy.record.enable: Whether the dead-letter topic receives a copy of the failed record with its key and value.
errors.deadletterqueue.group.enable: Whether share groups may use this topic as their dead-letter topic.
errors.deadletterqueue.topic.name: The topic that receives the records that this share group could not process; empty means none.
errors.deadletterqueue.topic.name.prefix: The required prefix of dead-letter topic names.
fetch.max.bytes: The maximum number of bytes that one Fetch returns; a first batch that is larger is returned whole.
fetch.purgatory.purge.interval.requests: The number of finished Fetch requests after which the purgatory is purged.
follower.fetch.last.tiered.offset.enable: Whether a new follower skips records that are already in remote storage.
follower.replication.throttled.rate: The maximum number of bytes per second that this broker copies as a follower of throttled replicas.
follower.replication.throttled.replicas: The replicas whose replication is throttled on the followers, as partition:broker pairs, or * for all.
group.consumer.assignment.interval.ms: The minimum interval between assignments of partitions to a group's members, in milliseconds.
group.consumer.assignors: The assignors with which the broker can distribute partitions among consumers; the first one is the default.
group.consumer.heartbeat.interval.ms: The interval between heartbeats of a consumer, in milliseconds.
group.consumer.max.assignment.interval.ms: The largest consumer.assignment.interval.ms that a group may set, in milliseconds.
group.consumer.max.heartbeat.interval.ms: The largest consumer.heartbeat.interval.ms that a group may set, in milliseconds.
group.consumer.max.session.timeout.ms: The largest consumer.session.timeout.ms that a group may set, in milliseconds.
group.consumer.max.size: The maximum number of members that one consumer group may have.
group.consumer.migration.policy: Whether a group may change between the classic and the consumer protocol while it has members.
group.consumer.min.assignment.interval.ms: The smallest consumer.assignment.interval.ms that a group may set, in milliseconds.
group.consumer.min.heartbeat.interval.ms: The smallest consumer.heartbeat.interval.ms that a group may set, in milliseconds.
group.consumer.min.session.timeout.ms: The smallest consumer.session.timeout.ms that a group may set, in milliseconds.
group.consumer.session.timeout.ms: The time without heartbeats, in milliseconds, after which a consumer is removed from its group.
group.coordinator.append.linger.ms: The time, in milliseconds, for which the group coordinator collects records before it writes them; -1 adapts to the load.
group.coordinator.background.threads: The number of threads for the group coordinator's background work.
group.coordinator.cached.buffer.max.bytes: The size in bytes up to which the group coordinator keeps a write buffer for reuse.
group.coordinator.rebalance.protocols: The group protocols that the broker serves.
group.coordinator.threads: The number of threads that handle group requests.
group.initial.rebalance.delay.ms: The time, in milliseconds, for which a new group waits for more members before its first rebalance.
group.max.session.timeout.ms: The largest session timeout that a member of a classic group may ask for, in milliseconds.
group.max.size: The maximum number of members that one classic group may have.
group.min.session.timeout.ms: The smallest session timeout that a member of a classic group may ask for, in milliseconds.
group.share.assignment.interval.ms: The minimum interval between assignments of partitions to a share group's members, in milliseconds.
group.share.assignors: The assignor with which the broker distributes partitions among the members of share groups.
group.share.delivery.count.limit: The number of times that a record is delivered to a share group before it counts as failed.
group.share.heartbeat.interval.ms: The interval between heartbeats of a share group's member, in milliseconds.
group.share.max.assignment.interval.ms: The largest share.assignment.interval.ms that a group may set, in milliseconds.
group.share.max.delivery.count.limit: The largest share.delivery.count.limit that a group may set.
group.share.max.heartbeat.interval.ms: The largest share.heartbeat.interval.ms that a group may set, in milliseconds.
group.share.max.partition.max.record.locks: The largest share.partition.max.record.locks that a group may set.
group.share.max.record.lock.duration.ms: The largest share.record.lock.duration.ms that a group may set, in milliseconds.
group.share.max.session.timeout.ms: The largest share.session.timeout.ms that a group may set, in milliseconds.
group.share.max.share.sessions: The maximum number of share sessions that one broker keeps.
group.share.max.size: The maximum number of members that one share group may have.
group.share.min.assignment.interval.ms: The smallest share.assignment.interval.ms that a group may set, in milliseconds.
group.share.min.delivery.count.limit: The smallest share.delivery.count.limit that a group may set.
group.share.min.heartbeat.interval.ms: The smallest share.heartbeat.interval.ms that a group may set, in milliseconds.
group.share.min.partition.max.record.locks: The smallest share.partition.max.record.locks that a group may set.
group.share.min.record.lock.duration.ms: The smallest share.record.lock.duration.ms that a group may set, in milliseconds.
group.share.min.session.timeout.ms: The smallest share.session.timeout.ms that a group may set, in milliseconds.
group.share.partition.max.record.locks: The maximum number of records per partition that a share group may hold in flight.
group.share.record.lock.duration.ms: The time, in milliseconds, that a share group's member has to process a record before it is redelivered.
group.share.session.timeout.ms: The time without heartbeats, in milliseconds, after which a member is removed from its share group.
group.streams.assignment.interval.ms: The minimum interval between assignments of tasks to a streams group's members, in milliseconds.
group.streams.assignors: The assignors with which the broker can distribute tasks among streams clients; the first one is the default.
group.streams.heartbeat.interval.ms: The interval between heartbeats of a streams client, in milliseconds.
group.streams.initial.rebalance.delay.ms: The time, in milliseconds, for which a new streams group waits for more members before its first assignment.
group.streams.max.assignment.interval.ms: The largest streams.assignment.interval.ms that a group may set, in milliseconds.
group.streams.max.heartbeat.interval.ms: The largest streams.heartbeat.interval.ms that a group may set, in milliseconds.
group.streams.max.session.timeout.ms: The largest streams.session.timeout.ms that a group may set, in milliseconds.
group.streams.max.size: The maximum number of members that one streams group may have.
group.streams.max.standby.replicas: The largest streams.num.standby.replicas that a group may set.
group.streams.min.assignment.interval.ms: The smallest streams.assignment.interval.ms that a group may set, in milliseconds.
group.streams.min.heartbeat.interval.ms: The smallest streams.heartbeat.interval.ms that a group may set, in milliseconds.
group.streams.min.session.timeout.ms: The smallest streams.session.timeout.ms that a group may set, in milliseconds.
group.streams.num.standby.replicas: The number of extra replicas of each task's state that a streams group keeps.
group.streams.rack.aware.assignment.tags: The client tags by which a streams group spreads the copies of a task's state.
group.streams.session.timeout.ms: The time without heartbeats, in milliseconds, after which a streams client is removed from its group.
group.streams.topology.description.plugin.class: The Java class that stores the descriptions of streams topologies.
initial.broker.registration.timeout.ms: The time, in milliseconds, that a starting broker has to register with the controller.
inter.broker.listener.name: The name of the listener used for communication between brokers.
interval.ms: The interval between reports of a client's metrics, in milliseconds.
kafka.metrics.polling.interval.secs: The interval between calls of kafka.metrics.reporters, in seconds.
kafka.metrics.reporters: The Java classes that report the broker's older metrics.
leader.imbalance.check.interval.seconds: The interval between checks for partitions that are not led by their preferred leader, in seconds.
leader.replication.throttled.rate: The maximum number of bytes per second that this broker sends as the leader of throttled replicas.
leader.replication.throttled.replicas: The replicas whose replication is throttled on the leaders, as partition:broker pairs, or * for all.
listener.security.protocol.map: The security protocol of each listener, as NAME:PROTOCOL pairs.
listeners: The addresses on which the node accepts connections, as NAME://host:port.
log.cleaner.backoff.ms: The time, in milliseconds, for which the cleaner sleeps if no log needs compaction.
log.cleaner.dedupe.buffer.size: The total memory, in bytes, that cleaner threads use to deduplicate keys.
log.cleaner.delete.retention.ms: The time, in milliseconds, for which compaction keeps a tombstone.
log.cleaner.enable: Whether logs are compacted.
log.cleaner.io.buffer.load.factor: The maximum load factor of the cleaner's deduplication buffer, from 0 to 1.
log.cleaner.io.buffer.size: The total memory, in bytes, that cleaner threads use for I/O buffers.
log.cleaner.io.max.bytes.per.second: The maximum number of bytes per second that the cleaner reads and writes.
log.cleaner.max.compaction.lag.ms: The maximum time, in milliseconds, for which a record may wait for compaction.
log.cleaner.min.cleanable.ratio: The fraction of a log, from 0 to 1, that must be uncompacted before the log is compacted.
log.cleaner.min.compaction.lag.ms: The minimum time, in milliseconds, for which a record is kept before compaction may remove it.
log.cleaner.threads: The number of threads that compact logs.
log.cleanup.policy: What happens to old segments: "delete" removes them, "compact" keeps the last record of each key.
log.dir: The directories for records if log.dirs is not set.
log.dir.failure.timeout.ms: The time, in milliseconds, after which a broker stops if it cannot tell the controller that a log directory failed.
log.dirs: The directories in which records are stored, separated by commas.
log.flush.interval.messages: The number of records after which a partition is flushed to disk.
log.flush.interval.ms: The maximum time, in milliseconds, before a record is flushed to disk.
log.flush.offset.checkpoint.interval.ms: The interval between writes of the recovery point checkpoint, in milliseconds.
log.flush.scheduler.interval.ms: The interval between checks for logs that need a flush, in milliseconds.
log.flush.start.offset.checkpoint.interval.ms: The interval between writes of the log start offset checkpoint, in milliseconds.
log.index.interval.bytes: The number of record bytes between entries of a segment's index.
log.index.size.max.bytes: The maximum size of an index file, in bytes.
log.local.retention.bytes: The number of bytes per partition retained locally when remote storage is enabled; -2 uses the total retention.
log.local.retention.ms: The time, in milliseconds, for which segments stay on the broker once copied to remote storage; -2 uses the total retention.
log.message.timestamp.after.max.ms: The maximum number of milliseconds by which a record's timestamp may be ahead of the broker's clock.
log.message.timestamp.before.max.ms: The maximum number of milliseconds by which a record's timestamp may be behind the broker's clock.
log.message.timestamp.type: Whether a record's timestamp is the time of its creation or the time of its arrival at the broker.
log.preallocate: Whether new segment files are preallocated at their full size.
log.remote.copy.lag.bytes: The number of bytes that must follow a segment before it is copied to remote storage; -1 follows the local retention.
log.remote.copy.lag.ms: The age in milliseconds that a segment must reach before it is copied to remote storage; -1 follows the local retention.
log.retention.bytes: The size in bytes above which a partition's oldest segments are deleted; -1 means no limit.
log.retention.check.interval.ms: The interval between checks for segments to delete, in milliseconds.
log.retention.hours: The age in hours at which segments are deleted, unless log.retention.ms or log.retention.minutes is set.
log.retention.minutes: The age in minutes at which segments are deleted, unless log.retention.ms is set.
log.retention.ms: The age in milliseconds at which segments are deleted; -1 means no limit.
log.roll.hours: The age in hours at which a segment is rolled, unless log.roll.ms is set.
log.roll.jitter.hours: The maximum random jitter applied to the segment roll time, in hours, unless log.roll.jitter.ms is set.
log.roll.jitter.ms: The maximum random jitter applied to the segment roll time, in milliseconds, so that partitions do not all roll together.
log.roll.ms: The age in milliseconds at which a segment is rolled, even if it is not full.
log.segment.bytes: The maximum size of a segment file, in bytes.
log.segment.delete.delay.ms: The time, in milliseconds, between the removal of a segment from its log and the deletion of the file.
match: The clients that send these metrics, as attribute=pattern pairs; empty means all clients.
max.connection.creation.rate: The maximum number of new connections per second that the broker accepts.
max.connections: The maximum number of concurrent connections to the broker.
max.connections.per.ip: The maximum number of concurrent connections per IP address.
max.connections.per.ip.overrides: Connection limits for individual IP addresses or host names, as name:limit pairs.
max.decompressed.message.bytes: The maximum size in bytes of a single record after decompression.
max.incremental.fetch.session.cache.slots: The maximum number of fetch sessions that the broker caches.
max.request.partition.size.limit: The maximum number of partitions that one DescribeTopicPartitions response lists.
message.max.bytes: The largest batch that the broker accepts, in bytes after compression.
metadata.log.dir: The directory of the metadata log; defaults to the first entry of log.dirs.
metadata.log.max.record.bytes.between.snapshots: The number of bytes of new metadata after which a snapshot is written.
metadata.log.max.snapshot.interval.ms: The maximum interval between metadata snapshots, in milliseconds.
metadata.log.segment.bytes: The maximum size of a segment of the metadata log, in bytes.
metadata.log.segment.ms: The age in milliseconds at which a metadata log segment is rolled.
metadata.max.idle.interval.ms: The maximum time, in milliseconds, without a record in the metadata log; 0 disables no-op records.
metadata.max.retention.bytes: The size in bytes above which old metadata segments and snapshots are deleted.
metadata.max.retention.ms: The age in milliseconds at which old metadata segments and snapshots are deleted.
metric.reporters: The Java classes that report the broker's metrics.
metrics: The name prefixes of the metrics that clients send; * means all metrics.
metrics.num.samples: The number of samples from which rates and averages are computed.
metrics.recording.level: How many metrics are recorded: INFO, DEBUG or TRACE.
metrics.sample.window.ms: The length of one sample of a metric, in milliseconds.
min.insync.replicas: The minimum number of replicas that must store a record before a write with acks=all is acknowledged.
node.id: The unique id of this node in the cluster.
num.io.threads: The number of threads that process requests.
num.network.threads: The number of threads with which each listener reads requests and sends responses.
num.partitions: The default partition count for new topics.
num.recovery.threads.per.data.dir: The number of threads that load each log directory at startup and flush it at shutdown.
num.replica.alter.log.dirs.threads: The number of threads that move replicas between log directories.
num.replica.fetchers: The number of threads that replicate records from each source broker.
offset.metadata.max.bytes: The maximum size, in bytes, of the metadata committed with an offset.
offsets.commit.timeout.ms: The time, in milliseconds, that an offset commit waits for the replicas of the offsets topic.
offsets.load.buffer.size: The read buffer size, in bytes, used when the offsets of groups are loaded.
offsets.retention.check.interval.ms: The interval between checks for expired offsets, in milliseconds.
offsets.retention.minutes: The time in minutes for which the offsets of a group without members are kept.
offsets.topic.compression.codec: The numeric id of the compression codec for the offsets topic; 0 means no compression.
offsets.topic.num.partitions: The number of partitions of the offsets topic; it must not change after the topic was created.
offsets.topic.replication.factor: The replication factor of the offsets topic, which cannot be created with fewer brokers.
offsets.topic.segment.bytes: The maximum size of a segment of the offsets topic, in bytes.
ottla.allow.remote.plaintext: Whether other machines may connect without authentication. Default: false.
ottla.audit.first.access: Whether the audit log records each user's first read and first write of each topic. Default: false.
ottla.audit.interval.ms: How often, in milliseconds, the audit log records read and write totals. Default: 60000 with an audit topic, otherwise 0, which disables them.
ottla.audit.topic: A topic that receives audit events. By default, they are only logged.
ottla.balancer.dead.broker.timeout.ms: How long, in milliseconds, a broker or log directory may be down before the balancer replaces its replicas. Default: 900000.
ottla.balancer.excluded.topics: Topics that the balancer moves only to leave a dead broker or directory, such as "orders,audit-*".
ottla.balancer.interval.ms: The time between the balancer's checks, in milliseconds. Default: 60000.
ottla.balancer.max.disk.percent: The disk usage above which a log directory sheds replicas. In every mode, a broker with several directories avoids creating replicas in those within 10 points of it. Default: 80.
ottla.balancer.mode: Whether automatic balancing is "on", "paused" or "off". Default: off.
ottla.balancer.throttle.bytes.per.second: The bytes per second that each broker may send, and receive, for the balancer's moves. A change also applies to moves in progress. Default: 50000000.
ottla.console.read.only: Whether the console of this broker rejects every change, including SQL statements and changes to connectors. Default: false.
ottla.console.search.bytes.per.second: The maximum number of bytes per second that all searches of the console read together, or "unlimited". Default: 50000000.
ottla.console.service.topics: Comma-separated names of the topics in which Connect workers and registries keep their state, or none. The roles of the console reserve them for admins. Default: all compacted topics.
ottla.control.groups: Comma-separated names of further control groups, which need a literal ACL.
ottla.control.require.literal.acls: If false, wildcard and prefixed ACLs match control topics and groups, as in Apache Kafka. Default: true.
ottla.control.topics: Comma-separated names of further control topics, which need a literal ACL.
ottla.disk.slow.ms: The persistent flush latency, in milliseconds, at which a disk counts as slow. At least 10, or 0 to disable the detection and its metrics. Default: 500.
ottla.disk.timeout.ms: If a disk operation takes more milliseconds than this, the node gives up its roles until it completes. At least 1000. Default: 20000.
ottla.durability: What an acknowledged record survives: "fsync" a power loss, "interval" most of one, "os" only the end of the process. Default: fsync.
ottla.group.evict.disconnected: For development: when a member joins a group, remove those whose connection has closed, without waiting for their session timeout. Default: false, but true in ottla dev.
ottla.http.address: The address (host:port) of the HTTP server for metrics and health checks, which also serves the console if it is local or authentication is enabled. A port that is in use is an error. With port 0, DescribeConfigs reports the assigned port. Default: no HTTP server.
ottla.http.allow.plaintext.passwords: Whether the console and /metrics accept passwords from other machines without TLS, and the console sends them to other brokers. Default: false.
ottla.http.trusted.proxies: The addresses and networks of proxies whose X-Forwarded-For header identifies the client, such as "127.0.0.1,10.0.0.0/8".
ottla.ignore.stored.security.configs: Whether a broker starts despite stored security configs that it cannot apply. Default: false.
ottla.machine.allow.shared.replicas: Whether this broker may hold a partition that another broker of its machine also holds, if no other machine is free. Default: false.
ottla.machine.brokers: The number of brokers that "ottla start" runs from this file, at most 64. Its option --brokers sets this too. Default: 1.
ottla.machine.name: The machine of this broker. Brokers with the same name never receive replicas of the same partition. Default: none, or "node-" and the node.id if the machine runs several brokers.
ottla.machine.port.step: How far the ports of each further broker of a machine lie above those of the one before. Default: 100.
ottla.max.broker.partitions: The number of replicas on a broker above which the controller refuses new topics and partitions with POLICY_VIOLATION. Reassignments and the brokers' internal topics are exempt, and Apache Kafka has no such limit. An empty replica takes about 30 kB, so lower it for brokers with less than 4 GB of memory. Default: 30000.
ottla.max.producer.ids: The number of producer ids that a broker remembers, counting each once for every partition that it has written to. From 90% on, the writes of new idempotent and transactional producers fail with POLICY_VIOLATION, until others expire. Default: one for every 2 KiB of heap.
ottla.metrics.address: The address (host:port) of a separate HTTPS port for metrics. It requires a certificate listener and a token file.
ottla.metrics.certificate.listener: The SSL or SASL_SSL listener whose certificate the metrics port presents.
ottla.metrics.per.partition: Whether the metrics include the series that exist for every partition: kafka_log_log_*, kafka_cluster_partition_*, kafka_topic_partition_*, kafka_server_sharepartitionmetrics_*, kafka_consumergroup_lag and kafka_consumergroup_current_offset. If false, kafka_log_log_size and ottla_consumergroup_lag_seconds are reported per topic, and kafka_consumergroup_lag_sum still gives the lag in records. Default: true.
ottla.metrics.token.file: A file with the bearer token for the metrics port, of at least 32 characters.
ottla.mirror.trusted.files: Comma-separated paths of the client properties files with which mirrors may use OAuth or MSK IAM.
ottla.oauthbearer.denied.principals: Semicolon-separated principals that cannot authenticate with an OAuth token.
ottla.oauthbearer.deny.local.users: Whether to reject OAuth tokens that name a super user or a user with a password. Default: false, but single sign-on requires an explicit value.
ottla.remote.cache.bytes: The size in bytes of the in-memory download cache of tiered storage. Default: 256 MiB.
ottla.remote.storage: The store for tiered storage, such as "s3://bucket/prefix".
ottla.safe.shutdown.timeout.ms: How long, in milliseconds, a broker defers its shutdown while stopping would take a partition below min.insync.replicas or cost the controller quorum its majority. It stops regardless once every running broker has been asked to stop, or the quorum is lost. The active controller must run Ottla, and controller-only nodes never wait. Default: 0.
ottla.scrub.bytes.per.second: The bytes per second that a broker reads in the background to find damage. 0 switches this off. Default: 2000000.
principal.builder.class: The Java class that derives the principal from a connection's credentials.
process.roles: The roles of this node: broker, controller, or both.
producer.id.expiration.ms: The time in milliseconds after which a partition discards the state of an inactive producer.
producer.purgatory.purge.interval.requests: The number of finished Produce requests after which the purgatory is purged.
queued.max.request.bytes: The maximum number of bytes of requests that wait for processing before the broker stops reading; -1 means no limit.
queued.max.requests: The maximum number of requests that wait for processing before the broker stops reading.
quota.window.num: The number of samples over which client rates are measured for their quotas.
quota.window.size.seconds: The length, in seconds, of one sample of client rates.
remote.fetch.max.wait.ms: The maximum time, in milliseconds, that a fetch waits for records from remote storage.
remote.list.offsets.request.timeout.ms: The maximum time, in milliseconds, that an offset lookup in remote storage may take.
remote.log.copy.disable: Whether the topic stops copying segments to remote storage and only reads what is there.
remote.log.delete.on.disable: Whether the topic's remote segments are deleted when remote storage is disabled.
remote.log.index.file.cache.total.size.bytes: The local disk space, in bytes, for caching remote segment indexes.
remote.log.manager.copier.thread.pool.size: The number of threads that copy segments to remote storage.
remote.log.manager.copy.max.bytes.per.second: The maximum number of bytes per second that the broker copies to remote storage.
remote.log.manager.copy.quota.window.num: The number of samples over which the rate of copies to remote storage is measured.
remote.log.manager.copy.quota.window.size.seconds: The length, in seconds, of one sample of the rate of copies to remote storage.
remote.log.manager.expiration.thread.pool.size: The number of threads that delete old segments from remote storage.
remote.log.manager.fetch.max.bytes.per.second: The maximum number of bytes per second that the broker reads from remote storage.
remote.log.manager.fetch.quota.window.num: The number of samples over which the rate of reads from remote storage is measured.
remote.log.manager.fetch.quota.window.size.seconds: The length, in seconds, of one sample of the rate of reads from remote storage.
remote.log.manager.follower.thread.pool.size: The number of threads that track remote segments for partitions that this broker follows.
remote.log.manager.task.interval.ms: The interval between checks for segments to copy to remote storage, in milliseconds.
remote.log.manager.thread.pool.size: The number of threads for the remaining work of remote storage.
remote.log.metadata.custom.metadata.max.bytes: The maximum number of bytes that a remote storage plugin may add to the description of a segment.
remote.log.metadata.manager.class.name: The Java class that tracks which segments are in remote storage.
remote.log.metadata.manager.class.path: The path from which the class in remote.log.metadata.manager.class.name is loaded.
remote.log.metadata.manager.impl.prefix: The prefix of the configs that are passed on to the class in remote.log.metadata.manager.class.name.
remote.log.metadata.manager.listener.name: The listener over which the list of remote segments is read and written.
remote.log.reader.max.pending.tasks: The maximum number of reads from remote storage that wait for a thread.
remote.log.reader.threads: The number of threads that read from remote storage.
remote.log.storage.manager.class.name: The Java class that copies segments to remote storage and reads them.
remote.log.storage.manager.class.path: The path from which the class in remote.log.storage.manager.class.name is loaded.
remote.log.storage.manager.impl.prefix: The prefix of the configs that are passed on to the class in remote.log.storage.manager.class.name.
remote.log.storage.system.enable: Whether this broker can keep old segments in remote storage.
remote.storage.enable: Whether old segments of the topic are kept in remote storage.
replica.alter.log.dirs.io.max.bytes.per.second: The maximum number of bytes per second that this broker moves between its log directories.
replica.fetch.backoff.ms: The delay, in milliseconds, before a follower tries again after a failed fetch.
replica.fetch.max.bytes: The maximum number of bytes per partition in a follower's fetch; a larger first batch is still returned.
replica.fetch.min.bytes: The minimum number of bytes that a leader collects before responding to a follower, unless replica.fetch.wait.max.ms expires first.
replica.fetch.response.max.bytes: The maximum number of bytes across all partitions in a follower's fetch.
replica.fetch.wait.max.ms: The maximum time, in milliseconds, that a leader lets a follower wait for new records.
replica.high.watermark.checkpoint.interval.ms: The interval between writes of the high watermark checkpoint, in milliseconds.
replica.lag.time.max.ms: The time in milliseconds that a follower may lag before it no longer counts as in sync.
replica.selector.class: The Java class that chooses the replica from which a consumer reads.
replica.socket.receive.buffer.bytes: The size in bytes of the socket buffer with which followers receive records.
replica.socket.timeout.ms: The time, in milliseconds, that a follower waits for a response from the leader.
replication.quota.window.num: The number of samples over which the rate of replication is measured.
replication.quota.window.size.seconds: The length, in seconds, of one sample of the rate of replication.
request.timeout.ms: The time, in milliseconds, that this node waits for the response to a request that it sent.
sasl.client.callback.handler.class: The Java class that supplies credentials to SASL clients.
sasl.enabled.mechanisms: The SASL mechanisms with which clients may authenticate.
sasl.jaas.config: The login module with its credentials, in Java's JAAS format.
sasl.kerberos.kinit.cmd: The path of the kinit command.
sasl.kerberos.min.time.before.relogin: The minimum interval between renewals of a Kerberos ticket, in milliseconds.
sasl.kerberos.principal.to.local.rules: The rules that turn Kerberos names into user names; the first match is used.
sasl.kerberos.service.name: The Kerberos name under which the brokers run.
sasl.kerberos.ticket.renew.jitter: The fraction of the renewal time of a Kerberos ticket, from 0 to 1, that varies at random.
sasl.kerberos.ticket.renew.window.factor: The fraction of a Kerberos ticket's lifetime, from 0 to 1, after which it is renewed.
sasl.login.callback.handler.class: The Java class that supplies credentials when the node itself authenticates.
sasl.login.class: The Java class with which the node itself authenticates.
sasl.login.connect.timeout.ms: The time, in milliseconds, to connect to the token endpoint.
sasl.login.read.timeout.ms: The time, in milliseconds, to wait for a response from the token endpoint.
sasl.login.refresh.buffer.seconds: The time in seconds before expiry at which a login token must be renewed.
sasl.login.refresh.min.period.seconds: The minimum interval between renewals of a login token, in seconds.
sasl.login.refresh.window.factor: The fraction of a login token's lifetime, from 0 to 1, after which it is renewed.
sasl.login.refresh.window.jitter: The fraction of a login token's lifetime, from 0 to 1, by which its renewal varies at random.
sasl.login.retry.backoff.max.ms: The maximum backoff, in milliseconds, between two attempts to get a login token.
sasl.login.retry.backoff.ms: The initial backoff, in milliseconds, between two attempts to get a login token.
sasl.mechanism.controller.protocol: The SASL mechanism with which this node authenticates to controllers.
sasl.mechanism.inter.broker.protocol: The SASL mechanism with which brokers authenticate to each other.
sasl.oauthbearer.allow.unverified.audience: Whether tokens are accepted although sasl.oauthbearer.expected.audience is not set.
sasl.oauthbearer.allow.unverified.issuer: Whether tokens are accepted although sasl.oauthbearer.expected.issuer is not set.
sasl.oauthbearer.assertion.algorithm: The algorithm that signs the assertion with which this node requests a token.
sasl.oauthbearer.assertion.claim.aud: The audience (aud) in the assertion with which this node requests a token.
sasl.oauthbearer.assertion.claim.exp.seconds: The time in seconds for which the assertion is valid.
sasl.oauthbearer.assertion.claim.iss: The issuer (iss) in the assertion with which this node requests a token.
sasl.oauthbearer.assertion.claim.jti.include: Whether each assertion includes a unique id (jti).
sasl.oauthbearer.assertion.claim.nbf.seconds: The number of seconds by which the start of the assertion's validity (nbf) is backdated.
sasl.oauthbearer.assertion.claim.sub: The subject (sub) in the assertion with which this node requests a token.
sasl.oauthbearer.assertion.file: The file that contains a pre-signed assertion, used instead of one that this node signs.
sasl.oauthbearer.assertion.private.key.file: The file that contains the private key that signs the assertion.
sasl.oauthbearer.assertion.private.key.passphrase: The passphrase of the private key that signs the assertion.
sasl.oauthbearer.assertion.template.file: The JSON file with additional fields for the assertion.
sasl.oauthbearer.client.credentials.client.id: The client id with which this node requests a token.
sasl.oauthbearer.client.credentials.client.secret: The client secret with which this node requests a token.
sasl.oauthbearer.clock.skew.seconds: The maximum number of seconds by which the clocks of this node and of the token's issuer may differ.
sasl.oauthbearer.expected.audience: The accepted audiences (aud); a client's token must name at least one.
sasl.oauthbearer.expected.issuer: The issuer (iss) that a client's token must name.
sasl.oauthbearer.jwks.endpoint.refresh.ms: The interval between loads of the keys that verify tokens, in milliseconds.
sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms: The maximum backoff, in milliseconds, between two attempts to load the keys that verify tokens.
sasl.oauthbearer.jwks.endpoint.retry.backoff.ms: The initial backoff, in milliseconds, between two attempts to load the keys that verify tokens.
sasl.oauthbearer.jwks.endpoint.url: The URL of the keys that verify tokens.
sasl.oauthbearer.jwt.retriever.class: The Java class that retrieves tokens for this node.
sasl.oauthbearer.jwt.validator.class: The Java class that checks the tokens of clients.
sasl.oauthbearer.scope: The scope for which this node requests a token.
sasl.oauthbearer.scope.claim.name: The name of the token claim that holds the scope.
sasl.oauthbearer.sub.claim.name: The name of the token claim that holds the user.
sasl.oauthbearer.token.endpoint.url: The URL at which this node requests a token.
sasl.server.callback.handler.class: The Java class that checks the credentials of SASL clients.
sasl.server.max.receive.size: The largest message, in bytes, that a client may send before it is authenticated.
security.inter.broker.protocol: The security protocol between brokers, if inter.broker.listener.name is not set.
security.providers: The Java classes that provide security algorithms.
share.auto.offset.reset: Where a new share group begins to read: latest, earliest, or by_duration: followed by a duration.
share.coordinator.append.linger.ms: The time, in milliseconds, for which the share coordinator collects records before it writes them; -1 adapts to the load.
share.coordinator.cached.buffer.max.bytes: The size in bytes up to which the share coordinator keeps a write buffer for reuse.
share.coordinator.load.buffer.size: The read buffer size, in bytes, used when the state of share groups is loaded.
share.coordinator.snapshot.update.records.per.snapshot: The number of updates after which the whole state of a share partition is written again.
share.coordinator.state.topic.compression.codec: The numeric id of the compression codec for the share state topic; 0 means no compression.
share.coordinator.state.topic.min.isr: The value of min.insync.replicas of the share state topic.
share.coordinator.state.topic.num.partitions: The number of partitions of the share state topic; it must not change after the topic was created.
share.coordinator.state.topic.replication.factor: The replication factor of the share state topic, which cannot be created with fewer brokers.
share.coordinator.state.topic.segment.bytes: The maximum size of a segment of the share state topic, in bytes.
share.coordinator.threads: The number of threads that keep the state of share groups.
share.coordinator.write.timeout.ms: The time, in milliseconds, that a write of share state waits for its replicas.
share.fetch.purgatory.purge.interval.requests: The number of finished ShareFetch requests after which the purgatory is purged.
share.isolation.level: Whether share groups receive all records, or only those of committed transactions.
share.renew.acknowledge.enable: Whether a share group's members may ask for more time to process a record.
socket.connection.setup.timeout.max.ms: The maximum time, in milliseconds, that this node waits for a connection after several failures.
socket.connection.setup.timeout.ms: The time, in milliseconds, that this node first waits for a connection.
socket.listen.backlog.size: The number of connections that the system holds until the broker accepts them.
socket.receive.buffer.bytes: The size in bytes of the socket buffer for received data; -1 uses the operating system's default.
socket.request.max.bytes: The largest request that the broker accepts, in bytes.
socket.send.buffer.bytes: The size in bytes of the socket buffer for sent data; -1 uses the operating system's default.
ssl.allow.dn.changes: Whether a replacement broker certificate may use a different distinguished name.
ssl.allow.san.changes: Whether a replacement broker certificate may use different subject alternative names.
ssl.cipher.suites: The TLS cipher suites that may be used; empty means all that are available.
ssl.client.auth: Whether clients must (required), may (requested) or need not (none) present a certificate.
ssl.enabled.protocols: The versions of TLS that may be used.
ssl.endpoint.identification.algorithm: How a server's name is compared with its certificate; empty disables the check.
ssl.engine.factory.class: The Java class that creates TLS engines.
ssl.key.password: The password of the private key.
ssl.keymanager.algorithm: The algorithm of Java's key manager.
ssl.keystore.certificate.chain: The node's certificates as PEM text.
ssl.keystore.key: The node's private key as PEM text.
ssl.keystore.location: The file that contains the node's private key and certificates.
ssl.keystore.password: The password of the file in ssl.keystore.location.
ssl.keystore.type: The format of the file in ssl.keystore.location.
ssl.principal.mapping.rules: The rules that turn the name in a client's certificate into a user name.
ssl.protocol: The newest version of TLS that is offered.
ssl.provider: The Java provider of TLS.
ssl.secure.random.implementation: The Java implementation of random numbers for TLS.
ssl.trustmanager.algorithm: The algorithm of Java's trust manager.
ssl.truststore.certificates: The trusted certificates as PEM text.
ssl.truststore.location: The file that contains the trusted certificates.
ssl.truststore.password: The password of the file in ssl.truststore.location.
ssl.truststore.type: The format of the file in ssl.truststore.location.
streams.assignor.name: The assignor with which the broker distributes tasks among the members of this streams group.
telemetry.max.bytes: The largest metrics payload that the broker accepts from a client, in bytes.
transaction.abort.timed.out.transaction.cleanup.interval.ms: The interval between checks for timed-out transactions, in milliseconds.
transaction.max.timeout.ms: The maximum timeout that a producer may request for its transactions, in milliseconds.
transaction.partition.verification.enable: Whether a partition checks that its transaction is under way before it accepts records.
transaction.remove.expired.transaction.cleanup.interval.ms: The interval between checks for expired transactional ids, in milliseconds.
transaction.state.log.load.buffer.size: The read buffer size, in bytes, used when the state of transactions is loaded.
transaction.state.log.min.isr: The value of min.insync.replicas of the transaction state topic.
transaction.state.log.num.partitions: The number of partitions of the transaction state topic; it must not change after the topic was created.
transaction.state.log.replication.factor: The replication factor of the transaction state topic, which cannot be created with fewer brokers.
transaction.state.log.segment.bytes: The maximum size of a segment of the transaction state topic, in bytes.
transaction.two.phase.commit.enable: Whether transactions may take part in a two-phase commit and then have no timeout.
transactional.id.expiration.ms: The time in milliseconds after which an unused transactional id expires.
unclean.leader.election.enable: Whether an out-of-sync replica may be elected leader as a last resort, which loses the records that it lacks.
`

export const configTexts: ReadonlyMap<string, string> = new Map(
  DOCUMENTATION.trim()
    .split('\n')
    .map((line) => {
      const end = line.indexOf(': ')
      return [line.slice(0, end), line.slice(end + 2)] as const
    }),
)
