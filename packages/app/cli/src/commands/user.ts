/** `ottla user`: manages SCRAM credentials (KIP-554). */
import { randomBytes } from 'node:crypto'
import type { Kafka, ScramCredential } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { checkUserName } from '@ottla/platform/access-names'
import { type Command, Option } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { throwUsageError } from '../exit-codes.ts'
import { readText } from '../input/text-file.ts'
import { confirmPlans } from '../output/confirm.ts'
import { addOutputOptions, type OutputOptions, print, printNote, printRows } from '../output/print.ts'

const MECHANISMS = ['scram-sha-256', 'scram-sha-512'] as const
const PASSWORD_BYTES = 24

interface PasswordOptions extends ClusterOptions {
  readonly passwordStdin?: boolean
  readonly generate?: boolean
}

export function user(command: Command): void {
  command.description('manages SCRAM users and their passwords').addHelpText(
    'after',
    `
Passwords are never arguments, because shell histories and process lists would reveal them.

Examples:
  ottla user create billing --generate > billing.password
  ottla user set-password billing --password-stdin < new.password
  ottla user delete billing`,
  )
  addOutputOptions(addClusterOptions(command.command('ls').description('lists users and their mechanisms'))).action(
    (options: ClusterOptions & OutputOptions) => withKafka(options, (kafka) => list(kafka, options)),
  )
  addPasswordOptions(command.command('create').description('creates a user'))
    .addOption(
      new Option('--mechanism <name>', 'create a credential for one mechanism (default: both)').choices(MECHANISMS),
    )
    .action(create)
  addPasswordOptions(
    command.command('set-password').description("changes the password for all of a user's mechanisms"),
  ).action(setPassword)
  addClusterOptions(command.command('delete').description("deletes a user's credentials").argument('<name>'))
    .option('-y, --yes', 'do not ask for confirmation')
    .action(remove)
}

function addPasswordOptions(command: Command): Command {
  return addClusterOptions(command.argument('<name>'))
    .option('--generate', 'generate a random password and print it')
    .addOption(new Option('--password-stdin', 'read the password from standard input').conflicts('generate'))
}

async function list(kafka: Kafka, { output }: OutputOptions): Promise<void> {
  const users = await kafka.admin().users.list()
  printRows(
    users.toSorted((a, b) => a.name.localeCompare(b.name)),
    output,
    {
      USER: ({ name }) => name,
      MECHANISMS: ({ credentials }) => credentials.map(({ mechanism }) => mechanism.toUpperCase()),
    },
  )
}

async function create(
  name: string,
  options: PasswordOptions & Partial<Pick<ScramCredential, 'mechanism'>>,
): Promise<void> {
  checkUserName(name, throwUsageError)
  await withKafka(options, async (kafka) => {
    const { users } = kafka.admin()
    if ((await users.list()).some((existing) => existing.name === name)) {
      throw new CliError(`user ${name} already exists. Use \`ottla user set-password\``, { exitCode: 5 })
    }
    const password = await choosePassword(options)
    for (const mechanism of options.mechanism === undefined ? MECHANISMS : [options.mechanism]) {
      await users.setPassword(name, { password, mechanism })
    }
    printNote(`created user ${name}. Grant permissions with \`ottla acl add\``)
  })
}

async function setPassword(name: string, options: PasswordOptions): Promise<void> {
  await withKafka(options, async (kafka) => {
    const credentials = await fetchCredentials(kafka, name)
    const password = await choosePassword(options)
    // A credential that was left out would keep the old password valid.
    for (const credential of credentials) await kafka.admin().users.setPassword(name, { ...credential, password })
    printNote(`changed the password of ${name}`)
  })
}

async function remove(name: string, options: ClusterOptions & { readonly yes?: boolean }): Promise<void> {
  await withKafka(options, async (kafka) => {
    const credentials = await fetchCredentials(kafka, name)
    const { planUserDeletion } = await import('@ottla/platform')
    await confirmPlans([name], () => planUserDeletion(kafka, name), options.yes)
    for (const { mechanism } of credentials) await kafka.admin().users.delete(name, mechanism)
    printNote(`deleted user ${name}. Its ACLs and quotas remain, and would apply to a new user of that name`)
  })
}

async function fetchCredentials(kafka: Kafka, name: string): Promise<readonly ScramCredential[]> {
  const found = (await kafka.admin().users.list()).find((existing) => existing.name === name)
  if (found === undefined) throw new CliError(`SCRAM user ${name} does not exist`, { exitCode: 3 })
  return found.credentials
}

async function choosePassword({ generate, passwordStdin }: PasswordOptions): Promise<string> {
  if (generate === true) {
    const password = randomBytes(PASSWORD_BYTES).toString('hex')
    // Printed before it is stored, because a request that times out may still take effect.
    print(`${password}\n`)
    return password
  }
  if (passwordStdin !== true) {
    throw new CliError('a password is required: add --generate or --password-stdin', { exitCode: 2 })
  }
  if (process.stdin.isTTY) {
    throw new CliError(
      'cannot read the password from a terminal, which would display it. Supply it through a pipe or a file',
      { exitCode: 2 },
    )
  }
  const password = (await readText('-')).replace(/\r?\n$/, '')
  if (!/^[^\r\n]+$/.test(password)) {
    throw new CliError('standard input must contain one line with the password', { exitCode: 2 })
  }
  return password
}
