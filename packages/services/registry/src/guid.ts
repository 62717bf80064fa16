import { createHash } from 'node:crypto'
import { sortedJson } from '@ottla/schema'
import type { Metadata, Rule, RuleSet, SchemaContent } from './entities.ts'

/** The MD5 of a schema's content as a UUID. Every registry computes the same for the same content. */
export function guidOf({ schema, references, metadata, ruleSet }: SchemaContent): string {
  const hash = createHash('md5').update(schema)
  const add = (value: unknown): void => {
    if (typeof value === 'string') hash.update(value)
  }
  for (const { name, subject, version } of references) {
    add(name)
    add(subject)
    const number = Buffer.alloc(4)
    number.writeInt32BE(version)
    hash.update(number)
  }
  if (metadata !== null) {
    hash.update(PRESENT_MARKER)
    addMetadata(metadata, add)
  }
  if (ruleSet !== null) {
    hash.update(PRESENT_MARKER)
    const { migrationRules = [], domainRules = [], encodingRules = [], enableAt }: RuleSet = ruleSet
    for (const rule of [...migrationRules, ...domainRules, ...encodingRules]) {
      addRule(rule, add)
      if (rule['disabled'] === true) hash.update(PRESENT_MARKER)
    }
    add(enableAt)
  }
  return hash.digest('hex').replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5')
}

/**
 * Equal for contents that clients treat alike. The GUID is not enough: it omits the schema type and malformed values,
 * and joins its inputs without separators, so that a property, for example, can pose as a tag.
 */
export function canonicalContent({ schemaType, schema, references, metadata, ruleSet }: SchemaContent): string {
  const { tags = {}, properties = {}, sensitive = [] }: Metadata = metadata ?? {}
  const { migrationRules = [], domainRules = [], encodingRules = [], enableAt }: RuleSet = ruleSet ?? {}
  return JSON.stringify([
    schemaType,
    enableAt,
    schema,
    references.map(({ name, subject, version }) => [name, subject, version]),
    sortedEntries(tags).map(([pattern, names]) => [pattern, names.toSorted()]),
    sortedEntries(properties),
    sensitive.toSorted(),
    [migrationRules, domainRules, encodingRules].map((rules) => rules.map(canonicalRule)),
  ])
}

const RULE_DEFAULTS = { doc: '', tags: [], params: {}, expr: '', onSuccess: '', onFailure: '', disabled: false }

function canonicalRule(rule: Rule): string {
  const given = Object.entries(rule).filter(([name, value]) => value !== null || !isOptionalProperty(name))
  const tags: unknown = rule['tags']
  return sortedJson({
    ...RULE_DEFAULTS,
    ...Object.fromEntries(given),
    ...(Array.isArray(tags) && { tags: (tags as string[]).toSorted() }),
  })
}

function isOptionalProperty(name: string): boolean {
  return name === 'kind' || name === 'mode' || Object.hasOwn(RULE_DEFAULTS, name)
}

const PRESENT_MARKER = Buffer.from([1])

function addMetadata({ tags = {}, properties = {}, sensitive = [] }: Metadata, add: (value: unknown) => void): void {
  for (const [key, values] of sortedEntries(tags)) {
    for (const text of [key, ...[...values].sort()]) add(text)
  }
  for (const pair of sortedEntries(properties)) pair.forEach(add)
  for (const text of [...sensitive].sort()) add(text)
}

function addRule(rule: Rule, add: (value: unknown) => void): void {
  for (const key of ['name', 'doc', 'kind', 'mode', 'type']) add(rule[key])
  for (const tag of [...((rule['tags'] ?? []) as readonly string[])].sort()) add(tag)
  for (const pair of sortedEntries((rule['params'] ?? {}) as Readonly<Record<string, string>>)) pair.forEach(add)
  for (const key of ['expr', 'onSuccess', 'onFailure']) add(rule[key])
}

function sortedEntries<T>(values: Readonly<Record<string, T>>): [string, T][] {
  return Object.entries(values).sort(([a], [b]) => (a < b ? -1 : 1))
}
