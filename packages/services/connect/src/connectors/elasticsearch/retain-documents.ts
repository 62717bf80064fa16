/** Deletes the documents of a copy whose ids its topic lacks. */
import type { ResponseSchema } from '@ottla/http-client'
import * as v from 'valibot'
import type { ReadRows } from '../../connector.ts'
import { RetriableError } from '../../errors.ts'
import { readKeySet } from '../key-set.ts'
import { requireSuccess, type SearchClient } from './client.ts'
import type { SearchConfig } from './config.ts'
import { operationOf } from './document.ts'

const PAGE_SIZE = 1000
const KEEP_ALIVE = '5m'

const Page = v.object({
  _scroll_id: v.string(),
  timed_out: v.boolean(),
  _shards: v.object({ failed: v.number() }),
  hits: v.object({ hits: v.array(v.object({ _id: v.string() })) }),
})
const Deletion = v.object({ timed_out: v.boolean(), failures: v.array(v.unknown()) })

/** `path` leads to the index, which must have been refreshed since its last write. */
export async function retainDocuments(
  client: SearchClient,
  config: SearchConfig,
  path: string,
  read: ReadRows,
): Promise<void> {
  const isRetained = await readKeySet(read, (row) => operationOf(config, row)!.target._id)
  const post = <T>(to: string, body: object, schema: ResponseSchema<T>): Promise<T> =>
    client.request('POST', to, JSON.stringify(body), (response) =>
      requireSuccess(response, 'delete the documents that the topic lacks').json(schema),
    )
  let page = await post(`${path}/_search?scroll=${KEEP_ALIVE}`, { size: PAGE_SIZE, _source: false, sort: '_doc' }, Page)
  for (; ; page = await post('/_search/scroll', { scroll: KEEP_ALIVE, scroll_id: page._scroll_id }, Page)) {
    if (page.timed_out || page._shards.failed > 0) throw new RetriableError('some shards of the index are unavailable')
    if (page.hits.hits.length === 0) return
    const values = page.hits.hits.map(({ _id }) => _id).filter((id) => !isRetained(id))
    if (values.length === 0) continue
    // A conflict means that another task has just written the document.
    const deletion = await post(`${path}/_delete_by_query?conflicts=proceed`, { query: { ids: { values } } }, Deletion)
    if (deletion.timed_out || deletion.failures.length > 0) throw new RetriableError('some documents were not deleted')
  }
}
