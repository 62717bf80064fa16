// A scenario has a name, a description, and the calls that it makes. It runs with any client against any server.
import assert from 'node:assert/strict'
import { CallError, type CallName, type Calls, type Driver, type RecordOut } from '../../harness/drivers/driver.ts'
import type { Client } from '../../harness/drivers/index.ts'
import { until } from '../../harness/process.ts'
import type { Target } from '../../harness/targets/target.ts'

/** One client and one server. */
export interface Stage {
  readonly target: Target
  readonly client: Client
  /** The client's driver. All scenarios of a client share one process. */
  readonly driver: Driver
  /** The client's driver if it can do administration, else the driver of the helper client. */
  readonly admin: Driver
  /** A driver that can set timestamps and do administration: the client's own, or that of the helper client. */
  readonly helper: Driver
  /** Starts another process of the same client. The scenario may kill it, and the runner ends it. */
  another(): Driver
  /** Returns a name for a topic or group that no other test uses. */
  readonly name: (part: string) => string
}

/** One test. The result of `run` must be equal with Apache Kafka and with Ottla. */
export interface Scenario {
  readonly name: string
  readonly about: string
  /** It stops, pauses or restarts the server, so it must run alone. */
  readonly exclusive?: true
  /** Only these clients run the scenario. */
  readonly only?: readonly string[]
  /** The reason why Apache Kafka fails this scenario. Then it runs only against Ottla. */
  readonly notOnKafka?: string
  run(stage: Stage): Promise<unknown>
}

/** The call must fail. If the client reports Kafka's error code, it must be `code`. `null` accepts any error. */
export async function fails<C extends CallName>(
  driver: Driver,
  name: C,
  params: Calls[C][0],
  code: number | null,
): Promise<{ readonly code: number | null; readonly label: string }> {
  try {
    await driver.call(name, params)
  } catch (error) {
    if (!(error instanceof CallError)) throw error
    assert.notEqual(error.label, 'Impossible', error.message)
    if (code !== null) assert.equal(error.code, code, `${name} failed otherwise: ${error.message}`)
    return { code: error.code, label: error.label }
  }
  throw new Error(`${name} should have failed${code === null ? '' : ` with ${code}`}`)
}

/** Repeats a call until `good` accepts the result. Directly after a change the result may be old, also in Kafka. */
export async function settles<C extends CallName>(
  driver: Driver,
  name: C,
  params: Calls[C][0],
  good: (result: Calls[C][1]) => boolean,
  limitMs: number = 15_000,
): Promise<Calls[C][1]> {
  let last: unknown
  return await until(
    `${name} settles`,
    limitMs,
    async () => {
      try {
        const result = await driver.call(name, params)
        last = result
        return good(result) ? result : undefined
      } catch (error) {
        if (!(error instanceof CallError)) throw error
        last = error.message
        return undefined
      }
    },
    () => `; last: ${JSON.stringify(last)?.slice(0, 800)}`,
  )
}

/** Creates a topic and waits until each partition has a leader. */
export async function makeTopic(
  stage: Stage,
  part: string,
  partitions: number,
  configs: Record<string, string> = {},
): Promise<string> {
  const topic = stage.name(part)
  // The records may have old timestamps. Without this, Kafka would delete them within minutes.
  await stage.admin.call('createTopic', { topic, partitions, configs: { 'retention.ms': '-1', ...configs } })
  await settles(stage.admin, 'describeTopic', { topic }, (found) => found.partitions === partitions)
  // Kafka reports a leader shortly before it is ready. A producer that writes in this moment may send twice.
  for (let partition = 0; partition < partitions; partition++) {
    await settles(stage.admin, 'offsetAt', { topic, partition, at: 'latest' }, (found) => found.offset === 0)
  }
  return topic
}

export function values(records: readonly RecordOut[]): (string | null)[] {
  return records.map((record) => record.value)
}

/** `count` values, equal to those that the drivers generate. */
export function generatedValues(count: number, prefix: string, size: number = 0): string[] {
  return Array.from({ length: count }, (_, i) => `${prefix}${i}`.padEnd(size, 'x'))
}
