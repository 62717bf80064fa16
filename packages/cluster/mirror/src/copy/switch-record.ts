import { sleep } from '@ottla/base'
import { SCHEMAS_TOPIC } from '@ottla/base/system-topics'
import { topicOfLedger } from '@ottla/client/dead-letter-headers'
import { isLedger } from '@ottla/client/internal'
import {
  applicationOfManifest,
  inexactRecord,
  ledgerHandoverRecord,
  type SwitchRecord,
  schemaIdGapRecord,
} from '@ottla/platform'
import type { MirrorLink, MirrorTopicState } from '@ottla/protocol'
import type { StatusTopic } from '../status-topic.ts'
import { checkFailover } from '../sync/applications.ts'
import type { MirrorWorld } from '../world.ts'

const RETRY_BACKOFF_MS = 1000

type Decision = SwitchRecord | 'pending' | null

/** Decides which record partition 0 of a stopped topic needs before it accepts writes, if any. */
export class SwitchRecords {
  readonly #world: MirrorWorld
  readonly #status: StatusTopic
  readonly #decisions = new Map<string, Decision>()

  constructor(world: MirrorWorld, status: StatusTopic) {
    this.#world = world
    this.#status = status
  }

  /** A ledger's or a manifest's is `pending` until the topics that it describes have stopped too, and it was read. */
  of(topic: string, link: MirrorLink, topicStates: ReadonlyMap<string, MirrorTopicState>): Decision {
    if (topic === SCHEMAS_TOPIC) return link.isPromoted === true ? null : schemaIdGapRecord(link.id)
    const isStopped = topicStates.get(topic)?.stoppedAt !== undefined
    const applicationId = applicationOfManifest(topic)
    if (applicationId !== null && link.isPromoted !== true) {
      if (!isStopped) return 'pending'
      return this.#poll(topic, async () => {
        const verdict = await checkFailover(this.#world, this.#status, link.id, applicationId)
        return verdict === 'pending' ? verdict : verdict.reason === null ? null : inexactRecord(verdict.reason)
      })
    }
    const deadLetterTopic = topicOfLedger(topic)
    if (deadLetterTopic === null) return null
    const state = topicStates.get(deadLetterTopic)
    const to = this.#world.broker.metadata.image.topics.topic(deadLetterTopic)?.id
    if (state?.linkId !== link.id || to === undefined) return null
    if (state.stoppedAt === undefined || !isStopped) return 'pending'
    const record = ledgerHandoverRecord(link.id, { from: state.sourceTopicId, to, ends: state.stoppedAt })
    return this.#poll(topic, async () => ((await isLedger(this.#world.local.engine, topic)) ? record : null))
  }

  /** Decides in the background, so that a slow read delays no other topic. */
  #poll(topic: string, decide: () => Promise<Decision>): Decision {
    if (!this.#decisions.has(topic)) void this.#decide(topic, decide)
    return this.#decisions.get(topic)!
  }

  async #decide(topic: string, decide: () => Promise<Decision>): Promise<void> {
    const { broker, logger } = this.#world
    this.#decisions.set(topic, 'pending')
    const decision = await decide().catch((error: unknown) => {
      logger.log('warn', 'failed to read a stopped mirror topic; retrying', { topic, error })
      return 'pending' as const
    })
    this.#decisions.set(topic, decision)
    if (decision !== 'pending') return
    await sleep(broker.clock, RETRY_BACKOFF_MS)
    this.#decisions.delete(topic)
  }
}
