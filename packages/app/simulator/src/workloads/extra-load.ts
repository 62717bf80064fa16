/** Expensive workloads that only some seeds run, in addition to the basic one. They use Ottla's real client. */
import type { History } from '../history.ts'
import type { World } from '../world.ts'
import { ACCESS_CONTROL_CONFIG, AccessControlWorkload } from './access-control.ts'
import { CompactionWorkload } from './compaction.ts'
import { ConsumerGroupWorkload } from './consumer-group.ts'
import { ExactlyOnceWorkload } from './exactly-once.ts'
import { ShareGroupWorkload } from './share-group.ts'
import { ShortLivedGroups } from './short-lived-groups.ts'
import { TransactionProbes } from './transaction-probes.ts'
import { TransactionsWorkload } from './transactions.ts'

export interface ExtraLoad {
  /** Creates the topics. */
  prepare(): Promise<void>
  /** Runs until `finish` is called. */
  run(): Promise<void>
  finish(): void
  /** After the last fault: reads everything. */
  readAll(): Promise<void>
}

export type ExtraLoadName =
  'none' | 'transactions' | 'exactly-once' | 'compaction' | 'share-group' | 'consumer-group' | 'access-control'

export function createExtraLoad(
  name: ExtraLoadName,
  world: World,
  history: History,
  thinkMs: number,
): ExtraLoad | null {
  switch (name) {
    case 'none':
      return null
    case 'transactions':
      return combineLoads(new TransactionsWorkload(world, history, thinkMs), new TransactionProbes(world, history))
    case 'exactly-once':
      return new ExactlyOnceWorkload(world, history, thinkMs)
    case 'compaction':
      return new CompactionWorkload(world, history, thinkMs)
    case 'access-control':
      return new AccessControlWorkload(world, history, thinkMs)
    case 'share-group':
      return new ShareGroupWorkload(world, history, thinkMs)
    case 'consumer-group':
      return combineLoads(new ConsumerGroupWorkload(world, history, thinkMs), new ShortLivedGroups(world, history))
  }
}

/** The properties that the nodes need for this load. */
export function configFor(name: ExtraLoadName): Readonly<Record<string, string>> {
  if (name === 'access-control') return ACCESS_CONTROL_CONFIG
  return name === 'consumer-group' ? { 'offsets.retention.check.interval.ms': '500' } : {}
}

/** A load, and a smaller one that reads nothing at the end. */
function combineLoads(first: ExtraLoad, second: Omit<ExtraLoad, 'readAll'>): ExtraLoad {
  return {
    prepare: async () => {
      await first.prepare()
      await second.prepare()
    },
    run: async () => {
      await Promise.all([first.run(), second.run()])
    },
    finish: () => {
      first.finish()
      second.finish()
    },
    readAll: async () => await first.readAll(),
  }
}
