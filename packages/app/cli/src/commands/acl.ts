/** `ottla acl`: lists, adds and deletes ACLs. */

import type { Acl } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { checkAcl } from '@ottla/platform/access-names'
import { ACL_OPERATIONS, formatAcl } from '@ottla/project/acls'
import { type Command, Option } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { throwUsageError } from '../exit-codes.ts'
import { YES_IS_ACCEPTED } from '../output/confirm.ts'
import { addOutputOptions, type OutputOptions, print, printRows } from '../output/print.ts'

type Operation = Acl['operation']

type Resource = keyof typeof ACL_OPERATIONS

interface AclOptions extends ClusterOptions {
  readonly user?: string
  readonly topic?: string
  readonly group?: string
  readonly transactionalId?: string
  readonly cluster?: true
  readonly prefix?: true
  readonly host?: string
  readonly deny?: true
}

export function acl(command: Command): void {
  command.description('grants and revokes permissions').addHelpText(
    'after',
    `
Operations:
${Object.entries(ACL_OPERATIONS)
  .map(([resource, operations]) => `  --${resource.padEnd(18)}${operations.join(', ')}\n`)
  .join('')}
The name '*' matches all users, topics, groups or transactional ids.

Examples:
  ottla acl ls --user carol
  ottla acl add read --user carol --topic orders --group billing
  ottla acl add write create --user carol --topic billing- --prefix
  ottla acl add describe --user prometheus --cluster
  ottla acl delete read --user carol --topic orders`,
  )
  addOutputOptions(addClusterOptions(command.command('ls').description('lists ACLs')))
    .option('--user <name>', "list only this user's ACLs")
    .action(async (options: ClusterOptions & OutputOptions & { readonly user?: string }) => {
      const filter = options.user === undefined ? {} : { principal: `User:${options.user}` }
      const acls = await withKafka(options, async (kafka) => await kafka.admin().acls.list(filter))
      printRows(acls, options.output, {
        USER: ({ principal }) => principal.replace(/^User:/, ''),
        PERMISSION: ({ permission }) => permission,
        OPERATION: ({ operation }) => operation,
        RESOURCE: ({ resource }) => resource,
        NAME: ({ name }) => name,
        PATTERN: ({ pattern }) => pattern,
        HOST: ({ host }) => host,
      })
    })
  withAclOptions(command.command('add').description('allows or denies operations'))
    .argument('<operation...>', 'for example read')
    .action(async (operations: string[], options: AclOptions) => {
      const requested = aclsOf(operations, options)
      for (const acl of requested) checkAcl(acl, throwUsageError)
      const added = await withKafka(options, async (kafka) => await kafka.admin().acls.create(requested))
      for (const acl of added) print(`added: ${formatAcl(acl)}\n`)
    })
  withAclOptions(command.command('delete').description('deletes ACLs'))
    .option(...YES_IS_ACCEPTED)
    .argument('<operation...>', 'for example read')
    .action(async (operations: string[], options: AclOptions) => {
      const aclsToDelete = aclsOf(operations, options)
      await withKafka(options, async (kafka) => {
        const missing: string[] = []
        for (const acl of aclsToDelete) {
          if ((await kafka.admin().acls.delete(acl)).length > 0) print(`deleted: ${formatAcl(acl)}\n`)
          else missing.push(`ACL "${formatAcl(acl)}" does not exist.`)
        }
        if (missing.length > 0) throw new CliError(missing.join(' '), { exitCode: 3 })
      })
    })
}

function withAclOptions(command: Command): Command {
  return addClusterOptions(command)
    .requiredOption('--user <name>', 'the user')
    .option('--topic <name>', 'the topic')
    .option('--group <name>', 'the consumer group')
    .option('--transactional-id <id>', "the producer's transactional.id")
    .addOption(new Option('--cluster', 'the cluster itself').conflicts('prefix'))
    .option('--prefix', 'match resource names by prefix')
    .option('--host <address>', 'the client address or network, such as 10.0.0.0/8', '*')
    .option('--deny', 'deny the operation; deny rules take precedence over allow rules')
}

/** One ACL per combination of operation and resource. */
function aclsOf(operations: readonly string[], options: AclOptions): Acl[] {
  const names: Readonly<Record<Resource, string | undefined>> = {
    topic: options.topic,
    group: options.group,
    cluster: options.cluster && 'kafka-cluster',
    'transactional-id': options.transactionalId,
  }
  const resources = (Object.keys(names) as Resource[]).filter((resource) => names[resource] !== undefined)
  if (resources.length === 0) {
    throw new CliError('No resource specified. Add --topic, --group, --transactional-id or --cluster.', { exitCode: 2 })
  }
  return resources.flatMap((resource) =>
    operations.map((operation) => ({
      principal: `User:${options.user!}`,
      permission: options.deny ? 'deny' : 'allow',
      operation: parseOperation(resource, operation),
      resource,
      name: names[resource]!,
      pattern: options.prefix ? 'prefixed' : 'literal',
      host: options.host!,
    })),
  )
}

function parseOperation(resource: Resource, text: string): Operation {
  const known: readonly Operation[] = ACL_OPERATIONS[resource]
  const found = known.find((operation) => operation === text.toLowerCase())
  if (found !== undefined) return found
  throw new CliError(`invalid operation "${text}" for --${resource}. Valid operations: ${known.join(', ')}.`, {
    exitCode: 2,
  })
}
