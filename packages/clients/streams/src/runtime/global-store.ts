import { GLOBAL_STORE_REGISTRY } from '../memory-registry.ts'
import type { InputRecord } from '../record.ts'
import type { StateStore } from '../state/store.ts'
import type { Codecs } from '../state/store-codec.ts'
import { subTopologiesOf } from '../topology/sub-topologies.ts'
import { Task, type TaskOptions } from './task.ts'

export type GlobalOptions = Pick<
  TaskOptions,
  'topology' | 'applicationId' | 'logger' | 'now' | 'handlers' | 'metrics' | 'registry'
>

/** A store that has all records of a topic. It is in memory, and needs no changelog. */
export class GlobalStore {
  readonly name: string
  readonly store: StateStore
  readonly #task: Task

  constructor(topic: string, options: GlobalOptions) {
    const { nodes } = subTopologiesOf(options.topology).find(({ nodes }) =>
      nodes.some((node) => node.type === 'source' && node.topics.includes(topic)),
    )!
    // Discard dead letters, which every process would otherwise duplicate.
    const send = (): void => {}
    this.#task = new Task({
      ...options,
      isGlobal: true,
      storeRegistry: GLOBAL_STORE_REGISTRY,
      nodes,
      partition: 0,
      globalStores: new Map(),
      partitionCount: () => 1,
      send,
    })
    this.name = options.topology.globalStores.get(topic)!
    this.store = this.#task.stores.get(this.name)!
  }

  /** The caller must prepare these codecs before using the store. */
  get codecs(): Codecs {
    return this.#task.codecs
  }

  async apply(records: readonly InputRecord[]): Promise<void> {
    for (const record of records) this.#task.process(record)
    await this.#task.settle()
  }
}
