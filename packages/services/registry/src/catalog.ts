/** Finds schemas and settings. */
import type { Schema } from '@ottla/schema'
import type { Level, Metadata, Mode, SchemaContent, Settings, Version } from './entities.ts'
import { RegistryError, schemaNotFound, subjectNotFound, versionNotFound } from './errors.ts'
import type { Schemas } from './schemas.ts'
import type { State } from './state.ts'
import { DEFAULT_CONTEXT, parseSubject, subjectText } from './subject-name.ts'

/** Whether a request includes soft-deleted versions. */
export interface DeletedFilter {
  readonly deleted?: boolean
  readonly deletedOnly?: boolean
}

export function matchesFilter(version: Version, { deleted = false, deletedOnly = false }: DeletedFilter): boolean {
  return deletedOnly ? version.deleted : deleted || !version.deleted
}

type EffectiveSettings = Settings & { readonly compatibilityLevel: Level }

const DEFAULT_SETTINGS: EffectiveSettings = { compatibilityLevel: 'BACKWARD' }

export class Catalog {
  readonly state: State
  readonly schemas: Schemas

  constructor(state: State, schemas: Schemas) {
    this.state = state
    this.schemas = schemas
  }

  /** In ascending order. */
  versions(subject: string, requested: DeletedFilter = {}): Version[] {
    return [...(this.state.subjects.get(subject)?.values() ?? [])].filter((subject) =>
      matchesFilter(subject, requested),
    )
  }

  subjects(prefix: string, requested: DeletedFilter): string[] {
    const isEverywhere = prefix.startsWith(':*:')
    const start = isEverywhere ? prefix.slice(3) : prefix
    return [...this.state.subjects.keys()].filter((subject) => {
      const name = isEverywhere ? parseSubject(subject).name : subject
      return name.startsWith(start) && this.versions(subject, requested).length > 0
    })
  }

  /** `version` is a number, `latest` or -1. Throws RegistryError. */
  version(subject: string, version: string, requested: DeletedFilter = {}): Version {
    const isLatest = version === 'latest' || version === '-1'
    const number = Number(version)
    if (!isLatest && (!/^\d+$/.test(version) || number < 1 || number > 0x7f_ff_ff_ff)) {
      throw new RegistryError(
        42202,
        `The specified version '${version}' is not a valid version id. Allowed values are between [1, 2^31-1] and the string "latest"`,
      )
    }
    const versions = this.versions(subject, requested)
    if (versions.length === 0 && this.versions(subject, { deleted: true }).length === 0) throw subjectNotFound(subject)
    const found = isLatest ? versions.at(-1) : versions.find((version) => version.version === number)
    if (found === undefined) throw isLatest ? subjectNotFound(subject) : versionNotFound(version)
    return found
  }

  /** All versions with this id, also deleted ones. `subject` gives the context. Throws RegistryError. */
  byId(id: number, subject: string | null): readonly Version[] {
    const { context, name } = parseSubject(subject ?? '')
    const inContext = this.state.contexts.get(context)?.byId.get(id)
    if (inContext !== undefined) return inContext
    // A client may know only the plain name of a subject in another context.
    for (const [other, { byId }] of this.state.contexts) {
      const found = byId.get(id)
      const full = subjectText({ context: other, name })
      if (context === DEFAULT_CONTEXT && found?.some((version) => version.subject === full) === true) return found
    }
    throw schemaNotFound(`${id} `)
  }

  /** Finds a version with the same content. A request without metadata also matches a version that has some. */
  findByContent(
    subject: string,
    content: SchemaContent,
    options: DeletedFilter & { readonly normalize: boolean },
    parsed: Schema = this.schemas.parse(content, subject),
  ): Version | null {
    const text = options.normalize ? parsed.normalized : parsed.identity
    const versions = this.versions(subject, options).toReversed()
    const found = versions.find((version) => {
      if (version.schemaType !== content.schemaType || !hasSameExtras(version, content)) return false
      return (
        version.schema === parsed.text ||
        version.schema === content.schema ||
        this.#hasText(version, text, options.normalize)
      )
    })
    return found ?? null
  }

  #hasText(version: Version, text: string, isNormalized: boolean): boolean {
    try {
      const { normalized, identity } = this.schemas.stored(version)
      return text === (isNormalized ? normalized : identity)
    } catch {
      // A schema that another registry stored, and that cannot be parsed here, is not a match.
      return false
    }
  }

  /** The schema text in the requested format. */
  textOf(version: Version, format: string | null): string {
    const other = format === null || format === '' ? null : this.schemas.stored(version).textAs(format)
    return other ?? version.schema
  }

  /** The newest version whose metadata have these properties. Throws RegistryError. */
  withProperties(subject: string, properties: Readonly<Record<string, string>>, requested: DeletedFilter): Version {
    const versions = this.versions(subject, requested)
    if (versions.length === 0) throw subjectNotFound(subject)
    const found = versions.findLast(({ metadata }) =>
      Object.entries(properties).every(([key, value]) => metadata?.properties?.[key] === value),
    )
    if (found === undefined) throw schemaNotFound()
    return found
  }

  /** The versions that refer to this one. */
  referencing(version: Version, requested: DeletedFilter = {}): Version[] {
    return [...this.state.subjects.values()].flatMap((versions) =>
      [...versions.values()].filter(
        (candidate) =>
          matchesFilter(candidate, requested) &&
          candidate.references.some(
            (reference) =>
              reference.version === version.version &&
              this.#targetName(reference.subject, candidate) === version.subject,
          ),
      ),
    )
  }

  /** The settings that apply to a subject: its own, then those of its context, then the global ones. */
  settings(subject: string | null): EffectiveSettings {
    const own = subject === null ? [] : [contextSettingsKey(subject), subject]
    return [null, ...own].reduce(
      (settings, name) => ({ ...settings, ...this.state.settingsOf(name) }),
      DEFAULT_SETTINGS,
    )
  }

  mode(subject: string | null): Mode {
    const all = this.state.modeOf(null)
    if (subject === null || all === 'READONLY_OVERRIDE') return all ?? 'READWRITE'
    return this.state.modeOf(subject) ?? this.state.modeOf(contextSettingsKey(subject)) ?? all ?? 'READWRITE'
  }

  /** Resolves a subject alias. */
  resolveAlias(subject: string): string {
    return this.state.settingsOf(subject)?.alias ?? subject
  }

  #targetName(subject: string, from: Version): string {
    return subject.startsWith(':.') ? subject : subjectText({ ...parseSubject(from.subject), name: subject })
  }
}

/** The key under which a context's settings are stored. */
function contextSettingsKey(subject: string): string {
  return `:${parseSubject(subject).context}:`
}

function hasSameExtras(stored: Version, requested: SchemaContent): boolean {
  const references = (list: SchemaContent['references']): string =>
    JSON.stringify(list.map(({ name, subject, version }) => [name, subject, version]))
  return (
    references(stored.references) === references(requested.references) &&
    isSame(stored.metadata, requested.metadata) &&
    isSame(stored.ruleSet, requested.ruleSet)
  )
}

function isSame(
  metadata: Metadata | SchemaContent['ruleSet'],
  requested: Metadata | SchemaContent['ruleSet'],
): boolean {
  return (
    requested === null ||
    (metadata !== null && JSON.stringify(normalizeRules(metadata)) === JSON.stringify(normalizeRules(requested)))
  )
}

/** Normalizes rules, because clients reorder properties, and add or drop those that are null, false or empty. */
export function normalizeRules(value: unknown, depth = 0): unknown {
  if (typeof value !== 'object' || value === null) return value === false ? null : value
  if (depth > MAX_RULE_DEPTH) return value
  const entries = Object.entries(value)
    .map(([name, item]) => [name, normalizeRules(item, depth + 1)] as const)
    .filter(([, item]) => item !== null && item !== undefined)
  return entries.length === 0 ? null : entries.sort(([a], [b]) => (a < b ? -1 : 1))
}

/** The nesting levels are rule set, rule list, rule and params. */
const MAX_RULE_DEPTH = 3
