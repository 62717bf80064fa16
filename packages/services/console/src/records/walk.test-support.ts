import type { Engine } from '@ottla/client/internal'
import { searchBatches } from '../search/batches.ts'
import type { ScanOptions } from './scan.ts'

/** For a walk forwards through the topic `orders`, without a filter and without a search thread. */
export function walkOptions(engine: Engine, changes: Partial<ScanOptions>): ScanOptions {
  return {
    engine,
    clock: engine.world.clock,
    leaders: { guard: (_topic, _partitions, work) => work() },
    search: (job) => Promise.resolve(searchBatches(job, null)),
    startOf: () => Promise.resolve(0),
    topic: 'orders',
    filter: '',
    columns: [],
    isUntruncated: false,
    isBackwards: false,
    isCommitted: false,
    charge: () => {},
    searchLimit: { read: (fetch) => fetch() },
    signal: new AbortController().signal,
    ...changes,
  }
}
