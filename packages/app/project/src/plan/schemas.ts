import { shellQuote } from '@ottla/base/escape'
import { isManagedTopic } from '@ottla/base/system-topics'
import { describeIncompatibility, findIncompatibilities } from '@ottla/registry/compatibility'
import {
  contractChanges,
  RegistryClient,
  registerContract,
  SchemaError,
  type StoredVersion,
  schemaForSubject,
} from '@ottla/schema'
import type { Project } from '../read/project.ts'
import type { DeclaredSchema, Level } from '../read/schemas.ts'
import type { Draft } from './types.ts'

export async function planSchemas(project: Project, draft: Draft, keptTopics: ReadonlySet<string>): Promise<void> {
  const isPruned = draft.prune === true && project.sections.has('schemas')
  if (project.schemas.length === 0 && !isPruned) return
  const subjects = new Subjects(new RegistryClient(draft.registry ?? draft.registryUrl))
  for (const declared of project.schemas) await planSubject(await subjects.fit(declared), subjects, draft)
  if (!isPruned) return
  const { registry } = subjects
  const isKept = (subject: string): boolean => {
    const topic = subject.replace(/-(key|value)$/, '')
    return (
      project.schemas.some((schema) => schema.subject === subject) || keptTopics.has(topic) || isManagedTopic(topic)
    )
  }
  for (const subject of await registry.request('subjects', 'GET', '/subjects')) {
    if (isKept(subject)) continue
    if (await subjects.isReferenced(subject)) {
      draft.notes.push(`keeping schema ${subject}, because another schema references it`)
    } else {
      const apply = (): Promise<unknown> => registry.request('numbers', 'DELETE', pathOf(subject))
      draft.changes.push({ action: 'delete', kind: 'schema', name: subject, details: [], apply })
    }
  }
}

async function planSubject(declared: DeclaredSchema, subjects: Subjects, draft: Draft): Promise<void> {
  const { registry } = subjects
  const { subject, location, compatibility, schemaType, contract } = declared
  const config = `/config/${encodeURIComponent(subject)}`
  const versions = await subjects.versions(subject)
  const ownLevel = await subjects.ownLevel(subject)
  const isNewLevel = compatibility !== undefined && compatibility !== ownLevel
  const found = await subjects.versionOf(declared)
  const latest = versions.at(-1)
  if (found !== null && found !== latest) {
    draft.notes.push(`the schema of ${subject} matches version ${found}, but the latest version is ${latest}`)
  }
  if (found === null && latest !== undefined) {
    const refusal = await subjects.refusal(declared, versions, ownLevel)
    if (refusal !== null) {
      const advice = draft.isLocal === true ? discardAdvice(subject) : ''
      draft.problems.push(`${location}: the schema of ${subject} is not compatible ${refusal}${advice}`)
    }
  }
  const changed = contract === undefined ? [] : contractChanges(contract, await registry.latestVersion(subject))
  const details = [
    ...changed.map((part) => `new ${part}`),
    ...(found === null ? [latest === undefined ? `type: ${schemaType}` : `a new version after ${latest}`] : []),
    ...(isNewLevel
      ? [`compatibility: ${latest === undefined ? '' : `${ownLevel ?? 'default'} -> `}${compatibility}`]
      : []),
  ]
  const apply = async (): Promise<void> => {
    if (isNewLevel) await registry.request('changedLevel', 'PUT', config, { compatibility })
    if (contract !== undefined && (found === null || changed.length > 0)) {
      await registerContract(registry, subject, (await subjects.bodyOf(declared)) as StoredVersion, contract)
    } else if (found === null) {
      await registry.request('registered', 'POST', `${pathOf(subject)}/versions`, await subjects.bodyOf(declared))
    }
  }
  const action = latest === undefined ? 'create' : 'update'
  if (details.length > 0) draft.changes.push({ action, kind: 'schema', name: subject, details, apply })
}

function discardAdvice(subject: string): string {
  return `. To discard the old schema but keep its records, start without the project file and run: ottla schema delete ${shellQuote(subject)}`
}

function adviceFor(reasons: string, level: Level): string {
  if (/^(FULL|FORWARD)/.test(level) && reasons.includes('PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL')) {
    return (
      '. Under this level, a JSON Schema that forbids unknown properties cannot gain any. ' +
      'If your consumers ignore them, apply with `compatibility: BACKWARD` under `schemas`, then with the old level'
    )
  }
  if (!reasons.includes('PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL')) return ''
  return (
    '. A JSON Schema can gain properties only if it forbade unknown ones. ' +
    'If no record has this property, apply with `compatibility: NONE` under `schemas`, then with the old level'
  )
}

export class Subjects {
  readonly registry: RegistryClient

  constructor(registry: RegistryClient) {
    this.registry = registry
  }

  /** A Standard Schema gets the text that its serde would use in this registry. */
  async fit(declared: DeclaredSchema): Promise<DeclaredSchema> {
    const { subject, template, compatibility } = declared
    if (template === undefined) return declared
    return { ...declared, schema: await schemaForSubject(this.registry, subject, template, compatibility) }
  }

  async versions(subject: string): Promise<number[]> {
    return (await orNull(this.registry.request('numbers', 'GET', `${pathOf(subject)}/versions`))) ?? []
  }

  async ownLevel(subject: string): Promise<Level | undefined> {
    const config = await orNull(this.registry.request('config', 'GET', `/config/${encodeURIComponent(subject)}`))
    return config?.compatibilityLevel
  }

  /** `(LEVEL): reasons` if the schema cannot follow these versions. Otherwise null. */
  async refusal(declared: DeclaredSchema, versions: number[], ownLevel: Level | undefined): Promise<string | null> {
    const { compatibility } = declared
    const level =
      compatibility ?? ownLevel ?? (await this.registry.request('globalConfig', 'GET', '/config')).compatibilityLevel
    const isNewLevel = compatibility !== undefined && compatibility !== ownLevel
    const reasons = await this.#problems(declared, versions, level, isNewLevel)
    return reasons === null ? null : `(${level}): ${reasons}${adviceFor(reasons, level)}`
  }

  /** The request that registers a schema. null if one of its references is not registered yet. */
  async bodyOf({ schemaType, schema, references: declared }: DeclaredSchema): Promise<object | null> {
    const references = []
    for (const { name, to } of declared) {
      references.push({ name, subject: to.subject, version: await this.versionOf(to) })
    }
    return references.some(({ version }) => version === null) ? null : { schemaType, schema: schema.text, references }
  }

  /** The version that has this schema, or null. */
  async versionOf(declared: DeclaredSchema): Promise<number | null> {
    const path = pathOf(declared.subject)
    const body = await this.bodyOf(declared)
    if (body === null) return null
    // The latest version may differ only in its metadata, for example after `ottla schema enforce`.
    const latest = await orNull(this.registry.request('version', 'GET', `${path}/versions/latest`))
    if (latest === null) return null
    if (latest.schema === declared.schema.text && declared.references.length === 0) return latest.version
    return (await orNull(this.registry.request('version', 'POST', path, body)))?.version ?? null
  }

  /** Checks compatibility locally if the registry does not have the new level or a reference yet. */
  async #problems(
    declared: DeclaredSchema,
    versions: number[],
    level: Level,
    isNewLevel: boolean,
  ): Promise<string | null> {
    const { subject } = declared
    const body = isNewLevel ? null : await this.bodyOf(declared)
    if (body !== null) {
      const path = `/compatibility${pathOf(subject)}/versions?verbose=true`
      const found = await this.registry.request('compatibility', 'POST', path, body)
      return found.is_compatible ? null : (found.messages ?? []).join('; ')
    }
    const compared = level.endsWith('TRANSITIVE') ? versions.toReversed() : versions.slice(-1)
    const older = await Promise.all(
      compared.map(async (version) => ({ version, ...(await this.registry.byVersion(subject, version)) })),
    )
    return (
      findIncompatibilities(declared, older, level, ({ schema }) => schema)
        .map(describeIncompatibility)
        .join('; ') || null
    )
  }

  async isReferenced(subject: string): Promise<boolean> {
    for (const version of await this.versions(subject)) {
      const ids = await this.registry.request('numbers', 'GET', `${pathOf(subject)}/versions/${version}/referencedby`)
      if (ids.length > 0) return true
    }
    return false
  }
}

function pathOf(subject: string): string {
  return `/subjects/${encodeURIComponent(subject)}`
}

function orNull<T>(call: Promise<T>): Promise<T | null> {
  return call.catch((error: unknown) => {
    if (error instanceof SchemaError && error.status === 404) return null
    throw error
  })
}
