/** Fields that have different names in the versions of a subject. */
import { SchemaError } from '../format.ts'
import type { KnownSchema, RegistryClient } from '../serde/registry-client.ts'
import { allFields, encryptsFields, fieldsMatching } from './check.ts'
import { type Field, rootShape, type SchemaRoot } from './fields.ts'
import { rulesFor } from './rule-set.ts'
import type { Member, Shape } from './shape.ts'

/**
 * A new version inherits the tag patterns of the previous one, so a renamed field would silently lose its tags.
 * Rejects with SchemaError if a version of the subject replaced a tagged field with one that lacks the tag in `known`.
 * Masks follow aliases and field numbers, so the scope `all` is for generated schemas, which keep neither.
 */
export async function rejectRenamedFields(
  client: RegistryClient,
  subject: string,
  known: KnownSchema,
  scope: 'encrypted' | 'all',
): Promise<void> {
  const encrypted = rulesFor(known.ruleSet, 'WRITE').flatMap((rule) => (encryptsFields(rule) ? rule.tags : []))
  for (const [pattern, given] of Object.entries(known.metadata?.tags ?? {})) {
    const tags = given.filter((tag) => scope === 'all' || encrypted.includes(tag))
    if (tags.length === 0 || fieldsMatching(known, pattern).length > 0) continue
    const successors = await successorsOf(client, subject, pattern)
    const untagged = allFields(known).find(
      (field) => successors.has(field.fullName) && !tags.every((tag) => field.tags.includes(tag)),
    )
    if (untagged === undefined) continue
    throw new SchemaError(
      'RULE_FAILED',
      `the record was not written: ${untagged.fullName} lacks the tag ${tags.join(', ')} of "${pattern}", which it may have replaced. If the field was renamed, tag it with \`ottla schema tag\`. Otherwise, remove "${pattern}" from the tags of ${subject}. Then restart the producer`,
    )
  }
}

/**
 * Maps the full names of fields in `known` to the names that they have in other versions of the subject, as declared by
 * an Avro alias or a Protobuf field number.
 */
export function otherFieldNames(known: KnownSchema, versions: readonly KnownSchema[]): Map<string, Set<string>> {
  const result = new Map<string, Set<string>>()
  if (versions.length === 0) return result
  const own = allFields(known)
  const ownNames = new Set(own.map(({ fullName }) => fullName))
  for (const version of versions) {
    const others = version.schemaType === known.schemaType ? allFields(version) : []
    const otherNames = new Set(others.map(({ fullName }) => fullName))
    const replacements = Map.groupBy(
      others
        .filter(({ fullName }) => !ownNames.has(fullName))
        .flatMap((field) => identitiesOf(field).map((identity) => ({ field, identity }))),
      ({ identity }) => identity,
    )
    for (const field of own.filter(({ fullName }) => !otherNames.has(fullName))) {
      for (const { field: other } of identitiesOf(field).flatMap((identity) => replacements.get(identity) ?? [])) {
        if (other.name !== field.name) result.getOrInsertComputed(field.fullName, () => new Set()).add(other.name)
      }
    }
  }
  return result
}

/** Gives the fields of decoded values other names. Fields with the same name in different records stay distinct. */
export class FieldRenamer {
  readonly #otherNames: ReadonlyMap<string, ReadonlySet<string>>
  /** The fields of a record by all their names. */
  readonly #fields = new Map<Shape, ReadonlyMap<string, Member>>()

  /** Takes the result of `otherFieldNames`. A value may already use these names. */
  constructor(otherNames: ReadonlyMap<string, ReadonlySet<string>>) {
    this.#otherNames = otherNames
  }

  /** `choose` returns the names that a field gets, out of its present one and all that it has in any version. */
  apply(
    writer: SchemaRoot,
    whole: unknown,
    choose: (present: string, all: readonly string[], fullName: string) => string[],
  ): unknown {
    // The value may have gained fields, so the union's own choice of a branch would fail.
    const visit = (value: unknown, given: readonly Shape[]): unknown => {
      if (typeof value !== 'object' || value === null) return value
      const shapes = given.flatMap((shape) => (shape.type === 'COMBINED' ? shape.inner!() : shape))
      const items = shapes.flatMap((shape) => shape.inner?.() ?? [])
      if (Array.isArray(value)) return value.map((item) => visit(item, items))
      // Times and decimals are objects too.
      if (Object.getPrototypeOf(value) !== Object.prototype) return value
      const entries = Object.entries(value).flatMap(([key, item]) => {
        if (given.some(({ wrappers }) => wrappers?.includes(key))) return [[key, visit(item, shapes)]]
        const fields = shapes.flatMap((shape) => this.#fieldsOf(shape).get(key) ?? [])
        const converted = visit(item, fields.length === 0 ? items : fields.map(({ shape }) => shape))
        const renamed = fields.find(({ fullName }) => this.#otherNames.has(fullName))
        const chosen = renamed === undefined ? [] : choose(key, this.#namesOf(renamed), renamed.fullName)
        const free = chosen.filter((name) => name === key || !Object.hasOwn(value, name))
        return (free.length === 0 ? [key] : free).map((name) => [name, converted])
      })
      return Object.fromEntries(entries)
    }
    return this.#otherNames.size === 0 ? whole : visit(whole, [rootShape(writer)])
  }

  #namesOf({ name, fullName }: Member): string[] {
    return [name, ...(this.#otherNames.get(fullName) ?? [])]
  }

  #fieldsOf(shape: Shape): ReadonlyMap<string, Member> {
    return this.#fields.getOrInsertComputed(shape, () => {
      const members = shape.members?.() ?? []
      return new Map(members.flatMap((member) => this.#namesOf(member).map((name) => [name, member] as const)))
    })
  }
}

function identitiesOf({ name, fullName, aliases = [] }: Field): string[] {
  return [name, ...aliases].map((alias) => fullName.slice(0, -name.length) + alias)
}

/** The full names of the fields that appeared in the version in which the pattern stopped matching. */
async function successorsOf(client: RegistryClient, subject: string, pattern: string): Promise<Set<string>> {
  let next: KnownSchema | undefined
  for (const id of (await client.idsOf(subject)).toReversed()) {
    const version = await client.byId(id, subject)
    if (fieldsMatching(version, pattern).length > 0) {
      const earlier = fullNamesOf(version)
      return new Set([...fullNamesOf(next)].filter((name) => !earlier.has(name)))
    }
    next = version
  }
  return new Set()
}

function fullNamesOf(known: KnownSchema | undefined): Set<string> {
  const fields = known === undefined ? [] : allFields(known)
  return new Set(fields.filter(({ type }) => type !== 'RECORD').map(({ fullName }) => fullName))
}
