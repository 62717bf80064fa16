/** What an index reveals about restores. A snapshot changes its UUIDs, and an old disk lowers its sequence numbers. */
import type { HttpResponse } from '@ottla/http-client'
import * as v from 'valibot'
import type { TargetProgress } from '../../connector.ts'
import { RetriableError } from '../../errors.ts'
import type { SearchClient } from './client.ts'

const FORBIDDEN = 403
/** A restore into a closed index keeps the first, and changes the second. */
const SETTINGS = 'index.uuid,index.history.uuid,index.number_of_shards'
const SettingsByIndex = v.record(v.string(), v.object({ settings: v.record(v.string(), v.string()) }))
const ShardCopy = v.object({
  routing: v.object({ primary: v.boolean(), state: v.string() }),
  seq_no: v.optional(v.object({ max_seq_no: v.number() })),
})
const Stats = v.object({
  indices: v.record(v.string(), v.object({ shards: v.record(v.string(), v.array(ShardCopy)) })),
})

/** An alias with several indexes reveals nothing, because they come and go. Nor does a service without these APIs. */
export function indexProgress(client: SearchClient, path: string): TargetProgress {
  /** `only` is the single index that `parse` finds. */
  const get = <T>(endpoint: string, parse: (response: HttpResponse) => Record<string, T>) =>
    client.request('GET', `${path}/${endpoint}`, null, (response) => {
      const indexes = response.ok ? Object.values(parse(response)) : []
      return { only: indexes.length === 1 ? indexes[0] : undefined, isForbidden: response.status === FORBIDDEN }
    })
  const readShards = async () => {
    const { only, isForbidden } = await get('_stats/docs?level=shards', (response) => response.json(Stats).indices)
    const counts = Object.values(only?.shards ?? {})
      .flat()
      .flatMap(({ routing, seq_no }) => (routing.primary && routing.state !== 'INITIALIZING' && seq_no) || [])
    const sequence = counts.reduce((sum, { max_seq_no }) => sum + max_seq_no + 1, 0)
    return { sequence, shardCount: only && counts.length, isForbidden }
  }
  return {
    readSequence: async () => (await readShards()).sequence,
    read: async () => {
      const { only } = await get(`_settings/${SETTINGS}?flat_settings=true`, (response) =>
        response.json(SettingsByIndex),
      )
      const { 'index.uuid': uuid, 'index.history.uuid': history = '', ...settings } = only?.settings ?? {}
      const instance = uuid === undefined ? {} : { uuid, history }
      const { sequence, shardCount = Infinity, isForbidden } = await readShards()
      if (isForbidden) return { instance, problem: 'its user lacks the privilege to monitor the index' }
      if (shardCount < Number(settings['index.number_of_shards'])) {
        throw new RetriableError('some shards of the index are unavailable')
      }
      return { instance, sequence }
    },
  }
}
