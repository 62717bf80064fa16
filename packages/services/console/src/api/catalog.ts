/** Routes for the owners, descriptions and tags of topics. */
import { KafkaError } from '@ottla/client'
import { jsonObject, validateInput } from '@ottla/http'
import { type CatalogEntry, fetchTopicRights, normalizeEntry, writeCatalog } from '@ottla/platform'
import * as v from 'valibot'
import { ApiError, type Route } from '../http/route.ts'
import { storeCall } from '../team/store-call.ts'
import type { Catalog, TopicEntry } from '../team-types.ts'

const EntryBody = jsonObject({ owner: v.string(), description: v.string(), tags: v.array(v.string()) })

export const catalogRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/catalog',
    permission: 'read',
    operationId: 'getCatalog',
    summary: 'The owners, descriptions and tags of the topics that the user may describe',
    responseType: 'Catalog',
    run: async (call): Promise<Catalog> => {
      const { topics } = await call.watcher.latest()
      try {
        const stored = await storeCall(call, (options) => call.catalog.entries(options))
        const all = Array.from(stored, ([topic, entry]) => ({ topic, ...entry }))
        const entries = all.filter(({ topic }) => topics.has(topic)).sort((a, b) => (a.topic < b.topic ? -1 : 1))
        return { entries, problem: null }
      } catch (error) {
        return { entries: [], problem: (error as Error).message }
      }
    },
  },
  {
    method: 'POST',
    path: '/api/topics/{topic}/catalog',
    permission: 'write',
    summary: 'Replaces the `owner`, the `description` and the `tags` of a topic',
    responseType: 'TopicEntry',
    body: EntryBody,
    run: async ({ kafka, path, body, logger }): Promise<TopicEntry> => {
      const topic = path['topic']!
      const entry = entryOf(body)
      if ((await fetchTopicRights(kafka, topic)).isMissing) {
        throw new ApiError(404, 'NOT_FOUND', `Topic ${topic} does not exist.`)
      }
      await writeCatalog(kafka, topic, entry)
      logger.log('info', 'console: catalog entry changed', { topic })
      return { topic, ...entry }
    },
  },
]

function entryOf(body: unknown): CatalogEntry {
  try {
    return normalizeEntry(validateInput(EntryBody, body))
  } catch (error) {
    throw error instanceof KafkaError ? new ApiError(400, 'INVALID_REQUEST', error.message) : error
  }
}
