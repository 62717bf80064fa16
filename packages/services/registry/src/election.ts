/**
 * Chooses one registry that makes all changes. The registries of a cluster are members of a consumer group, and the
 * messages are those of Confluent's registry, so both can be in the same group.
 */
import type { Kafka } from '@ottla/client'
import { ClassicRounds, type RebalanceHandler } from '@ottla/client/internal'
import { RegistryError } from './errors.ts'

/** Where other registries reach this one. */
export interface Identity {
  readonly host: string
  readonly port: number
}

interface MemberData extends Identity {
  readonly version: number
  readonly master_eligibility: boolean
  readonly scheme: string
}

interface Assignment {
  readonly master: string | null
  readonly master_identity: MemberData | null
}

const PROTOCOL = 'v0'
const MEMBER = {
  groupInstanceId: null,
  clientRack: '',
  lane: 'registry',
  sessionTimeoutMs: 10_000,
  rebalanceTimeoutMs: 30_000,
  // A new registry waits until all others have sent a heartbeat.
  heartbeatIntervalMs: 1000,
} as const
const RETRY_MS = 1000
const WAIT_MS = 20_000

type JoinGroupResponse = Parameters<RebalanceHandler['assign']>[0]

export class Election implements RebalanceHandler {
  readonly protocolType: string = 'sr'
  readonly #kafka: Kafka
  readonly #groupId: string
  readonly #self: MemberData
  #rounds: ClassicRounds
  /** null while the group chooses. */
  #chosen: Assignment | null = null
  #waiting: (() => void)[] = []
  #isClosed = false
  /** Why this registry could not join its group. null after it has joined. */
  #failure: string | null = null

  constructor(kafka: Kafka, groupId: string, { host, port, scheme }: Identity & { readonly scheme: string }) {
    this.#kafka = kafka
    this.#groupId = groupId
    this.#self = { version: 1, host, port, master_eligibility: true, scheme }
    this.#rounds = this.#newMember()
  }

  start(): void {
    this.#rounds.start()
  }

  /**
   * Resolves to the URL of the registry that makes changes, or to null if it is this one. Rejects if there is none for
   * a long time.
   */
  async primary(): Promise<string | null> {
    const { clock } = this.#kafka.engine.world
    const endMs = clock.monotonic() + WAIT_MS
    while (this.#chosen?.master_identity == null) {
      const leftMs = endMs - clock.monotonic()
      if (leftMs <= 0 || this.#isClosed) {
        const reason =
          this.#failure === null ? '' : `. This one cannot join the group ${this.#groupId}: ${this.#failure}`
        throw new RegistryError(50004, `no registry of this cluster can make changes now${reason}`)
      }
      await new Promise<void>((resolve) => {
        const timer = clock.schedule(leftMs, resolve)
        this.#waiting.push(() => {
          timer.cancel()
          resolve()
        })
      })
    }
    const { master, master_identity: found } = this.#chosen
    return master === this.#rounds.identity.memberId ? null : `${found.scheme}://${found.host}:${found.port}`
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#choose(null)
    await this.#rounds.leave()
  }

  async prepare(): Promise<void> {
    this.#choose(null)
  }

  protocols(): ReturnType<RebalanceHandler['protocols']> {
    return [{ name: PROTOCOL, metadata: Buffer.from(JSON.stringify(this.#self)), unknownTags: null }]
  }

  async assign(joined: JoinGroupResponse): ReturnType<RebalanceHandler['assign']> {
    return assignmentsOf(joined)
  }

  async take(assignment: Buffer): Promise<boolean> {
    this.#failure = null
    this.#choose(JSON.parse(assignment.toString()) as Assignment)
    return false
  }

  async release(): Promise<void> {
    this.#choose(null)
  }

  async lost(): Promise<void> {
    this.#choose(null)
  }

  /** The registry still answers questions, and tries to join again. */
  failed(error: Error): void {
    const { clock, logger } = this.#kafka.engine.world
    this.#failure = error.message
    logger.log('warn', 'the registry cannot join its group', { error: error.message })
    clock.schedule(RETRY_MS, () => {
      if (this.#isClosed) return
      this.#rounds = this.#newMember()
      this.#rounds.start()
    })
  }

  #newMember(): ClassicRounds {
    return new ClassicRounds(this.#kafka.engine, { ...MEMBER, groupId: this.#groupId }, this)
  }

  #choose(chosen: Assignment | null): void {
    this.#chosen = chosen
    for (const resolve of this.#waiting.splice(0)) resolve()
  }
}

/** Every member gets the same response. The first address wins, so a new member changes as little as possible. */
function assignmentsOf({ members }: JoinGroupResponse): { memberId: string; assignment: Buffer; unknownTags: null }[] {
  const candidates = members
    .map(({ memberId, metadata }) => ({ memberId, data: JSON.parse(metadata.toString()) as MemberData }))
    .filter(({ data }) => data.master_eligibility)
    .sort((a, b) => (`${a.data.host}:${a.data.port}` < `${b.data.host}:${b.data.port}` ? -1 : 1))
  const [first] = candidates
  const response = { version: 1, error: 0, master: first?.memberId ?? null, master_identity: first?.data ?? null }
  const assignment = Buffer.from(JSON.stringify(response))
  return members.map(({ memberId }) => ({ memberId, assignment, unknownTags: null }))
}
