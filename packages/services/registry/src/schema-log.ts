/** `_schemas` in a Kafka cluster: reads all records in order, and appends new ones. */

import type { Kafka } from '@ottla/client'
import { TopicLog } from '@ottla/platform'
import { PeerAuthenticator } from '@ottla/service-kit'
import { TICKET_PREFIX } from './enforcement.ts'
import { parseProofKey, proofKey, type SchemaRecord } from './records.ts'
import type { State } from './state.ts'

const MEMBER_PREFIX = 'ottla.member.'

export class SchemaLog {
  /** Ottla brokers require a higher permission to write a ticket. */
  readonly authenticators: { readonly members: PeerAuthenticator; readonly tickets: PeerAuthenticator }
  readonly #log: TopicLog
  readonly #state: State

  private constructor(log: TopicLog, state: State, proofs: SchemaLog['authenticators']) {
    this.authenticators = proofs
    this.#log = log
    this.#state = state
  }

  /** Creates the topic if it is missing. Resolves once all records are applied. */
  static async open(kafka: Kafka, topic: string, state: State): Promise<SchemaLog> {
    const proofsOf = (kind: string): PeerAuthenticator =>
      new PeerAuthenticator({
        write: (hashes) => log.append(hashes.map((hash) => [proofKey(kind, hash), null])),
        catchUp: () => log.catchUp(),
      })
    const proofs = { members: proofsOf(MEMBER_PREFIX), tickets: proofsOf(TICKET_PREFIX) }
    const log: TopicLog = await TopicLog.open(kafka, {
      topic,
      apply: (key, value, { timestamp }) => {
        const [kind, hash] = parseProofKey(key)
        if (kind === MEMBER_PREFIX) proofs.members.add(hash!)
        if (kind === TICKET_PREFIX) proofs.tickets.add(hash!)
        state.apply(key, value, timestamp)
      },
      replace: (replay) => {
        state.clear()
        replay()
      },
    })
    return new SchemaLog(log, state, proofs)
  }

  /** Resolves once all records up to the current end offset are applied. */
  async catchUp(): Promise<void> {
    await this.#log.catchUp()
  }

  /** Appends records in order. Resolves once they are applied. */
  async append(records: readonly SchemaRecord[]): Promise<void> {
    await this.#log.append(
      records.map(({ key, value }) => [this.#state.keyText(key), value === null ? null : JSON.stringify(value)]),
    )
  }
}
