/** Expensive workloads that only some seeds run, in addition to the basic one. They use Ottla's real client. */
import type { History } from '../history.ts'
import type { World } from '../world.ts'
import { Compaction } from './compaction.ts'
import { ConsumerGroup } from './consumer-group.ts'
import { ExactlyOnce } from './exactly-once.ts'
import { ShareGroup } from './share-group.ts'
import { ShortLivedGroups } from './short-lived-groups.ts'
import { TransactionProbes } from './transaction-probes.ts'
import { Transactions } from './transactions.ts'

export interface ExtraLoad {
  /** Creates the topics. */
  prepare(): Promise<void>
  /** Runs until `finish` is called. */
  run(): Promise<void>
  finish(): void
  /** After the last fault: reads everything. */
  readAll(): Promise<void>
}

export type ExtraLoadName = 'none' | 'transactions' | 'exactly-once' | 'compaction' | 'share-group' | 'consumer-group'

export function extraLoad(name: ExtraLoadName, world: World, history: History, thinkMs: number): ExtraLoad | null {
  switch (name) {
    case 'none':
      return null
    case 'transactions':
      return both(new Transactions(world, history, thinkMs), new TransactionProbes(world, history))
    case 'exactly-once':
      return new ExactlyOnce(world, history, thinkMs)
    case 'compaction':
      return new Compaction(world, history, thinkMs)
    case 'share-group':
      return new ShareGroup(world, history, thinkMs)
    case 'consumer-group':
      return both(new ConsumerGroup(world, history, thinkMs), new ShortLivedGroups(world, history))
  }
}

/** The properties that the nodes need for this load. */
export function configFor(name: ExtraLoadName): Readonly<Record<string, string>> {
  return name === 'consumer-group' ? { 'offsets.retention.check.interval.ms': '500' } : {}
}

/** A load, and a smaller one that reads nothing at the end. */
function both(first: ExtraLoad, second: Omit<ExtraLoad, 'readAll'>): ExtraLoad {
  return {
    prepare: async () => {
      await first.prepare()
      await second.prepare()
    },
    run: async () => void (await Promise.all([first.run(), second.run()])),
    finish: () => {
      first.finish()
      second.finish()
    },
    readAll: async () => await first.readAll(),
  }
}
