import { CATALOG_TOPIC } from '@ottla/base/system-topics'
import { CATALOG_PREFIX, type CatalogEntry, checkedEntry, topicRights } from '@ottla/client/internal'
import * as v from 'valibot'
import type { Call } from '../http/route.ts'
import { EntryStore } from './entry-store.ts'

const Entry = v.pipe(v.looseObject({}), v.transform(checkedEntry))

/** Pages ask for the catalog every few seconds. So it is searched again only after its topic has changed. */
export class CatalogCache {
  #last: { readonly state: string; readonly entries: ReadonlyMap<string, CatalogEntry> } | null = null

  /** By topic, also for topics that the user may not describe. */
  async entries(call: Call): Promise<ReadonlyMap<string, CatalogEntry>> {
    const { mayRead, isMissing } = await topicRights(call.kafka.engine, CATALOG_TOPIC)
    if (isMissing) return new Map()
    if (!mayRead) throw new Error(`You need the permission READ for the topic ${CATALOG_TOPIC}.`)
    const { topics, offsets } = call.kafka.admin()
    const [[info], ends] = await Promise.all([topics.describe(CATALOG_TOPIC), offsets.list(CATALOG_TOPIC, 'end')])
    const state = [info!.id, ...ends.map(({ offset }) => offset)].join()
    if (this.#last?.state === state) return this.#last.entries
    const entries = await new EntryStore(call, CATALOG_TOPIC, CATALOG_PREFIX, Entry).read()
    this.#last = { state, entries }
    return entries
  }
}
