/**
 * Transactions a second, and the time until a large group is stable. The client is `coordinators.go`, so these rows
 * need Go. The JVM needs a long warm-up here. So each server starts only once, and one waits while the other is
 * measured.
 */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { until } from '../interop/harness/process.ts'
import { isServing } from '../interop/harness/wire.ts'
import { type Row, writeRows } from './report.ts'
import { buildGoProgram, manage, type RunningServer, type ServerKind, startServer } from './servers.ts'

const POLICY = 'os on both sides'
const TOPIC = 'measured'
const PRODUCERS = [1, 10, 100]
const SECONDS = 2
/** A JVM compiles a method fully after 15,000 calls. */
const WARM_UP_TRANSACTIONS = 40_000
const MEMBERS = 500
const PROTOCOLS = { classic: 'classic protocol', consumer: 'KIP-848' }

type Drive = (command: string, ...args: readonly number[]) => Record<string, number>

interface Plan {
  readonly heading: string
  readonly text: readonly string[]
  readonly partitions: number
  readonly rows: readonly Omit<Row, ServerKind>[]
  warmUp(drive: Drive): void
  /** Returns one number for each row. */
  measure(drive: Drive): number[]
}

/** Measures, and writes the section about transactions to the file `page`. */
export function transactions(work: string, pairs: number, page: string): Promise<void> {
  return compare(work, pairs, page, {
    heading: '## Transactions',
    text: [
      `The client is franz-go. Each transaction writes one record to each of two partitions. Before the measurement, each server has committed ${WARM_UP_TRANSACTIONS}.`,
      "Apache Kafka pauses for 20 ms if a producer's last transaction is not complete yet. Ottla continues as soon as it completes. This matters most with few producers.",
      'With 100 producers, Apache Kafka can still become faster after this warm-up, so that ratio is the least certain one.',
    ],
    partitions: 2,
    rows: PRODUCERS.map((count) => ({
      what: `transactions a second, ${count} ${count === 1 ? 'producer' : 'producers'}`,
      policy: POLICY,
      better: 'more',
      goal: 1.5,
    })),
    warmUp: (drive) => {
      for (let done = 0; done < WARM_UP_TRANSACTIONS;) done += drive('transactions', 30, 5)['count']!
    },
    measure: (drive) => PRODUCERS.map((count) => drive('transactions', count, SECONDS)['perSecond']!),
  })
}

/** Measures, and writes the section about large groups to the file `page`. */
export function largeGroups(work: string, pairs: number, page: string): Promise<void> {
  const measure = (drive: Drive): number[] => Object.keys(PROTOCOLS).map((name) => drive(name, MEMBERS)['seconds']!)
  return compare(work, pairs, page, {
    heading: '## Large groups',
    text: [
      `${MEMBERS} franz-go clients start at once, and join a new group. The group is stable when each of them has one partition.`,
      'With the classic protocol, both servers wait twice for `group.initial.rebalance.delay.ms`, which is 6 s in all. With KIP-848, Ottla lets a member',
      'that waits for partitions ask again after 0.5 s, and Apache Kafka after 5 s.',
    ],
    partitions: MEMBERS,
    rows: Object.values(PROTOCOLS).map((protocol) => ({
      what: `time until ${MEMBERS} members are stable, ${protocol}, s`,
      policy: POLICY,
      better: 'less',
      goal: 1,
    })),
    warmUp: measure,
    measure,
  })
}

async function compare(work: string, pairs: number, page: string, plan: Plan): Promise<void> {
  const program = buildGoProgram(join(import.meta.dirname, 'coordinators.go'), work)
  const servers: { kind: ServerKind; server: RunningServer; drive: Drive }[] = []
  const results: Record<ServerKind, number[][]> = { kafka: [], ottla: [] }
  try {
    for (const kind of ['kafka', 'ottla'] as const) {
      const server = await startServer(kind, join(work, `${kind}-${Date.now()}`), false)
      const drive: Drive = (command, ...args) =>
        JSON.parse(
          execFileSync(program, [command, server.bootstrap, TOPIC, ...args.map(String)], { encoding: 'utf8' }),
        ) as Record<string, number>
      servers.push({ kind, server, drive })
      await until(`${kind} serves`, 60_000, async () => (await isServing(server.bootstrap)) || undefined)
      manage(server, 'topic', 'create', TOPIC, '--partitions', `${plan.partitions}`)
      plan.warmUp(drive)
      console.log(`coordinators: ${kind} is warm`)
    }
    for (let pair = 1; pair <= pairs; pair++) {
      for (const { kind, drive } of pair % 2 === 1 ? servers : servers.toReversed()) {
        results[kind].push(plan.measure(drive))
        console.log(`coordinators ${pair}/${pairs} ${kind}: ${results[kind].at(-1)!.join(' ')}`)
      }
    }
  } finally {
    for (const { server } of servers) await server.stop()
  }
  const column = (kind: ServerKind, at: number): number[] => results[kind].map((figures) => figures[at]!)
  const rows = plan.rows.map((row, at) => ({ ...row, kafka: column('kafka', at), ottla: column('ottla', at) }))
  writeRows(page, plan.heading, plan.text, rows)
}
