// Helpers for the checks of the admin: servers, clients, and functions that compare results.
import { partialDeepStrictEqual } from 'node:assert/strict'
import type { Admin, Kafka, KafkaError } from '@ottla/client'
import { sleep } from '../../harness/process.ts'

/** One server with clients for it. */
export interface Stage {
  readonly kafka: Kafka
  /** An admin that remembers which of its functions were called. */
  readonly admin: Admin
  /** An admin that is logged in as `User:alice`, where the server has users. */
  readonly alice: Admin
  /** A client that logs in with these credentials of SCRAM-SHA-512. */
  readonly login: (username: string, password: string, delegationToken: boolean) => Kafka
  readonly logDirs: readonly string[]
}

export type StagedChecks = Readonly<Record<string, (stage: Stage) => Promise<void>>>

/** Compares lists item by item. Ignores the keys of an object that `expected` does not have. */
export function expectPartial(seen: unknown, expected: unknown): void {
  if (Array.isArray(seen) && Array.isArray(expected) && seen.length !== expected.length) {
    throw new Error(`${seen.length} items in place of ${expected.length}: ${JSON.stringify(seen)}`)
  }
  partialDeepStrictEqual(seen, expected)
}

/** Brokers learn some changes a little later. */
export async function expectSoon(look: () => Promise<unknown>, expected: unknown): Promise<void> {
  for (const end = Date.now() + 20_000; ; await sleep(100)) {
    try {
      expectPartial(await look(), expected)
      return
    } catch (error) {
      if (Date.now() > end) throw error
    }
  }
}

/** The call must fail with this code. */
export async function refused(call: Promise<unknown>, code: string): Promise<void> {
  const error = await call.then(
    () => null,
    (thrown: KafkaError) => thrown,
  )
  if (error === null) throw new Error(`${code} was expected, but the call succeeded`)
  if (error.code !== code) throw error
}

/** Sends values `0`, `1`, ... to one partition. */
export async function fill(kafka: Kafka, topic: string, count: number): Promise<void> {
  const producer = kafka.producer()
  const records = Array.from({ length: count }, (_, i) => ({ value: `${i}`, partition: 0, timestamp: 1_000_000 + i }))
  await producer.sendBatch(topic, records)
  await producer.close()
}
