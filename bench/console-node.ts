/** A broker with a topic full of records, for the measurements of the console. */
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { startChild, stopChild, until } from '../interop/harness/process.ts'
import { currentBundle } from '../tools/command.mjs'

/** The topic `events` has so many records. */
export const RECORDS = 100_000
const LIMIT_MS = 120_000

export interface ConsoleNode extends AsyncDisposable {
  /** The URL of the console. */
  readonly address: string
  readonly bootstrap: string
  readonly kafka: Kafka
}

export async function startConsoleNode(): Promise<ConsoleNode> {
  const args = ['dev', '--memory', '--json', '--kafka-port', '0', '--http-port', '0']
  const node = startChild(process.execPath, [join(await currentBundle(), 'command.js'), ...args])
  const ready = await until(
    'ottla dev',
    LIMIT_MS,
    () => /"kafka":"([^"]+)".*"http":"([^"]+)"/.exec(node.output()) ?? undefined,
  )
  const kafka = new Kafka({ brokers: [ready[1]!], logger: 'error' })
  await writeRecords(kafka)
  const stop = async (): Promise<void> => {
    await kafka.close()
    await stopChild(node)
  }
  return { address: ready[2]!, bootstrap: ready[1]!, kafka, [Symbol.asyncDispose]: stop }
}

/** Runs `ottla console` for the node's cluster while `use` runs. */
export async function withSeparateConsole<T>(node: ConsoleNode, use: (url: string) => Promise<T>): Promise<T> {
  const args = ['console', '-b', node.bootstrap, '--port', '0']
  const child = startChild(process.execPath, [join(await currentBundle(), 'command.js'), ...args])
  try {
    return await use(await until('ottla console', LIMIT_MS, () => /http:\/\/[\w.]+:\d+/.exec(child.output())?.[0]))
  } finally {
    await stopChild(child)
  }
}

async function writeRecords(kafka: Kafka): Promise<void> {
  await kafka.admin().topics.create({ name: 'events', partitions: 6 })
  const producer = kafka.producer()
  for (let at = 0; at < RECORDS; at += 1000) {
    const records = Array.from({ length: 1000 }, (_, n) => {
      const value = { id: at + n, status: 'paid', total: n / 7, customer: { country: 'DE' }, note: 'x'.repeat(200) }
      return { key: `key-${at + n}`, value: JSON.stringify(value) }
    })
    await producer.sendBatch('events', records)
  }
}
