import { string } from '@ottla/client'
import { type KStream, keyValueStore, type Processor } from '@ottla/streams'
import type { Row } from './row.ts'

/**
 * Keeps the first row of each key in a partition, and all rows without a key. A deletion does not release its key,
 * because a connector that crashes replays inserts and deletes alike.
 */
export function deduplicate(rows: KStream<string, Row>, name: string): KStream<string, Row> {
  const store = keyValueStore(name, { key: string(), value: string() })
  const keepFirst: Processor<string, Row, string, Row> = (context) => {
    const seenKeys = context.getStateStore(store)
    return ({ key, value: row }) => {
      if (row.value === null) return
      if (row.id !== null) {
        if (seenKeys.get(row.id) !== null) return
        seenKeys.put(row.id, '1')
      }
      context.forward({ key, value: row })
    }
  }
  return rows.processValues(keepFirst, { name, stores: [store] })
}
