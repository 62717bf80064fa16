/**
 * Masks hide a record whose tags cannot be looked up, but many clusters have no registry. If the user has named none
 * and none responds at the default address, the cluster itself must show which topics have no subject.
 */
import { settledWithin } from '@ottla/base'
import { SCHEMAS_TOPIC } from '@ottla/base/system-topics'
import type { Kafka } from '@ottla/client'
import type { RegistryClient, SchemaError } from '@ottla/schema'
import { readDeclaredSubjects } from './declared-subjects.ts'
import { fetchTopicRights } from './topic-rights.ts'

/** null means that only the registry knows. */
type Subjects = ReadonlySet<string> | null

interface RegistryFallbackOptions {
  /** True if the user has named the registry. It may keep its schemas elsewhere, so nothing replaces it. */
  readonly isConfigured: boolean
  /** Default true. If the user may not describe `_schemas`, that attempt puts one denial into the audit log. */
  readonly mayDescribe?: boolean
}

const RESULT_TTL_MS = 2000
/** `_schemas` can be large. */
const SCHEMAS_TTL_MS = 30_000
const DESCRIBE_TIMEOUT_MS = 1000
const NO_SUBJECTS: Subjects = new Set()

export class RegistryFallback {
  readonly #kafka: Kafka
  readonly #registry: RegistryClient | null
  #mayBeMissing: boolean
  #result: { readonly subjects: Subjects; readonly untilMs: number } | null
  #stored: { readonly subjects: Subjects; readonly untilMs: number } | null = null
  #pending: Promise<Subjects> | null = null

  constructor(kafka: Kafka, registry: RegistryClient | null, options: RegistryFallbackOptions) {
    this.#kafka = kafka
    this.#registry = registry
    this.#mayBeMissing = options.mayDescribe !== false
    this.#result = options.isConfigured ? { subjects: null, untilMs: Infinity } : null
  }

  /** The `declaredSubjects` of a `MaskSource`. Does not reject: if the cluster fails, the last result stays. */
  subjects(): Subjects | Promise<Subjects> {
    if (this.#result !== null && this.#now() < this.#result.untilMs) return this.#result.subjects
    return (this.#pending ??= this.#refresh())
  }

  async #refresh(): Promise<Subjects> {
    const subjects = await this.#find().catch(() => this.#result?.subjects ?? null)
    this.#result = { subjects, untilMs: this.#now() + RESULT_TTL_MS }
    this.#pending = null
    return subjects
  }

  async #find(): Promise<Subjects> {
    // This comes first, because any request would start the lazy registry of `ottla dev`.
    this.#mayBeMissing &&= await this.#isTopicMissing()
    if (this.#mayBeMissing) return NO_SUBJECTS
    if (await this.#responds()) {
      // A registry that has been seen once is never taken to be absent.
      this.#stored = { subjects: null, untilMs: Infinity }
    } else if (this.#stored === null || this.#now() >= this.#stored.untilMs) {
      const topics = await this.#kafka.admin().topics.list({ internal: true })
      const isVisible = topics.some(({ name }) => name === SCHEMAS_TOPIC)
      const subjects = isVisible ? await readDeclaredSubjects(this.#kafka) : NO_SUBJECTS
      this.#stored = { subjects, untilMs: this.#now() + SCHEMAS_TTL_MS }
    }
    return this.#stored.subjects
  }

  async #isTopicMissing(): Promise<boolean> {
    let isMissing = false
    const pending = fetchTopicRights(this.#kafka, SCHEMAS_TOPIC).then((rights) => (isMissing = rights.isMissing))
    await settledWithin(this.#kafka.engine.world.clock, DESCRIBE_TIMEOUT_MS, pending)
    return isMissing
  }

  /** A denial also shows that there is a registry. */
  async #responds(): Promise<boolean> {
    if (this.#stored?.untilMs === Infinity) return true
    const probe = this.#registry?.request('globalConfig', 'GET', '/config').then(
      () => true,
      ({ status }: SchemaError) => status === 401 || status === 403,
    )
    return (await probe) === true
  }

  #now(): number {
    return this.#kafka.engine.world.clock.monotonic()
  }
}
