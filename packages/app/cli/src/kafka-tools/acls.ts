/** `kafka-acls`. */

import { pushAll } from '@ottla/base/arrays'
import type { Acl, Kafka } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { checkAcl } from '@ottla/platform/access-names'
import { throwUsageError } from '../exit-codes.ts'
import { confirm } from '../output/confirm.ts'
import { pluralize, printNote } from '../output/print.ts'
import { type AclEntry, checkCombinations, entriesOf, type ResourceFilter, resourcesOf } from './acl-options.ts'
import type { ToolOptions } from './options.ts'
import { CONNECTION_OPTIONS, printLine, type Tool, withCluster, words } from './tool.ts'

const ACTIONS = ['list', 'add', 'remove'] as const

export const acls: Tool = {
  description: 'lists, adds and removes ACLs',
  // Scripts often write `--cluster kafka-cluster`, although that option takes no value.
  commands: ['kafka-cluster'],
  flags: [...ACTIONS, ...words('cluster producer consumer idempotent force')],
  values: [
    ...CONNECTION_OPTIONS,
    ...words('topic group transactional-id delegation-token user-principal resource-pattern-type'),
    ...words('principal allow-principal deny-principal allow-host deny-host operation'),
  ],
  aliases: { yes: 'force' },
  run: async (options) => {
    const action = options.action(ACTIONS)
    checkCombinations(options)
    const resources = resourcesOf(options)
    if (action !== 'list' && resources.length === 0) {
      throw new CliError('You must provide at least one resource, such as --topic, --group or --cluster')
    }
    await withCluster(options, (kafka) => ({ list, add, remove })[action](kafka, resources, options))
  },
}

async function list(kafka: Kafka, resources: readonly ResourceFilter[], options: ToolOptions): Promise<void> {
  const all = await kafka.admin().acls.list()
  const selected = all.filter((acl) => resources.length === 0 || resources.some((filter) => matches(filter, acl)))
  if (!options.has('principal')) printAcls(selected)
  for (const principal of options.all('principal')) {
    printLine(`ACLs for principal \`${principal}\``)
    printAcls(selected.filter((acl) => acl.principal === principal))
  }
}

async function add(kafka: Kafka, resources: readonly ResourceFilter[], options: ToolOptions): Promise<void> {
  const requested = resources.flatMap(({ resource, name, pattern }): Acl[] => {
    if (pattern === 'any' || pattern === 'match') {
      throw new CliError(`A '--resource-pattern-type' value of '${pattern}' is not valid when adding acls.`)
    }
    const entries = entriesOf(options, resource)
    if (entries.length === 0) printNote(`The chosen role grants nothing on the ${resource} ${name}.`)
    return entries.map((entry) => ({ resource, name, pattern, ...entry }))
  })
  for (const acl of requested) checkAcl(acl, throwUsageError)
  const existing = new Set((await kafka.admin().acls.list()).map(formatAcl))
  for (const text of requested.map(formatAcl)) {
    if (existing.has(text)) printLine(`Acl ${text} already exists.`)
  }
  const missing = requested.filter((acl) => !existing.has(formatAcl(acl)))
  for (const [resource, group] of Map.groupBy(missing, formatResource)) {
    printLine(`Adding ACLs for resource \`${resource}\`: \n ${formatEntries(group)}`)
  }
  // The broker's list may lag behind a removal, so existing ACLs are created too.
  await kafka.admin().acls.create(requested)
}

async function remove(kafka: Kafka, resources: readonly ResourceFilter[], options: ToolOptions): Promise<void> {
  const removesAll = !options.has('allow-principal') && !options.has('deny-principal')
  const filters: Partial<Acl>[] = []
  for (const resource of resources) {
    const entries = removesAll ? [{}] : entriesOf(options, resource.resource)
    for (const pattern of patternsOf(resource)) {
      pushAll(
        filters,
        entries.map((entry) => ({ ...pattern, ...entry })),
      )
    }
  }
  if (!options.has('force')) {
    const found: Acl[] = []
    for (const filter of filters) pushAll(found, await kafka.admin().acls.list(filter))
    printAcls(found)
    await confirm(`${pluralize(found.length, 'ACL')} will be removed`, false)
  }
  for (const filter of filters) await kafka.admin().acls.delete(filter)
}

/** The stored resource patterns that a filter selects. */
function patternsOf({ resource, name, pattern }: ResourceFilter): Pick<Acl, 'resource' | 'name' | 'pattern'>[] {
  if (pattern === 'literal' || pattern === 'prefixed') return [{ resource, name, pattern }]
  const literals = pattern === 'any' ? [name] : [...new Set([name, '*'])]
  const prefixes = pattern === 'any' ? [name] : Array.from({ length: name.length }, (_, end) => name.slice(0, end + 1))
  return [
    ...literals.map((literal) => ({ resource, name: literal, pattern: 'literal' as const })),
    ...prefixes.map((prefix) => ({ resource, name: prefix, pattern: 'prefixed' as const })),
  ]
}

function matches(filter: ResourceFilter, acl: Acl): boolean {
  return (
    filter.resource === acl.resource &&
    patternsOf(filter).some(({ name, pattern }) => name === acl.name && pattern === acl.pattern)
  )
}

function printAcls(selected: readonly Acl[]): void {
  for (const [resource, group] of Map.groupBy(selected, formatResource)) {
    printLine(`Current ACLs for resource \`${resource}\`:\n${formatEntries(group)}`)
  }
}

function formatAcl(acl: Acl): string {
  return `(pattern=${formatResource(acl)}, entry=${formatEntry(acl)})`
}

function formatResource({ resource, name, pattern }: Acl): string {
  return `ResourcePattern(resourceType=${javaName(resource)}, name=${name}, patternType=${javaName(pattern)})`
}

function formatEntries(entries: readonly AclEntry[]): string {
  return entries.map((entry) => `\t${formatEntry(entry)}\n`).join('')
}

function formatEntry({ principal, host, operation, permission }: AclEntry): string {
  return `(principal=${principal}, host=${host}, operation=${javaName(operation)}, permissionType=${javaName(permission)})`
}

function javaName(name: string): string {
  return name.toUpperCase().replaceAll('-', '_')
}
