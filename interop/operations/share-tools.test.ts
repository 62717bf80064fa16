// Runs Apache Kafka's tools for share groups after a consumer has stopped. The outputs must be the same for Apache
// Kafka and for Ottla.

import { Kafka } from '@ottla/client'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freshKafka } from '../harness/targets/kafka.ts'
import { freshDev } from '../harness/targets/ottla.ts'
import type { Target } from '../harness/targets/target.ts'
import { type Done, Tools } from '../harness/tools.ts'

const SHARE_CONSUMER = 'org.apache.kafka.tools.consumer.ConsoleShareConsumer'
const SHARE_GROUPS = 'org.apache.kafka.tools.consumer.group.ShareGroupCommand'
const GROUPS = 'org.apache.kafka.tools.GroupsCommand'
const GROUP = ['--group', 'workers']
const TOPIC = ['--topic', 'jobs']

const tools = new Tools()

type Command = readonly [tool: string, ...args: string[]]

const LISTS: readonly Command[] = [
  [SHARE_GROUPS, '--list'],
  [SHARE_GROUPS, '--list', '--state'],
  [SHARE_GROUPS, '--describe', ...GROUP],
  [SHARE_GROUPS, '--describe', ...GROUP, '--offsets', '--verbose'],
  [SHARE_GROUPS, '--describe', ...GROUP, '--state', '--verbose'],
  [SHARE_GROUPS, '--describe', ...GROUP, '--members', '--verbose'],
  [GROUPS, '--list', '--share'],
]

const COMMANDS: readonly Command[] = [
  ...LISTS,
  [SHARE_GROUPS, '--reset-offsets', ...GROUP, ...TOPIC, '--to-earliest', '--dry-run'],
  [SHARE_GROUPS, '--reset-offsets', ...GROUP, ...TOPIC, '--to-earliest', '--execute'],
  [SHARE_GROUPS, '--describe', ...GROUP, '--offsets'],
  [SHARE_GROUPS, '--delete-offsets', ...GROUP, ...TOPIC],
  [SHARE_GROUPS, '--describe', ...GROUP, '--offsets', '--verbose'],
  [SHARE_GROUPS, '--delete', ...GROUP],
  ...LISTS,
]

/** Starts the server, and stops it at the end. Returns the output of each command. */
async function onFresh(start: () => Promise<Target>): Promise<string[]> {
  const target = await start()
  const kafka = new Kafka({ brokers: [target.bootstrap], logger: 'error' })
  const server = ['--bootstrap-server', target.bootstrap]
  try {
    const { configs, topics } = kafka.admin()
    await topics.create({ name: 'jobs', partitions: 1 })
    await configs.change({ type: 'group', name: 'workers' }, { set: { 'share.auto.offset.reset': 'earliest' } })
    const producer = kafka.producer()
    for (let n = 0; n < 5; n++) await producer.send('jobs', { value: `${n}` })
    await producer.close()
    await tools.run(SHARE_CONSUMER, [...server, ...TOPIC, ...GROUP, '--max-messages', '5', '--timeout-ms', '30000'])
    const found: string[] = []
    for (const [tool, ...args] of COMMANDS) found.push(comparable(await tools.run(tool, [...server, ...args])))
    return found
  } finally {
    await kafka.close()
    await target.kill()
  }
}

/** The places in the tool's own code are not compared: they depend on what the JVM has optimized. */
function comparable({ code, stdout, stderr }: Done): string {
  const text = `${stdout}${stderr}exit ${code}`.replaceAll(/^\tat .*\n/gm, '')
  return text.replaceAll(/localhost:\d+|127\.0\.0\.1:\d+/g, 'ADDRESS')
}

let wanted: string[]
let got: string[]
beforeAll(async () => {
  wanted = await onFresh(freshKafka)
  got = await onFresh(freshDev)
})
afterAll(() => tools.close())

/** An intended difference: Apache Kafka shows start offset 0 when all five records are done and the lag is 0. */
function withCurrentStartOffset(output: string): string {
  return output.includes('START-OFFSET') ? output.replace(/(?<= )0(?= +0$)/m, '5') : output
}

for (const [at, [tool, ...args]] of COMMANDS.entries()) {
  test(`${tool.split('.').at(-1)} ${args.join(' ')}`, () => {
    expect(got[at]).toBe(withCurrentStartOffset(wanted[at]!))
  })
}
