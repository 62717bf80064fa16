import { storeView, type TableView } from './table-view.ts'

/** A table that is fully replicated to each process. Streams can join it without repartitioning. */
export class GlobalKTable<K, V> {
  readonly #store: string

  /** @internal */
  constructor(store: string) {
    this.#store = store
  }

  /** @internal The current values, for a join. */
  view(): TableView<K, V> {
    return storeView(this.#store)
  }
}
