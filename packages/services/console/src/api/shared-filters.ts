/** Routes for shared filters. */

import { CONSOLE_TOPIC } from '@ottla/base/system-topics'
import { jsonObject, validateInput, verbatim } from '@ottla/http'
import { deleteCatalogEntries, fetchTopicRights, TopicStore } from '@ottla/platform'
import * as v from 'valibot'
import { ApiError, type Call, type Route } from '../http/route.ts'
import { MAX_FILTER_LENGTH, MAX_FILTERS, MAX_NAME_LENGTH } from '../team/filter-limits.ts'
import { storeCall } from '../team/store-call.ts'
import type { NamedFilter, SharedFilters } from '../team-types.ts'
import { checkFilter } from './records.ts'

const PATH = '/api/topics/{topic}/filters'
const MAX_ENTRY_BYTES = 64 * 1024

const FilterBody = jsonObject({
  name: v.pipe(
    v.string(),
    v.trim(),
    v.check(
      (name) => name !== '' && name.length <= MAX_NAME_LENGTH && !/[\p{Cc}\p{Cs}]/u.test(name),
      verbatim(`The name must be one line with 1 to ${MAX_NAME_LENGTH} characters.`),
    ),
  ),
  filter: v.pipe(
    v.string(),
    v.check(
      (filter) => filter !== '' && filter.length <= MAX_FILTER_LENGTH,
      verbatim(`A shared filter must have 1 to ${MAX_FILTER_LENGTH} characters.`),
    ),
  ),
})
const FilterName = jsonObject({ name: v.string() })

export const sharedFilterRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: PATH,
    permission: 'read',
    summary: 'The shared filters of a topic',
    responseType: 'SharedFilters',
    run: async (call): Promise<SharedFilters> => {
      const store = await openFilterStore(call)
      return await readFilters(call, store).then(toSharedFilters, (error: Error) => ({
        filters: [],
        problem: error.message,
      }))
    },
  },
  {
    method: 'POST',
    path: PATH,
    permission: 'write',
    summary: 'Shares `filter` under `name`. Returns all filters of the topic',
    responseType: 'SharedFilters',
    body: FilterBody,
    run: async (call): Promise<SharedFilters> => {
      const added = validateInput(FilterBody, call.body)
      const { name } = added
      checkFilter(added.filter, [])
      const store = await openFilterStore(call)
      const filters = await readFilters(call, store)
      if (filters.some((filter) => filter.name === name)) {
        throw new ApiError(
          409,
          'ALREADY_EXISTS',
          `A shared filter named "${name}" already exists. Choose another name.`,
        )
      }
      if (filters.length >= MAX_FILTERS) {
        throw new ApiError(409, 'TOO_MANY', `A topic can have at most ${MAX_FILTERS} shared filters. Delete one first.`)
      }
      await storeCall(call, () => store.write(name, added))
      call.logger.log('info', 'console: filter shared', { topic: call.path['topic'], name })
      return toSharedFilters([...filters, added])
    },
  },
  {
    method: 'DELETE',
    path: PATH,
    permission: 'write',
    summary: 'Deletes the shared filter with this `name`. Returns the remaining filters of the topic',
    responseType: 'SharedFilters',
    body: FilterName,
    run: async (call): Promise<SharedFilters> => {
      const { name } = validateInput(FilterName, call.body)
      const store = await openFilterStore(call)
      const filters = await readFilters(call, store)
      // Somebody else may have deleted it already.
      if (filters.some((filter) => filter.name === name)) {
        await storeCall(call, () => store.write(name, null))
        call.logger.log('info', 'console: shared filter deleted', { topic: call.path['topic'], name })
      }
      return toSharedFilters(filters.filter((filter) => filter.name !== name))
    },
  },
]

/** A filter can quote records of its topic, so it requires READ for that topic. */
async function openFilterStore({ kafka, path }: Call): Promise<TopicStore<NamedFilter>> {
  const topic = path['topic']!
  const [, { mayRead }] = await Promise.all([kafka.admin().topics.describe(topic), fetchTopicRights(kafka, topic)])
  if (!mayRead) throw new ApiError(403, 'TOPIC_AUTHORIZATION_FAILED', `You need READ on topic ${topic}.`)
  return filtersOf(kafka, topic)
}

function filtersOf(kafka: Call['kafka'], topic: string): TopicStore<NamedFilter> {
  return new TopicStore(kafka, {
    topic: CONSOLE_TOPIC,
    prefix: `filter/${topic}/`,
    maxEntryBytes: MAX_ENTRY_BYTES,
    parse: (json) => v.parse(FilterBody, json, { abortEarly: true }),
  })
}

/** Deletes the catalog entry and the filters of a deleted topic, as far as the user may. Only logs a failure. */
export async function forgetTopic(call: Call, topic: string): Promise<void> {
  const { kafka, logger } = call
  await storeCall(call, async (options) => {
    await deleteCatalogEntries(kafka, [topic])
    const { mayRead, mayWrite, isMissing } = await fetchTopicRights(kafka, CONSOLE_TOPIC)
    if (isMissing || !mayRead || !mayWrite) return
    const store = filtersOf(kafka, topic)
    const names = [...(await store.read(options)).keys()]
    for (const name of names) await store.write(name, null)
  }).catch((error: unknown) => logger.log('warn', "console: kept a deleted topic's owner or filters", { topic, error }))
}

/** Omits a filter whose key has another name, because nobody could delete it. */
async function readFilters(call: Call, store: TopicStore<NamedFilter>): Promise<NamedFilter[]> {
  const entries = await storeCall(call, (options) => store.read(options))
  return [...entries].flatMap(([name, filter]) => (filter.name === name ? [filter] : []))
}

function toSharedFilters(filters: readonly NamedFilter[]): SharedFilters {
  // Two users can save at the same time, so there may be a few more than the limit.
  const shown = filters.slice(0, 2 * MAX_FILTERS)
  return { filters: shown.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true })), problem: null }
}
