/**
 * Prepares the target and the offsets of a table's copy before its tasks consume. Task 0 does the work, and the others
 * stay out of the group meanwhile. The state is stored last, so a crash repeats everything.
 */
import { shellQuote } from '@ottla/base/escape'
import { type ConsumerRecord, type Kafka, KafkaError, type OffsetRange, PartialError, readRanges } from '@ottla/client'
import { MIN_BACKLOG_MS } from '@ottla/platform/table-backlog'
import type { Props } from '../config/read.ts'
import type { CopyTarget, SinkRecord } from '../connector.ts'
import type { Fields } from '../data/values.ts'
import { ConfigError, RetriableError, UnusableTargetError } from '../errors.ts'
import { digestOf } from '../fingerprint.ts'
import type { SinkConfig } from './connector-config.ts'
import { CopyBacklog } from './copy-backlog.ts'
import { takenOverError, writeClaim } from './copy-claim.ts'
import {
  type CopyDecision,
  type CopyEvidence,
  type CopyState,
  decideResync,
  needsResync,
  type ResyncEvidence,
} from './copy-decision.ts'
import { targetOf } from './copy-target.ts'
import type { OffsetStore } from './offset-store.ts'
import { ALL_TABLES, type CopyRequest, copyRequestOf, requestResync } from './resync-requests.ts'
import type { Task, TaskHost } from './task.ts'

const STATE_PARTITION = { ottla: 'copy' }
/** After such a transformation, the topic's name does not identify the target. */
const ROUTER = /^transforms\.[^.]+\.(type=.*Router|route\.by\.field=.)/

/** Ends a task's run, so that it leaves the group and prepares again. Sinks neither wrap nor retry a ConfigError. */
export class ResyncNeeded extends ConfigError {
  constructor() {
    super('the copy needs a resync')
  }

  /** The inherited test compares names, and would match every ConfigError. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return Function.prototype[Symbol.hasInstance].call(ResyncNeeded, value)
  }
}

export interface OpenTarget extends AsyncDisposable {
  /** null if the sink cannot inspect its target. */
  readonly found: ({ readonly target: CopyTarget } & Pick<ResyncEvidence, 'state' | 'claim'>) | null
}

interface ResyncContext {
  readonly kafka: Kafka
  readonly groupId: string
  readonly openTarget: () => Promise<OpenTarget>
  /** Resolves to null if the record is dropped. */
  readonly convert: (record: ConsumerRecord, topicId: string) => Promise<SinkRecord | null>
}

const targetDigestOf = (config: Props): string => digestOf([targetOf(config)])

export const writerOf = (config: SinkConfig): string => config['ottla.table.writer'] || config.topics[0]!

export function requestCopyResync(
  offsets: OffsetStore,
  config: Props,
  request: Pick<CopyRequest, 'deletesRows' | 'cause'>,
): Promise<void> {
  return requestResync(offsets, config['name']!, [ALL_TABLES], { target: targetDigestOf(config), ...request })
}

/** Call after the store has caught up. `config` has unresolved references. */
export function readCopyRecords(
  offsets: OffsetStore,
  config: Props,
): Pick<CopyEvidence, 'state' | 'request' | 'target'> {
  const offsetOf = (partition: Fields): Fields | null => offsets.offset(config['name']!, partition)
  const state = offsetOf(STATE_PARTITION) as CopyState | null
  const target = targetDigestOf(config)
  const request = copyRequestOf(offsetOf)
  return { state, target, request: request?.target === target && request.id !== state?.request ? request : null }
}

export class CopyResync {
  readonly #host: TaskHost
  readonly #task: Task
  readonly #config: SinkConfig
  readonly #topic: string
  readonly #context: ResyncContext
  readonly #backlog: CopyBacklog

  constructor(host: TaskHost, task: Task, config: SinkConfig, context: ResyncContext) {
    this.#host = host
    this.#task = task
    this.#config = config
    this.#topic = config.topics[0]!
    this.#context = context
    this.#backlog = new CopyBacklog(host, task, this.#topic, context)
  }

  /** Resolves once the task may consume the topic. Rejects with a RetriableError while it must wait. */
  async prepare(): Promise<CopyState> {
    await this.#host.offsets.catchUp()
    let stored = await this.#gather()
    if (this.#task.task === 0 && !needsResync(stored) && (await this.#backlog.mayMissDeletes(stored.topicId))) {
      await this.request('backlog')
      stored = await this.#gather()
    }
    if (!needsResync(stored)) return stored.state!
    if (this.#task.task !== 0) throw new RetriableError('waiting for task 0 to prepare the target')
    const evidence = { ...stored, state: stored.state ?? (await this.#inferState(stored)) }
    const { topicId, target, descriptor, request, state } = evidence
    const ownsTarget = needsResync(evidence) && (await this.#resync(evidence))
    const offset: CopyState = {
      topicId,
      target,
      ownsTarget,
      generation: descriptor?.topicId === topicId ? descriptor.generation : '',
      request: request?.id ?? state?.request ?? '',
    }
    await this.#backlog.restart(topicId)
    await this.#host.offsets.write(this.#task.connector, [{ partition: STATE_PARTITION, offset }])
    return offset
  }

  /** Throws ResyncNeeded. While Kafka is unavailable, the copy continues. */
  async check(): Promise<void> {
    try {
      const evidence = await this.#gather()
      if (needsResync(evidence)) throw new ResyncNeeded()
      if (this.#task.task !== 0 || !this.#backlog.isDue) return
      // The check comes first, because the copy may have caught up by skipping the tombstones.
      if (await this.#backlog.mayMissDeletes(evidence.topicId, MIN_BACKLOG_MS)) await this.request('backlog')
      else await this.#backlog.update(evidence.topicId)
    } catch (error) {
      if (!(error instanceof RetriableError || (error instanceof KafkaError && error.retriable))) throw error
    }
  }

  /** Makes all tasks prepare again. A user's request that is still pending takes precedence. */
  async request(cause: NonNullable<CopyRequest['cause']>): Promise<void> {
    const { offsets, logger } = this.#host
    const { connector, writtenProps } = this.#task
    await offsets.catchUp()
    if (readCopyRecords(offsets, writtenProps).request !== null) return
    logger.log('warn', 'a copy may differ from its topic, and needs a resync', { connector, cause })
    await requestCopyResync(offsets, writtenProps, { deletesRows: false, cause })
    await offsets.catchUp()
  }

  /** The topic is never created here, because its writer declares its settings. */
  async #gather(): Promise<CopyEvidence> {
    const [topic] = await this.#context.kafka
      .admin()
      .topics.describe([this.#topic])
      .catch((error: unknown) => {
        if (!(error instanceof KafkaError) || error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
        throw new RetriableError(`waiting for topic ${this.#topic} to be created`)
      })
    return {
      ...readCopyRecords(this.#host.offsets, this.#task.writtenProps),
      topicId: topic!.id,
      descriptor: (await this.#host.tables.read()).get(this.#topic),
      mayMerge: this.#config['ottla.table.merge'],
      writer: writerOf(this.#config),
    }
  }

  /** Earlier releases stored no state, and did not record whether the target was empty. */
  async #inferState({ topicId, target, request }: CopyEvidence): Promise<CopyState | null> {
    if (request !== null) return null
    const { kafka, groupId } = this.#context
    const declaredId = this.#config['ottla.topic.id']
    if (declaredId === '' && (await kafka.admin().groups.committed(groupId)).length === 0) return null
    return { topicId: declaredId || topicId, target, ownsTarget: false, generation: '', request: '' }
  }

  /** Resolves to whether the copy owns its target from now on. */
  async #resync(evidence: CopyEvidence): Promise<boolean> {
    await using opened = await this.#context.openTarget()
    const isRouted = Object.entries(this.#task.props).some((setting) => ROUTER.test(setting.join('=')))
    const found = isRouted ? null : opened.found
    // A sink that cannot inspect its target can only merge.
    const mayMerge = evidence.mayMerge || found === null
    const canDelete = found?.target.retainOnly !== undefined
    const all = await this.#context.kafka.admin().offsets.ranges(this.#topic)
    const logStartOffsets = all.toSorted((a, b) => a.partition - b.partition).map(({ from }) => from)
    const mayMissDeletes = await this.#backlog.mayMissDeletes(evidence.topicId)
    const decision = decideResync(
      { ...evidence, mayMerge },
      { state: 'populated', claim: null, ...found, canDelete, logStartOffsets, mayMissDeletes },
    )
    if (decision.action === 'refuse') throw this.#refusal(decision, found, mayMerge, canDelete)
    if (decision.action === 'wait') {
      throw new RetriableError(`waiting for connector ${decision.connector} to send all rows to topic ${this.#topic}`)
    }
    const starts = decision.action === 'reconcile' ? decision.startOffsets : []
    const ranges = all.map((range) => ({ ...range, from: Math.max(range.from, starts[range.partition] ?? 0) }))
    await this.#rewind(ranges)
    const ownsTarget = decision.action === 'reconcile' || decision.ownsTarget
    // A missing target gets its claim once it exists, unless the claim of its predecessor has outlived it.
    if (found !== null && (ownsTarget || mayMerge) && (found.state !== 'missing' || found.claim !== null)) {
      await writeClaim(found.target, { name: evidence.writer, topicId: evidence.topicId }, mayMerge, this.#host.logger)
    }
    if (decision.action === 'replay') return ownsTarget
    await this.#deleteOtherRows(found!.target, ranges, evidence.topicId)
    return true
  }

  /** A row whose first record follows `ranges` may be deleted too. The replay restores it. */
  async #deleteOtherRows(target: CopyTarget, ranges: readonly OffsetRange[], topicId: string): Promise<void> {
    const { kafka, convert } = this.#context
    const { signal, connector } = this.#task
    await target.retainOnly!(async (each) => {
      const visit = async (records: readonly ConsumerRecord[]): Promise<null> => {
        const rows: SinkRecord[] = []
        for (const record of records) {
          const row = record.value === null ? null : await convert(record, topicId)
          if (row !== null && row.value !== null) rows.push(row)
        }
        await each(rows)
        return null
      }
      await readRanges(kafka, ranges, visit, { signal, isolationLevel: 'read_committed' })
      // The sink deletes as soon as this resolves, so it must have seen the whole of the right topic.
      signal.throwIfAborted()
      if ((await this.#gather()).topicId !== topicId) throw new RetriableError(`topic ${this.#topic} was recreated`)
    })
    this.#host.logger.log('info', 'deleted the rows that the topic lacks', { connector, target: target.name })
  }

  /** The coordinator accepts this only for an empty group, so all other tasks have stopped writing afterwards. */
  async #rewind(ranges: readonly OffsetRange[]): Promise<void> {
    const { kafka, groupId } = this.#context
    const offsets = ranges.map(({ topic, partition, from }) => ({ topic, partition, offset: from }))
    try {
      await kafka.admin().groups.commit(groupId, offsets, { isShareGroup: false })
    } catch (error) {
      if (!(error instanceof PartialError) || error.code.endsWith('_AUTHORIZATION_FAILED')) throw error
      throw new RetriableError(`waiting to reset the offsets of group ${groupId}: ${error.message}`)
    }
  }

  #refusal(
    { reason }: CopyDecision & { action: 'refuse' },
    found: OpenTarget['found'],
    mayMerge: boolean,
    canDelete: boolean,
  ): Error {
    const target = found?.target.name ?? 'the target'
    const resync = `run \`ottla connect resync ${shellQuote(this.#task.connector)}\``
    if (reason === 'lost rows') {
      return new UnusableTargetError(
        `${target} was ${found?.state === 'empty' ? 'emptied' : 'dropped'}, so the copy lacks earlier rows of topic ${this.#topic}. Restore it, or ${resync} to copy all rows again`,
      )
    }
    if (reason === 'taken over') return takenOverError(this.#task.connector, target, mayMerge)
    const cause = {
      'existing rows': `${target} already has rows, and those that topic ${this.#topic} lacks would never be deleted`,
      'recreated topic': `topic ${this.#topic} was recreated, restored or mirrored, so ${target} may have rows that no longer exist`,
      'missed deletes': `the sink is further behind than delete.retention.ms of topic ${this.#topic}, so ${target} may have rows that no longer exist`,
    }[reason]
    const remedy = mayMerge
      ? `The sink cannot tell them from the rows of other writers. Delete them yourself, or accept them, and ${resync} to copy the topic again. If they come from another topic of the same name, set ottla.table.writer instead`
      : `To delete them, ${canDelete ? '' : 'drop the target, and '}${resync}. To keep them, add --merge, or set ottla.table.merge=true`
    return new ConfigError(`${cause}. ${remedy}`)
  }
}
