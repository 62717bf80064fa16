import { storeView, type TableView } from './table-view.ts'

/** A table that each process has as a whole. Streams can join it without a repartition topic. */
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
