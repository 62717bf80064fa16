import { type ClassifiedField, classifiedFields, RegistryClient, SchemaError } from '@ottla/schema'
import { REGISTRY_TIMEOUT_MS } from '../schemas/timeout.ts'
import { registryConnection, type ServiceAddress } from '../service-address.ts'
import type { TopicField } from './tags.ts'

/** The classified fields in the latest schemas of topics. */
export class TaggedTopics {
  /** By subject. A schema is parsed again only if its id has changed. */
  readonly #parsed = new Map<string, { readonly id: number; readonly fields: readonly ClassifiedField[] }>()

  /** `unread` lists the subjects whose schemas could not be loaded. Rejects with SchemaError. */
  async of(
    address: ServiceAddress,
    topics: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<{ fields: TopicField[]; unread: string[] }> {
    const registry = new RegistryClient(registryConnection(address, REGISTRY_TIMEOUT_MS))
    const versions = await registry.request('versions', 'GET', '/schemas?latestOnly=true')
    const subjects = new Set(versions.map(({ subject }) => subject))
    for (const subject of this.#parsed.keys()) {
      if (!subjects.has(subject)) this.#parsed.delete(subject)
    }
    const [fields, unread]: [TopicField[], string[]] = [[], []]
    for (const { subject, version, id } of versions) {
      const [, topic = '', part] = /^(.+)-(key|value)$/.exec(subject) ?? []
      if (!topics.has(topic)) continue
      try {
        if (this.#parsed.get(subject)?.id !== id && !signal.aborted) {
          this.#parsed.set(subject, { id, fields: classifiedFields(await registry.byVersion(subject, version)) })
        }
      } catch (error) {
        if (!(error instanceof SchemaError) || error.retriable) throw error
      }
      const found = this.#parsed.get(subject)
      if (found?.id !== id) {
        unread.push(subject)
      } else {
        for (const field of found.fields) {
          fields.push({ ...field, topic, field: field.field + (part === 'key' ? ' in the key' : '') })
        }
      }
    }
    return { fields, unread }
  }
}
