// Runs Apache Kafka's command line tools, and those of Ottla that take their place in the container image
// (`ottla kafka`). Both get the same arguments and a broker of their own. Standard output and exit code must be equal.
// Each difference on standard error is only in the wording.

import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { currentBundle } from '../../tools/command.mjs'
import { nodeBinary } from '../harness/cache.ts'
import { GROUPS } from '../harness/drivers/console-tools.ts'
import { runCommand } from '../harness/process.ts'
import { freshDev } from '../harness/targets/ottla.ts'
import { CONFIGS, TOPICS, Tools } from '../harness/tools.ts'

const MAIN_CLASSES: Readonly<Record<string, string>> = {
  topics: TOPICS,
  configs: CONFIGS,
  'consumer-groups': GROUPS,
  'console-producer': 'org.apache.kafka.tools.ConsoleProducer',
  'console-consumer': 'org.apache.kafka.tools.consumer.ConsoleConsumer',
  'broker-api-versions': 'org.apache.kafka.tools.BrokerApiVersionsCommand',
}

/** A command line, and what it reads from standard input. */
type Line = string | readonly [line: string, stdin: string]

const ALL = ['timestamp', 'partition', 'offset', 'headers', 'key'].map(
  (what) => `--formatter-property print.${what}=true`,
)

const LINES: readonly Line[] = [
  'broker-api-versions',
  'topics --create --topic orders --partitions 2 --config retention.ms=86400000',
  'topics --create --topic orders',
  'topics --create --topic orders --if-not-exists',
  'topics --create --topic with.dot',
  'topics --create --topic many --replication-factor 3',
  'topics --list',
  'topics --describe --topic orders',
  'topics --describe --topic missing',
  'topics --describe --topic missing --if-exists',
  'topics --describe --topic orders --under-replicated-partitions',
  'topics --describe --topic orders --at-min-isr-partitions',
  'topics --alter --topic orders --partitions 3',
  'topics --alter --topic orders --partitions 2',
  [
    'console-producer --topic orders --reader-property parse.key=true --reader-property key.separator=:',
    'a:1\nb:2\nc:3\n',
  ],
  ['console-producer --topic plain --reader-property parse.headers=true', 'h:1,i:2\tone\n'],
  ['console-producer --topic orders --reader-property parse.key=true', 'no separator\n'],
  'console-consumer --topic plain --from-beginning --max-messages 1 --formatter-property print.headers=true',
  `console-consumer --topic orders --partition 1 --offset earliest --max-messages 2 ${ALL.join(' ')}`,
  'console-consumer --topic orders --group billing --from-beginning --max-messages 3 --formatter-property print.value=false',
  'consumer-groups --describe --group billing',
  'consumer-groups --describe --group billing --state',
  'consumer-groups --describe --group billing --members',
  'consumer-groups --describe --group missing',
  'consumer-groups --reset-offsets --group billing --topic orders --to-earliest --dry-run',
  'consumer-groups --reset-offsets --group billing --topic orders --to-earliest --execute',
  'consumer-groups --reset-offsets --group billing --topic orders:1 --shift-by 1 --export --dry-run',
  'consumer-groups --describe --group billing',
  'consumer-groups --delete-offsets --group billing --topic orders:0',
  'consumer-groups --delete --group billing',
  'consumer-groups --delete --group billing',
  'configs --describe --entity-type topics --entity-name orders',
  'configs --describe --topic orders --all',
  'configs --alter --topic orders --add-config cleanup.policy=[compact,delete],segment.bytes=2000000',
  'configs --alter --topic orders --delete-config segment.bytes,retention.ms',
  'configs --describe --topic orders',
  'configs --describe --topic missing',
  'configs --alter --topic missing --add-config segment.bytes=2000000',
  'configs --alter --entity-type brokers --entity-default --add-config log.cleaner.backoff.ms=16000',
  'configs --describe --entity-type brokers',
  'configs --alter --entity-type users --entity-name alice --add-config SCRAM-SHA-256=[iterations=4096,password=x]',
  'topics --delete --topic orders',
  'topics --delete --topic orders',
]

/** Replaces ids, ports and times, which always differ. */
function comparable(stdout: string, code: number | string): string {
  return `${stdout}exit ${code}`
    .replaceAll(/(?<![\w-])[\w-]{22}(?![\w-])/g, 'ID')
    .replaceAll(/127\.0\.0\.1:\d+/g, 'ADDRESS')
    .replaceAll(/CreateTime:\d+/g, 'TIME')
}

const command = join(await currentBundle(), 'command.js')
const tools = new Tools()
const [javas, own] = await Promise.all([freshDev(), freshDev()])

afterAll(() => tools.close())

for (const line of LINES) {
  const [text, stdin] = typeof line === 'string' ? [line, ''] : line
  const [name = '', ...args] = text.split(' ')
  const all = [command, 'kafka', name, '--bootstrap-server', own.bootstrap, ...args]
  test(`kafka-${text}`, async () => {
    const [java, ottla] = await Promise.all([
      tools.run(MAIN_CLASSES[name]!, ['--bootstrap-server', javas.bootstrap, ...args], stdin),
      runCommand(nodeBinary, all, { stdin }),
    ])
    expect(comparable(ottla.stdout, ottla.code), ottla.stderr).toBe(comparable(java.stdout, java.code))
  })
}
