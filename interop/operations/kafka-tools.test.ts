// Runs Apache Kafka's command line tools, and those of Ottla that take their place in the container image
// (`ottla kafka`). Both get the same arguments and a broker of their own. Standard output and exit code must be equal.
// Each difference on standard error is only in the wording.

import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { currentBundle } from '../../tools/command.mjs'
import { GROUPS } from '../harness/drivers/console-tools.ts'
import { runCommand, until } from '../harness/process.ts'
import { localNodes, OTTLA } from '../harness/targets/local-nodes.ts'
import { freshStart } from '../harness/targets/ottla.ts'
import { CLUSTER, CONFIGS, QUORUM, TOPICS, Tools } from '../harness/tools.ts'

const MAIN_CLASSES: Readonly<Record<string, string>> = {
  topics: TOPICS,
  configs: CONFIGS,
  'consumer-groups': GROUPS,
  'console-producer': 'org.apache.kafka.tools.ConsoleProducer',
  'console-consumer': 'org.apache.kafka.tools.consumer.ConsoleConsumer',
  'broker-api-versions': 'org.apache.kafka.tools.BrokerApiVersionsCommand',
  acls: 'org.apache.kafka.tools.AclCommand',
  cluster: CLUSTER,
  'get-offsets': 'org.apache.kafka.tools.GetOffsetShell',
  'metadata-quorum': QUORUM,
  'reassign-partitions': 'org.apache.kafka.tools.reassign.ReassignPartitionsCommand',
}

const dir = mkdtempSync(join(tmpdir(), 'kafka-tools-'))

function jsonFile(name: string, content: unknown): string {
  writeFileSync(join(dir, name), JSON.stringify(content))
  return join(dir, name)
}

const PLAN = jsonFile('plan.json', { version: 1, partitions: [{ topic: 'orders', partition: 1, replicas: [1] }] })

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
  'get-offsets --exclude-internal-topics',
  'get-offsets --topic ord.* --partitions 0,2 --time -2',
  'get-offsets --topic-partitions orders:1-,plain:0',
  'get-offsets --topic-partitions orders:-2 --time 1000',
  'get-offsets --topic orders --time 99999999999999',
  'get-offsets --topic missing',
  'cluster cluster-id',
  'cluster list-endpoints',
  'cluster unregister --id 99',
  'metadata-quorum describe --status',
  'metadata-quorum describe --replication',
  'acls --add --allow-principal User:alice --producer --topic orders --transactional-id tx --idempotent',
  'acls --add --allow-principal User:bob --consumer --topic ord --group bill --resource-pattern-type prefixed',
  'acls --add --allow-principal User:alice --operation Write --operation DescribeConfigs --topic orders',
  'acls --add --deny-principal User:eve --deny-host 10.0.0.1 --topic * --cluster kafka-cluster',
  'acls --add --allow-principal User:team --topic team --cluster --resource-pattern-type prefixed',
  'acls --list',
  'acls --list --principal User:bob',
  'acls --list --topic orders --resource-pattern-type match',
  'acls --remove --force --allow-principal User:alice --operation Write --topic orders',
  'acls --remove --force --group bill --resource-pattern-type any',
  'acls --list',
  'acls --remove --force --topic orders --resource-pattern-type match',
  'acls --list',
  'reassign-partitions --list',
  'reassign-partitions --execute --throttle 1000 --reassignment-json-file PLAN',
  'reassign-partitions --verify --reassignment-json-file PLAN',
  'reassign-partitions --cancel --reassignment-json-file PLAN',
  'topics --delete --topic orders',
  'topics --delete --topic orders',
  'reassign-partitions --verify --preserve-throttles --reassignment-json-file PLAN',
]

/** Replaces ids, ports and times, which always differ. */
function comparable(tool: string, stdout: string, code: number | string): string {
  const text = `${stdout}exit ${code}`
    .replaceAll(/(?<![\w-])[\w-]{22}(?![\w-])/g, 'ID')
    .replaceAll(/127\.0\.0\.1:\d+/g, 'ADDRESS')
    .replaceAll(/CreateTime:\d+/g, 'TIME')
    .replaceAll(/interop-ottla-\w+/g, 'DIRECTORY')
    .replaceAll(/127\.0\.0\.1 +\d+/g, 'ADDRESS')
  // The metadata log grows with time.
  if (tool === 'metadata-quorum') return text.replaceAll(/\d{2,} */g, 'NUMBER')
  if (tool !== 'acls') return text
  // Java prints resources and their entries in hash order.
  const blocks = text.split(/\n\n|(?<=`)\n/).map((block) => block.split(/\n ?/).sort().join('\n'))
  return blocks.sort().join('\n\n')
}

const command = join(await currentBundle(), 'command.js')
const tools = new Tools()
const AUTHORIZER = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
}
const [javas, own] = await Promise.all([freshStart(AUTHORIZER), freshStart(AUTHORIZER)])

afterAll(() => tools.close())

for (const line of LINES) {
  const [text, stdin] = typeof line === 'string' ? [line, ''] : line
  const [name = '', ...args] = text.split(' ').map((word) => (word === 'PLAN' ? PLAN : word))
  // Only kafka-cluster expects the address after its subcommand.
  const argsFor = (address: string): string[] =>
    args.toSpliced(name === 'cluster' ? 1 : 0, 0, '--bootstrap-server', address)
  test(`kafka-${text}`, async () => {
    const [java, ottla] = await Promise.all([
      tools.run(MAIN_CLASSES[name]!, argsFor(javas.bootstrap), stdin),
      runCommand(process.execPath, [command, 'kafka', name, ...argsFor(own.bootstrap)], { stdin }),
    ])
    expect(comparable(name, ottla.stdout, ottla.code), ottla.stderr).toBe(comparable(name, java.stdout, java.code))
  })
}

test("Kafka's tools confirm a reassignment between three brokers, and the removal of the emptied one", async () => {
  const nodes = await localNodes(dir)
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.kill()))
  })
  await Promise.all(nodes.map((node) => node.start(OTTLA)))
  const argsOf = (line: string): string[] => [...line.split(' '), '--bootstrap-server', nodes[0]!.address]
  const java = async (tool: string, line: string): Promise<string> =>
    (await tools.run(MAIN_CLASSES[tool]!, argsOf(line))).stdout
  const ottla = async (tool: string, line: string, stdin = ''): Promise<string> => {
    const { code, stdout, stderr } = await runCommand(process.execPath, [command, 'kafka', tool, ...argsOf(line)], {
      stdin,
    })
    if (code !== 0) throw new Error(stdout + stderr)
    return stdout
  }
  const reassign = 'reassign-partitions'
  await ottla('topics', '--create --topic moved --replica-assignment 3:1')
  await ottla('console-producer', '--topic moved', `${'x'.repeat(10_000)}\n`.repeat(1500))
  const topics = jsonFile('topics.json', { version: 1, topics: [{ topic: 'moved' }] })
  const generated = await ottla(reassign, `--generate --topics-to-move-json-file ${topics} --broker-list 1,2`)
  const plan = `--reassignment-json-file ${jsonFile('move.json', JSON.parse(generated.trim().split('\n').at(-1)!))}`

  await ottla(reassign, `--execute ${plan} --throttle 1000`)
  for (const line of ['--list', `--verify ${plan}`]) {
    expect(await ottla(reassign, line)).toBe(await java(reassign, line))
  }
  await expect(ottla(reassign, `--execute ${plan}`)).rejects.toThrow('--additional')
  expect(await ottla(reassign, `--cancel ${plan}`)).toContain('Successfully cancelled')

  // This completes only if the cancellation has removed the throttle.
  await ottla(reassign, `--execute ${plan}`)
  const verify = `--verify --preserve-throttles ${plan}`
  await until(
    'the move completes',
    60_000,
    async () => (await java(reassign, verify)).includes('is completed') || undefined,
  )
  expect(await java('topics', '--describe --topic moved')).toMatch(/Replicas: [12],[12]\t/)

  await nodes[2]!.stop()
  expect(await ottla('cluster', 'unregister -i 3')).toBe('Broker 3 is no longer registered.\n')
  const endpoints = await java('cluster', 'list-endpoints --include-fenced-brokers')
  expect(endpoints.match(/^\d/gm)).toEqual(['1', '2'])
})
