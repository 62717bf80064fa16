/** `ottla quota`: manages quotas for users, client ids and IP addresses. */

import { parseSize } from '@ottla/base'
import { similarNames } from '@ottla/base/similar'
import type { Kafka, QuotaEntity } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { checkUserName } from '@ottla/platform/access-names'
import { type Command, Option } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { throwUsageError } from '../exit-codes.ts'
import { parseKeyValues } from '../input/key-values.ts'
import { YES_IS_ACCEPTED } from '../output/confirm.ts'
import { addOutputOptions, type OutputOptions, print, printRows } from '../output/print.ts'

/** Short aliases for Kafka's quota keys. */
const QUOTA_KEY_ALIASES = {
  producer_byte_rate: 'produce',
  consumer_byte_rate: 'consume',
  request_percentage: 'requests',
  controller_mutation_rate: 'partitions',
  connection_creation_rate: 'connections',
} as const

const DEFAULT_ENTITY = 'default'

interface EntityOptions {
  readonly user?: string
  readonly client?: string
  readonly ip?: string
}

export function quota(command: Command): void {
  command.description('sets quotas for users, client ids and IP addresses').addHelpText(
    'after',
    `
Quotas (per broker):
  produce=5MB       bytes produced per second (producer_byte_rate)
  consume=5MB       bytes consumed per second (consumer_byte_rate)
  requests=50       percentage of a broker's time (request_percentage)
  partitions=10     partitions created or deleted per second, cluster-wide (controller_mutation_rate)
  connections=20    new connections per second, only for --ip (connection_creation_rate)

The name "${DEFAULT_ENTITY}" applies to every user, client id or address without a quota of its own.

Examples:
  ottla quota ls
  ottla quota set --user alice produce=5MB consume=10MB
  ottla quota set --user ${DEFAULT_ENTITY} --client ${DEFAULT_ENTITY} requests=50
  ottla quota unset --user alice produce`,
  )
  addOutputOptions(addClusterOptions(command.command('ls').description('lists quotas'))).action(
    async (options: ClusterOptions & OutputOptions) => {
      await withKafka(options, async (kafka) => await list(kafka, options))
    },
  )
  withEntityOptions(command.command('set').description('sets quotas'))
    .argument('<limit=value...>', 'for example produce=5MB')
    .action(async (limits: string[], options: ClusterOptions & EntityOptions) => {
      if (options.user !== undefined) checkUserName(options.user, throwUsageError)
      const values = Array.from(
        parseKeyValues('', limits),
        ([name, text]) => [parseQuotaKey(name), parseQuotaValue(name, text)] as const,
      )
      await alterQuotas(options, Object.fromEntries(values))
    })
  withEntityOptions(command.command('unset').description('removes quotas'))
    .option(...YES_IS_ACCEPTED)
    .argument('<limit...>', 'for example produce')
    .action(async (limits: string[], options: ClusterOptions & EntityOptions) => {
      await alterQuotas(options, Object.fromEntries(limits.map((name) => [parseQuotaKey(name), null])))
    })
}

function withEntityOptions(command: Command): Command {
  return addClusterOptions(command)
    .option('--user <name>', 'the user; unauthenticated clients are ANONYMOUS')
    .option('--client <id>', 'the client.id; with --user, the quota applies to that combination')
    .addOption(new Option('--ip <address>', 'the client IP address').conflicts(['user', 'client']))
}

async function list(kafka: Kafka, { output }: OutputOptions): Promise<void> {
  const rows = (await kafka.admin().quotas.list()).flatMap(({ entity, values }) =>
    Object.entries(values).map(([key, value]) => ({ entity, key, value })),
  )
  const nameOf = (entity: QuotaEntity, type: keyof QuotaEntity): string | null =>
    entity[type] === null ? DEFAULT_ENTITY : (entity[type] ?? null)
  printRows(rows, output, {
    USER: ({ entity }) => nameOf(entity, 'user'),
    CLIENT: ({ entity }) => nameOf(entity, 'client-id'),
    IP: ({ entity }) => nameOf(entity, 'ip'),
    LIMIT: ({ key }) => QUOTA_KEY_ALIASES[key as keyof typeof QUOTA_KEY_ALIASES] ?? key,
    VALUE: ({ value }) => value,
  })
}

async function alterQuotas(
  options: ClusterOptions & EntityOptions,
  values: Readonly<Record<string, number | null>>,
): Promise<void> {
  const entity = entityOf(options)
  await withKafka(options, async (kafka) => await kafka.admin().quotas.set(entity, values))
  const who = Object.entries(entity).map(([type, name]) => `${type} ${name ?? DEFAULT_ENTITY}`)
  for (const [key, value] of Object.entries(values)) {
    print(
      `${who.join(', ')}: ${QUOTA_KEY_ALIASES[key as keyof typeof QUOTA_KEY_ALIASES]} ${value === null ? 'has no limit' : `= ${value}`}\n`,
    )
  }
}

function entityOf({ user, client, ip }: EntityOptions): QuotaEntity {
  const given = Object.entries({ user, 'client-id': client, ip }).filter(([, name]) => name !== undefined)
  if (given.length === 0) {
    throw new CliError('No quota entity specified. Add --user, --client or --ip.', { exitCode: 2 })
  }
  return Object.fromEntries(given.map(([type, name]) => [type, name === DEFAULT_ENTITY ? null : name!]))
}

/** Accepts the short name and the name in Kafka. */
function parseQuotaKey(name: string): keyof typeof QUOTA_KEY_ALIASES {
  const found = Object.entries(QUOTA_KEY_ALIASES).find((names) => names.includes(name))
  if (found !== undefined) return found[0] as keyof typeof QUOTA_KEY_ALIASES
  const known = Object.values(QUOTA_KEY_ALIASES)
  const [close] = similarNames(name, known)
  const advice = close === undefined ? `Valid quotas: ${known.join(', ')}.` : `Did you mean ${close}?`
  throw new CliError(`Unknown quota "${name}". ${advice}`, { exitCode: 2 })
}

function parseQuotaValue(name: string, text: string): number {
  if (/^\d+(\.\d+)?$/.test(text)) return Number(text)
  try {
    return parseSize(text)
  } catch {
    throw new CliError(`${name}=${text}: expected a number, for example ${name}=100 or ${name}=5MB`, { exitCode: 2 })
  }
}
