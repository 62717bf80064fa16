// Runs Apache Kafka's tools for groups while a Streams application runs with group.protocol=streams, and after it has
// stopped. The outputs must be the same for Apache Kafka and for Ottla.
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Driver } from '../harness/drivers/driver.ts'
import { clients } from '../harness/drivers/index.ts'
import { until } from '../harness/process.ts'
import { freshKafka } from '../harness/targets/kafka.ts'
import { freshDev } from '../harness/targets/ottla.ts'
import type { Target } from '../harness/targets/target.ts'
import { type Done, Tools } from '../harness/tools.ts'
import { APPLICATION, INPUT, OUTPUT, startWordCount } from './word-count.ts'

const STREAMS_GROUPS = 'org.apache.kafka.tools.streams.StreamsGroupCommand'
const GROUPS = 'org.apache.kafka.tools.GroupsCommand'
const CONSUMER_GROUPS = 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand'
const GROUP = ['--group', APPLICATION]
const RESET = ['--reset-offsets', ...GROUP, '--all-input-topics', '--to-earliest']

const tools = new Tools()

type Command = readonly [tool: string, ...args: string[]]

const LISTS: readonly Command[] = [
  [STREAMS_GROUPS, '--list'],
  [STREAMS_GROUPS, '--list', '--state'],
  [STREAMS_GROUPS, '--describe', ...GROUP, '--state', '--verbose'],
  [STREAMS_GROUPS, '--describe', ...GROUP, '--offsets', '--verbose'],
  [GROUPS, '--list'],
  [GROUPS, '--list', '--streams'],
  [CONSUMER_GROUPS, '--list', '--state', '--type'],
  [CONSUMER_GROUPS, '--describe', ...GROUP],
]

const RUNNING: readonly Command[] = [
  ...LISTS,
  [STREAMS_GROUPS, '--describe', ...GROUP],
  [STREAMS_GROUPS, '--describe', ...GROUP, '--members'],
  [STREAMS_GROUPS, '--describe', ...GROUP, '--members', '--verbose'],
  [STREAMS_GROUPS, ...RESET, '--dry-run'],
  [STREAMS_GROUPS, '--delete', ...GROUP],
]

const STOPPED: readonly Command[] = [
  ...LISTS,
  [STREAMS_GROUPS, '--describe', '--group', 'missing'],
  [STREAMS_GROUPS, ...RESET, '--dry-run'],
  [STREAMS_GROUPS, ...RESET, '--execute'],
  [STREAMS_GROUPS, '--describe', ...GROUP, '--offsets'],
  [STREAMS_GROUPS, '--delete-offsets', ...GROUP, '--input-topic', INPUT],
  [STREAMS_GROUPS, '--delete', ...GROUP],
]

function nameOf(when: string, [tool, ...args]: Command): string {
  return `${when}: ${tool.split('.').at(-1)} ${args.join(' ')}`
}

/** Starts the server, and stops it at the end. */
async function onFresh(start: () => Promise<Target>): Promise<Map<string, string>> {
  const target = await start()
  const driver = clients.find((client) => client.name === 'java-4.4.0')!.start(target.bootstrap)
  try {
    await driver.call('createTopic', { topic: INPUT, partitions: 2 })
    await driver.call('createTopic', { topic: OUTPUT, partitions: 1 })
    const records = [0, 1].map((partition) => ({ key: null, value: 'one two two', partition }))
    await driver.call('produce', { topic: INPUT, records })
    return await outputs(target, driver)
  } finally {
    await driver.kill()
    await target.kill()
  }
}

/** Returns the output of each command. */
async function outputs(target: Target, driver: Driver): Promise<Map<string, string>> {
  const found = new Map<string, string>()
  const runAll = async (when: string, commands: readonly Command[]): Promise<void> => {
    for (const [tool, ...args] of commands) {
      const done = await tools.run(tool, ['--bootstrap-server', target.bootstrap, ...args])
      found.set(nameOf(when, [tool, ...args]), comparable(done))
    }
  }
  const application = startWordCount(target.bootstrap, 'streams')
  try {
    await until(
      'the application has counted the words',
      90_000,
      async () => {
        const end = await driver.call('offsetAt', { topic: OUTPUT, partition: 0, at: 'latest' })
        const { stdout } = await tools.run(STREAMS_GROUPS, [
          '--bootstrap-server',
          target.bootstrap,
          '--describe',
          ...GROUP,
          '--state',
        ])
        return end.offset >= 6 && /Stable/.test(stdout) ? true : undefined
      },
      () => application.program.output(),
    )
    await runAll('running', RUNNING)
    await application.stop()
    await runAll('stopped', STOPPED)
    await runAll('deleted', LISTS)
  } finally {
    await application.stop()
  }
  return found
}

/** Replaces what differs in every run. The members of a group have no order. */
function comparable({ code, stdout, stderr }: Done): string {
  return `${stdout}${stderr}exit ${code}`
    .replaceAll(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'UUID')
    .replaceAll(/(?<![\w-])[\w-]{22}(?![\w-])/g, 'MEMBER')
    .replaceAll(/localhost:\d+|127\.0\.0\.1:\d+/g, 'ADDRESS')
    .replaceAll(/StreamThread-\d/g, 'StreamThread-N')
    .split('\n')
    .sort()
    .join('\n')
}

let wanted: Map<string, string>
let got: Map<string, string>
beforeAll(async () => {
  wanted = await onFresh(freshKafka)
  got = await onFresh(freshDev)
})
afterAll(() => tools.close())

for (const [when, commands] of Object.entries({ running: RUNNING, stopped: STOPPED, deleted: LISTS })) {
  for (const name of commands.map((command) => nameOf(when, command))) {
    test(name, () => {
      expect(got.get(name)).toBe(wanted.get(name) ?? 'no output of Apache Kafka')
    })
  }
}
