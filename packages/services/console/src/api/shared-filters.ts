/** The calls about the filters that all users of a cluster share. */

import { CONSOLE_TOPIC } from '@ottla/base/system-topics'
import { checked, jsonObject, verbatim } from '@ottla/http'
import * as v from 'valibot'
import { ApiError, type Call, type Route } from '../http/route.ts'
import { checkReader, EntryStore } from '../team/entry-store.ts'
import { MAX_FILTER, MAX_FILTERS, MAX_NAME } from '../team/filter-limits.ts'
import type { NamedFilter, SharedFilters } from '../team-types.ts'
import { checkFilter } from './records.ts'

const PATH = '/api/topics/{topic}/filters'

const FilterBody = jsonObject({
  name: v.pipe(
    v.string(),
    v.trim(),
    v.check(
      (name) => name !== '' && name.length <= MAX_NAME && !/[\p{Cc}\p{Cs}]/u.test(name),
      verbatim(`The name must be one line with 1 to ${MAX_NAME} characters.`),
    ),
  ),
  filter: v.pipe(
    v.string(),
    v.check(
      (filter) => filter !== '' && filter.length <= MAX_FILTER,
      verbatim(`A shared filter must have 1 to ${MAX_FILTER} characters.`),
    ),
  ),
})
const FilterName = jsonObject({ name: v.string() })

export const sharedFilterRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: PATH,
    summary: 'The filters that users have saved for everybody',
    answer: 'SharedFilters',
    run: async (call): Promise<SharedFilters> => {
      const store = await storeOf(call)
      return await filtersOn(store).then(listOf, (error: Error) => ({ filters: [], problem: error.message }))
    },
  },
  {
    method: 'POST',
    path: PATH,
    summary: 'Saves `filter` with a `name` for everybody. Returns all filters of the topic',
    answer: 'SharedFilters',
    run: async (call): Promise<SharedFilters> => {
      const added = checked(FilterBody, call.body)
      const { name } = added
      checkFilter(added.filter, [])
      const store = await storeOf(call)
      const filters = await filtersOn(store)
      if (filters.some((one) => one.name === name)) {
        throw new ApiError(409, 'ALREADY_EXISTS', `A shared filter has the name "${name}". Choose another name.`)
      }
      if (filters.length >= MAX_FILTERS) {
        throw new ApiError(409, 'TOO_MANY', `A topic can have ${MAX_FILTERS} shared filters. Delete one first.`)
      }
      await store.write([[name, added]])
      call.logger.log('info', 'console: filter shared', { topic: call.path['topic'], name })
      return listOf([...filters, added])
    },
  },
  {
    method: 'DELETE',
    path: PATH,
    summary: 'Deletes the shared filter with this `name`. Returns the other filters of the topic',
    answer: 'SharedFilters',
    run: async (call): Promise<SharedFilters> => {
      const { name } = checked(FilterName, call.body)
      const store = await storeOf(call)
      const filters = await filtersOn(store)
      // Somebody else may have deleted it already.
      if (filters.some((one) => one.name === name)) {
        await store.write([[name, null]])
        call.logger.log('info', 'console: shared filter deleted', { topic: call.path['topic'], name })
      }
      return listOf(filters.filter((one) => one.name !== name))
    },
  },
]

async function storeOf(call: Call): Promise<EntryStore<NamedFilter>> {
  const topic = call.path['topic']!
  await checkReader(call, topic)
  return new EntryStore(call, CONSOLE_TOPIC, `filter/${topic}/`, FilterBody)
}

/** Nobody could delete a filter whose key has another name. */
async function filtersOn(store: EntryStore<NamedFilter>): Promise<NamedFilter[]> {
  return [...(await store.read())].flatMap(([name, one]) => (one.name === name ? [one] : []))
}

function listOf(filters: readonly NamedFilter[]): SharedFilters {
  // Two users can save at the same time, so there may be a few more than the limit.
  const shown = filters.slice(0, 2 * MAX_FILTERS)
  return { filters: shown.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true })), problem: null }
}
