/** @module-tag heavy */
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json, Kafka, readRanges, string, topic } from '@ottla/client'
import { StateDir } from '@ottla/streams-state'
import { startKafka } from '@ottla/testing'
import { expect, test, vi } from 'vitest'

const serdes = { key: string(), value: json<number>() }
const changelog = 'adder-sums-changelog'
const waitOptions = { timeout: 30_000 }

/** Loads the application. It begins with `start`. */
function load(broker: string, stateDir: string, protocol: string) {
  const child = spawn(
    process.execPath,
    [join(import.meta.dirname, 'sums.test-support.ts'), broker, stateDir, protocol],
    {
      stdio: ['pipe', 'pipe', 'inherit'],
    },
  )
  let output = ''
  child.stdout.on('data', (data: Buffer) => {
    output += data.toString()
  })
  const kill = async (): Promise<void> => {
    if (child.exitCode !== null || child.signalCode !== null) return
    child.kill('SIGKILL')
    await new Promise((resolve) => child.once('close', resolve))
  }
  const start = (): void => void child.stdin.end('start')
  return { start, kill, output: () => output, [Symbol.asyncDispose]: kill }
}

// The default session timeout is longer than `waitOptions`, so the new process must remove the dead member itself.
test.each(['classic', 'streams'])(
  '%s: after a kill, sums are exact, and only missing changes are read',
  async (protocol) => {
    const stateDir = mkdtempSync(join(tmpdir(), 'ottla-streams-'))
    const config = { 'group.initial.rebalance.delay.ms': '0' }
    await using server = await startKafka({ topics: ['numbers', 'totals'], config })
    await using kafka = new Kafka({ brokers: server.brokers })
    const totals: number[] = []
    const options = {
      topics: [topic('totals', serdes)],
      autoOffsetReset: 'earliest',
      isolationLevel: 'read_committed',
    } as const
    const reader = kafka.consumer(options)
    const reading = reader.run({ eachRecord: ({ value }) => void totals.push(value!) })
    const send = (count: number) =>
      kafka.producer().sendBatch(
        topic('numbers', serdes),
        Array.from({ length: count }, () => ({ key: 'a', value: 1 })),
      )

    await using first = load(server.brokers[0]!, stateDir, protocol)
    await using second = load(server.brokers[0]!, stateDir, protocol)
    first.start()
    await send(1000)
    const saved = new StateDir(join(stateDir, 'adder'))
    const offset = () => saved.table('sums/0').checkpoint?.offset ?? 0
    await vi.waitFor(() => expect(offset()).toBeGreaterThanOrEqual(1000))
    await send(5000)
    await vi.waitFor(() => expect(totals.length).toBeGreaterThan(1000), waitOptions)
    await first.kill()
    const from = offset()
    const [end] = await kafka.admin().offsets.list(changelog, 'end', { isolation: 'uncommitted' })

    second.start()
    await send(1)
    await vi.waitFor(() => expect(totals.length).toBeGreaterThanOrEqual(6001), waitOptions)
    expect(totals).toEqual(Array.from({ length: 6001 }, (_, n) => n + 1))
    let missing = 0
    const count = (records: readonly unknown[]): Promise<null> => {
      missing += records.length
      return Promise.resolve(null)
    }
    await readRanges(kafka, [{ topic: changelog, partition: 0, from, to: end!.offset }], count, options)
    expect(missing).toBeLessThanOrEqual(5000)
    await vi.waitFor(() => expect(second.output()).toBe(`${missing}\n`), waitOptions)

    await second.kill()
    await reader.close()
    await reading
    await saved.close()
    rmSync(stateDir, { recursive: true })
  },
  120_000,
)
