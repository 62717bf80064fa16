// The bugs of KafkaJS 2.2.4 that the replacement does not reproduce. Each is described by its correction, so a program
// that meets one is still compared to its end, with a temporary copy of KafkaJS in which only these lines differ.
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { npmModules } from '../../harness/cache.ts'
import type { Library } from '../kafkajs-behavior/scenario.ts'

/** Replaces the first match in a source file. `$&` stands for the match. */
type Edit = readonly [file: string, match: string | RegExp, replacement: string]

const GROUP = 'consumer/consumerGroup'
const OFFSETS = 'consumer/offsetManager/index'
const RUNNER = 'consumer/runner'
const PRODUCER = 'producer/index'
const ADMIN = 'admin/index'

/** By the wording in the migration guide. */
export const KNOWN_BUGS: Readonly<Record<string, readonly Edit[]>> = {
  'With `autoCommit` and without `fromBeginning`, a new group skips messages that arrive during a restart or rebalance':
    [
      [
        OFFSETS,
        'initializeConsumerOffsets(consumerOffsets, topicOffsets)',
        `$&
      const topics = topicOffsets.filter(({ topic }) => !this.topicConfigurations[topic].fromBeginning)
      const member = { groupId, memberId: this.memberId, groupGenerationId: this.generationId }
      if (this.autoCommit && topics.length > 0) await coordinator.offsetCommit({ ...member, topics })`,
      ],
    ],
  'Without `autoCommit` and `fromBeginning`, a crash or rebalance before the first commit skips unprocessed messages': [
    ['consumer/index', 'const start = async', 'cluster.offsetManager = null; $&'],
    [
      OFFSETS,
      'this.clearAllOffsets()',
      `this.previous = {}
      for (const [topic, resolved] of Object.entries(cluster.offsetManager?.resolvedOffsets ?? {})) {
        if (topicConfigurations && !topicConfigurations[topic].fromBeginning) this.previous[topic] = { ...this.committedOffsets()[topic], ...resolved }
      }
      cluster.offsetManager = this; $&`,
    ],
    [
      OFFSETS,
      'fetchTopicsOffset(unresolvedPartitions)',
      `$&
      for (const { topic, partitions } of topicOffsets) {
        for (const entry of partitions) entry.offset = this.previous[topic]?.[entry.partition] ?? entry.offset
      }`,
    ],
  ],
  '`seek`, `setOffsets` and `resetOffsets` do not distinguish the end (-1) from the start (-2)': [
    [
      OFFSETS,
      'if (!this.autoCommit) {',
      `if (offset < 0) {
        const query = { topic, partitions: [{ partition }], fromBeginning: Number(offset) === -2 }
        offset = (await this.cluster.fetchTopicsOffset([query]))[0].partitions[0].offset
      }
      $&`,
    ],
  ],
  'An offset out of range erases the committed offset, even without `autoCommit`': [
    [OFFSETS, /const defaultOffset = .*/, '$&; return this.seek({ topic, partition, offset: defaultOffset })'],
  ],
  'After `seek` in a handler, the old position is committed, and `stop` or a crash loses the seek': [
    [GROUP, /this\.seekOffset\.set.*/, '$&; delete this.offsetManager?.resolvedOffsets[topic]?.[partition]'],
    [GROUP, 'this.offsetManager.resolveOffset(', 'if (!this.seekOffset.has(topic, partition)) $&'],
    [GROUP, 'async leave() {', '$& await this.seekOffsets(this.assigned());'],
  ],
  '`commitOffsets` resolves without committing while `stop` waits for the handler': [
    [RUNNER, /(commitOffsets\(offsets\) \{\s+if \()!this.running/, '$1false'],
  ],
  'A `commitOffsets` that is rejected after a session expiry stops the consumer for good': [
    [RUNNER, "this.logger.debug('Error while committing", "if (e.type === 'UNKNOWN_MEMBER_ID') return bail(e); $&"],
  ],
  'Aborted messages and markers at the end of a partition remain as lag': [
    [
      RUNNER,
      /await this.autoCommitOffsetsIfNecessary\(\)(\s+this.instrumentationEmitter[^}]+\}\))/,
      `$1
      const partitions = [{ partition: batch.partition, offset: String(Number(batch.lastOffset()) + 1) }]
      const isDue = this.consumerGroup.offsetManager.committedOffsets()[batch.topic][batch.partition] !== partitions[0].offset
      if (this.autoCommit && isDue) await this.consumerGroup.commitOffsets({ topics: [{ topic: batch.topic, partitions }] })`,
    ],
  ],
  'Successful batches do not reset the retry count, so rare handler failures add up to a crash': [
    // Only the partition that failed can recover.
    [
      RUNNER,
      /if \(this.eachMessage\) \{\s+await/,
      'const key = [batch.topic, batch.partition].join(); const hadFailed = (this.failing ??= new Set()).has(key); this.failing.add(key); $&',
    ],
    [
      RUNNER,
      /await this.processEachBatch\(batch\)\s+\}/,
      '$&; this.failing.delete(key); this.hasRecovered ||= hadFailed',
    ],
    [
      RUNNER,
      'await this.fetchManager.start()',
      'this.hasRecovered = false; if (this.carried?.length) throw this.carried.pop(); $&',
    ],
    [RUNNER, "if (e.name === 'KafkaJSNotImplemented')", 'if (this.hasRecovered) { this.carried = [e]; return }; $&'],
  ],
  '`eachBatchAutoResolve` commits the messages that a handler skipped because `isRunning()` was false': [
    [RUNNER, 'isRunning: () => this.running', 'isRunning: () => !(batch.wasInterrupted = !this.running)'],
    [RUNNER, 'if (this.eachBatchAutoResolve', '$& && !batch.wasInterrupted'],
  ],
  'Pausing one partition of a paused topic resumes the others': [
    ['consumer/subscriptionState', 'state.pauseAll = false', ''],
  ],
  'A rejected `subscribe` still adds its topics': [
    [
      'consumer/index',
      'for (const t of topicsToSubscribe)',
      'await cluster.addMultipleTargetTopics(topicsToSubscribe); $&',
    ],
  ],
  'The offsets of an aborted transaction disappear from `uncommittedOffsets()`': [
    [PRODUCER, 'let transactionDidEnd = false', '$&; const sent = []'],
    [PRODUCER, 'cluster.markOffsetAsCommitted(', 'sent.push('],
    [
      PRODUCER,
      'await transactionalEosManager.commit()',
      '$&; sent.forEach(entry => cluster.markOffsetAsCommitted(entry))',
    ],
  ],
  'A message for a partition that does not exist is dropped silently': [
    [
      'producer/sendMessages',
      'const partitions = keys(messagesPerPartition)',
      `$&
      const unknown = partitions.findLast(partition => partition >= partitionMetadata.length)
      if (unknown) throw new (require('../errors').KafkaJSNonRetriableError)('Topic "' + topic + '" has no partition ' + unknown)`,
    ],
  ],
  'A transaction commits although the broker rejected some of its messages': [
    ['producer/sendMessages', 'responsePerBroker.delete(broker)', '$&; eosManager.hasFailed ||= !e.retriable'],
    [PRODUCER, 'transactionalEosManager.beginTransaction()', '$&; transactionalEosManager.hasFailed = false'],
    [
      PRODUCER,
      'await transactionalEosManager.commit()',
      `if (transactionalEosManager.hasFailed) {
        throw new KafkaJSNonRetriableError('Cannot commit the transaction, because one of its operations failed. Abort it, and try again')
      }
      $&`,
    ],
  ],
  'A new producer refuses to send until `connect` is called': [
    [
      PRODUCER,
      'let connectionStatus = CONNECTION_STATUS.DISCONNECTED',
      'let connectionStatus = CONNECTION_STATUS.CONNECTED',
    ],
  ],
  '`disconnect` leaves a transaction open, which blocks consumers until it times out': [
    [
      PRODUCER,
      'await cluster.disconnect()',
      'if (transactionalEosManager?.isInTransaction()) await transactionalEosManager.abort(); $&',
    ],
  ],
  'If one partition rejects an idempotent send, later messages for the others are lost or rejected': [
    [
      'protocol/requests/produce/v3/response',
      'throw createErrorFromCode(errorCode)',
      'throw Object.assign(createErrorFromCode(errorCode), { results: data.topics })',
    ],
    [
      'producer/sendMessages',
      /eosManager.updateSequence\(topic, entry.partition, -/,
      `const results = e.results?.find(({ topicName }) => topicName === topic).partitions
      if (results?.find(({ partition }) => partition === entry.partition).errorCode !== 0) $&`,
    ],
  ],
  'Some calls fail or miss partitions unless an earlier call has loaded current metadata': [
    [
      'cluster/index',
      /async findGroupCoordinator\(.*/,
      '$& if (!this.brokerPool.metadata) await this.refreshMetadata();',
    ],
    [ADMIN, 'const partitionsByBroker =', 'await cluster.addTargetTopic(topic); await cluster.refreshMetadata(); $&'],
  ],
  'A denied group or transactional id is reported as "Failed to find group coordinator"': [
    [
      'cluster/brokerPool',
      /(callback\(\{ nodeId, broker \}\)\s+\} catch \(e\) \{)/,
      '$1 if (/AUTHORIZATION/.test(e.type)) throw e',
    ],
  ],
  '`setOffsets` joins the group as a consumer, which takes five seconds and changes its `protocolType`': [
    [
      ADMIN,
      'return new Promise((resolve, reject) => {',
      `const coordinator = await cluster.findGroupCoordinator({ groupId })
      const memberAssignment = { [topic]: await findTopicPartitions(cluster, topic) }
      const OffsetManager = require('../consumer/offsetManager')
      const manager = new OffsetManager({ cluster, coordinator, memberAssignment, groupId, autoCommit: true, generationId: -1, memberId: '' })
      for (const entry of partitions) await manager.seek({ topic, ...entry })
      return; $&`,
    ],
  ],
  '`createPartitions`, `describeConfigs`, `describeAcls` and `deleteAcls` return less than their types declare': [
    [ADMIN, /await broker.createPartitions.*/, '$&; return true'],
    [ADMIN, 'return { resources: responseResources', '$&, throttleTime: 0'],
    [ADMIN, 'return { resources }', 'return { resources, throttleTime: 0, errorCode: 0 }'],
    [ADMIN, 'return { filterResponses', '$&, throttleTime: 0'],
  ],
  'Offsets passed to `commitOffsets` still count as uncommitted': [
    ['consumer/index', 'offset: commitOffset', '$&.toString()'],
  ],
  'Right after `disconnect` or a crash, the end of the old socket closes the new connection': [
    ['network/connection', 'this.socket.end()', "this.socket.removeAllListeners('end'); $&"],
  ],
  '`createTopics` with `validateOnly` waits for the leaders of topics that it has not created': [
    [ADMIN, 'if (waitForLeaders)', 'if (waitForLeaders && !validateOnly)'],
  ],
}

export function loadCorrected(): Library {
  const dir = mkdtempSync(join(tmpdir(), 'interop-kafkajs-'))
  // KafkaJS loads its protocol modules lazily.
  process.once('exit', () => rmSync(dir, { recursive: true, force: true }))
  cpSync(join(npmModules, 'kafkajs'), dir, { recursive: true, dereference: true })
  for (const [file, match, replacement] of Object.values(KNOWN_BUGS).flat()) {
    const path = join(dir, 'src', `${file}.js`)
    const source = readFileSync(path, 'utf8')
    const edited = source.replace(match, replacement)
    if (edited === source) throw new Error(`${file}.js of KafkaJS does not contain ${String(match)}`)
    writeFileSync(path, edited)
  }
  return createRequire(import.meta.url)(dir) as Library
}
