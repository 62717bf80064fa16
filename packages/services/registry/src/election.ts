/**
 * Elects the primary registry, which performs all writes. The group protocol is that of Confluent's registry, so both
 * can share a group if the cluster has no authentication.
 */

import type { RebalanceHandler } from '@ottla/client/internal'
import { type PeerAuthenticator, PeerGroup, type ServiceContext } from '@ottla/service-kit'
import * as v from 'valibot'
import { RegistryError } from './errors.ts'

/** Where other registries reach this one. */
export interface Identity {
  readonly host: string
  readonly port: number
}

export interface Primary {
  readonly memberId: string
  /** null if it is this registry. */
  readonly url: string | null
}

interface MemberData extends Identity {
  readonly version: number
  readonly master_eligibility: boolean
  readonly scheme: string
}

/** The host must not be able to add a path or credentials to a URL. */
const Member = v.object({
  version: v.optional(v.number(), 1),
  host: v.pipe(v.string(), v.regex(/^(?:[\w.-]{1,253}|\[?[\da-f:.]{2,45}\]?)$/i)),
  port: v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(65_535)),
  master_eligibility: v.boolean(),
  scheme: v.optional(v.picklist(['http', 'https']), 'http'),
})
const Assignment = v.object({ master: v.nullish(v.string()), master_identity: v.nullish(Member) })

const PROTOCOL = 'v0'
const MEMBER_CONFIG = {
  groupInstanceId: null,
  clientRack: '',
  lane: 'registry',
  sessionTimeoutMs: 10_000,
  rebalanceTimeoutMs: 30_000,
  // A new registry waits until all others have sent a heartbeat.
  heartbeatIntervalMs: 1000,
} as const
const ELECTION_TIMEOUT_MS = 20_000

type JoinGroupResponse = Parameters<RebalanceHandler['assign']>[0]

export class Election implements RebalanceHandler {
  readonly protocolType: string = 'sr'
  readonly #context: ServiceContext
  readonly #self: MemberData
  readonly #group: PeerGroup
  /** null during an election. */
  #primary: Primary | null = null
  #electionWaiters: (() => void)[] = []
  /** This registry's in-flight writes as the primary. */
  readonly #inFlightWrites = new Set<Promise<unknown>>()
  #isClosed = false

  constructor(
    context: ServiceContext,
    groupId: string,
    self: Identity & { readonly scheme: string },
    proofs: PeerAuthenticator | null,
  ) {
    this.#context = context
    this.#self = { version: 1, host: self.host, port: self.port, master_eligibility: true, scheme: self.scheme }
    this.#group = new PeerGroup(context, { ...MEMBER_CONFIG, groupId }, this, proofs)
  }

  get memberId(): string {
    return this.#group.memberId
  }

  start(): void {
    this.#group.start()
  }

  /** Runs `runLocally` on the primary, and `forward` elsewhere. Rejects if no primary is elected in time. */
  async change<T>(runLocally: () => Promise<T>, forward: (primary: Primary) => Promise<T>): Promise<T> {
    const { clock } = this.#context
    const endMs = clock.monotonic() + ELECTION_TIMEOUT_MS
    while (this.#primary === null) {
      const leftMs = endMs - clock.monotonic()
      if (leftMs <= 0 || this.#isClosed) {
        const { problem } = this.#group
        const reason = problem === null ? '' : `. This registry is not eligible, because ${problem}`
        throw new RegistryError(50004, `no primary registry is available to accept writes${reason}`)
      }
      await new Promise<void>((resolve) => {
        const timer = clock.schedule(leftMs, resolve)
        this.#electionWaiters.push(() => {
          timer.cancel()
          resolve()
        })
      })
    }
    if (this.#primary.url !== null) return await forward(this.#primary)
    const change = runLocally()
    this.#inFlightWrites.add(change)
    return await change.finally(() => this.#inFlightWrites.delete(change))
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#setPrimary(null)
    await this.#group.leave()
  }

  /** Delays the rebalance until in-flight writes finish. Otherwise the next primary could assign the same ids. */
  async prepare(): Promise<void> {
    this.#setPrimary(null)
    await Promise.allSettled(this.#inFlightWrites)
  }

  protocols(): ReturnType<RebalanceHandler['protocols']> {
    return [{ name: PROTOCOL, metadata: Buffer.from(JSON.stringify(this.#self)), unknownTags: null }]
  }

  async assign(joined: JoinGroupResponse): ReturnType<RebalanceHandler['assign']> {
    return assignmentsOf(joined)
  }

  async take(assignment: Buffer): Promise<boolean> {
    const { master, master_identity: found } = v.parse(Assignment, JSON.parse(assignment.toString()))
    if (master == null || found == null) this.#setPrimary(null)
    else this.#setPrimary({ memberId: master, url: master === this.memberId ? null : urlOf(found) })
    return false
  }

  async release(): Promise<void> {
    await this.prepare()
  }

  async lost(): Promise<void> {
    this.#setPrimary(null)
  }

  /** The registry still serves reads. */
  failed(error: Error): void {
    this.#context.logger.log('warn', 'the registry failed to join its primary election group', { error: error.message })
  }

  #setPrimary(chosen: Primary | null): void {
    this.#primary = chosen
    for (const resolve of this.#electionWaiters.splice(0)) resolve()
  }
}

function urlOf({ scheme, host, port }: MemberData): string {
  return `${scheme}://${host.includes(':') && !host.startsWith('[') ? `[${host}]` : host}:${port}`
}

/** null for invalid metadata, because one foreign member must not block the election. */
function parseMember(metadata: Buffer): MemberData | null {
  try {
    return v.parse(Member, JSON.parse(metadata.toString()))
  } catch {
    return null
  }
}

/** All members get the same assignment. The first address wins, so that new members rarely change the primary. */
function assignmentsOf({ members }: JoinGroupResponse): { memberId: string; assignment: Buffer; unknownTags: null }[] {
  const candidates = members
    .flatMap(({ memberId, metadata }) => {
      const data = parseMember(metadata as Buffer)
      return data?.master_eligibility === true ? [{ memberId, data }] : []
    })
    .sort((a, b) => (`${a.data.host}:${a.data.port}` < `${b.data.host}:${b.data.port}` ? -1 : 1))
  const [first] = candidates
  const response = { version: 1, error: 0, master: first?.memberId ?? null, master_identity: first?.data ?? null }
  const assignment = Buffer.from(JSON.stringify(response))
  return members.map(({ memberId }) => ({ memberId, assignment, unknownTags: null }))
}
