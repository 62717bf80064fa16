import type { StreamRecord } from '../record.ts'
import type { ProcessorSupplier } from '../runtime/processor.ts'
import type { KeyValueSerdes } from '../serdes.ts'
import { type JoinStore, joinStore } from '../state/join-store.ts'
import { type UnmatchedStore, unmatchedStore } from '../state/unmatched-store.ts'
import type { JoinWindows } from '../windows.ts'
import type { Graph, GraphNode } from './graph.ts'

interface Side<K, V> {
  readonly node: GraphNode
  readonly serdes: KeyValueSerdes<K, V>
}

interface JoinOptions {
  readonly name: string | undefined
  readonly store: string | undefined
  /** The sides whose unmatched records are emitted. */
  readonly keeps: { readonly left: boolean; readonly right: boolean }
}

type Joiner<L, R, K> = (left: L | null, right: R | null, key: K) => unknown

/**
 * A windowed stream-stream join: each record is stored and matched against the other side. Returns the last graph node.
 */
export function joinStreams<K, L, R>(
  graph: Graph,
  left: Side<K, L>,
  right: Side<K, R>,
  joiner: Joiner<L, R, K>,
  windows: JoinWindows,
  { name, store, keeps }: JoinOptions,
): GraphNode {
  const named = (suffix: string): string | undefined => name && name + suffix
  const keepLeft = graph.name('KSTREAM-WINDOWED-', named('-this-windowed'))
  const keepRight = graph.name('KSTREAM-WINDOWED-', named('-other-windowed'))
  const generatedLeft = graph.name(keeps.right ? 'KSTREAM-OUTERTHIS-' : 'KSTREAM-JOINTHIS-')
  const generatedRight = graph.name(keeps.left ? 'KSTREAM-OUTEROTHER-' : 'KSTREAM-JOINOTHER-')
  const suffixLeft = keeps.right ? '-outer-this-join' : '-this-join'
  const suffixRight = keeps.left ? '-outer-other-join' : '-other-join'
  const merge = graph.name('KSTREAM-MERGE-', named('-merge'))
  const { beforeMs, afterMs, graceMs, isEager } = windows
  const waits = keeps.left && !isEager
  const retentionMs = beforeMs + afterMs + graceMs
  const storeName = (generated: string, suffix: string): string =>
    `${store === undefined ? generated : store + suffix}-store`
  const leftStore = joinStore(storeName(generatedLeft, suffixLeft), left.serdes, retentionMs)
  const rightStore = joinStore(storeName(generatedRight, suffixRight), right.serdes, retentionMs)
  const waiting = waits
    ? unmatchedStore(
        storeName(
          generatedLeft.replace(/^.*-/, 'KSTREAM-OUTERSHARED-'),
          keeps.right ? '-outer-shared-join' : '-left-shared-join',
        ),
        left.serdes,
        right.serdes,
        { left: afterMs + graceMs, right: beforeMs + graceMs },
      )
    : null
  graph.add(windowStoreNode(keepLeft, left.node, leftStore))
  graph.add(windowStoreNode(keepRight, right.node, rightStore))
  const joinLeft = named(suffixLeft) ?? generatedLeft
  const joinRight = named(suffixRight) ?? generatedRight
  const common = { joiner, waiting: waiting?.name, beforeMs, afterMs }
  const forLeft = findMatches({ ...common, isLeft: true, keeps: keeps.left, others: rightStore.name })
  const forRight = findMatches({
    ...common,
    isLeft: false,
    keeps: keeps.right,
    others: leftStore.name,
    beforeMs: afterMs,
    afterMs: beforeMs,
  })
  return graph.add({
    name: merge,
    parents: [left.node, right.node],
    keepsNullKeys: keeps.left,
    write: (topology) => {
      topology
        .addStep({ name: joinLeft, supplier: forLeft, parents: [keepLeft] })
        .connectStores(joinLeft, [rightStore.name])
        .addStep({ name: joinRight, supplier: forRight, parents: [keepRight] })
        .connectStores(joinRight, [leftStore.name])
        .addStep({ name: merge, supplier: ({ forward }) => forward, parents: [joinLeft, joinRight] })
        .copartition(merge)
      if (waiting !== null) topology.addStateStore(waiting, joinLeft, joinRight)
    },
  })
}

/** Forwards a record, then stores it for the other side to match. */
function windowStoreNode<K, V>(name: string, parent: GraphNode, store: ReturnType<typeof joinStore<K, V>>): GraphNode {
  const supplier: ProcessorSupplier = (context) => {
    const kept = context.store<JoinStore<K, V>>(store.name)
    return (record) => {
      context.forward(record)
      if (record.key !== null && record.key !== undefined) kept.add(record as StreamRecord<K, V>)
    }
  }
  return {
    name,
    parents: [parent],
    write: (topology, parents) => {
      topology.addStep({ name, supplier, parents }).addStateStore(store, name)
    },
  }
}

interface JoinSideOptions<K, L, R> {
  readonly joiner: Joiner<L, R, K>
  readonly isLeft: boolean
  /** True if unmatched records are emitted. */
  readonly keeps: boolean
  /** The store with the records of the other side. */
  readonly others: string
  /** The store with the records that wait for a match. */
  readonly waiting: string | undefined
  readonly beforeMs: number
  readonly afterMs: number
}

function findMatches<K, L, R>(search: JoinSideOptions<K, L, R>): ProcessorSupplier {
  const { joiner, isLeft, keeps, beforeMs, afterMs } = search
  return (context) => {
    const others = context.store<JoinStore<K, unknown>>(search.others)
    const waiting = search.waiting === undefined ? null : context.store<UnmatchedStore<K, L, R>>(search.waiting)
    const join = (record: StreamRecord, left: unknown, right: unknown): void =>
      context.call(
        record,
        () => joiner(left as L | null, right as R | null, record.key as K),
        (value) => context.forward({ ...record, value }),
      )
    const emitUnmatched = (record: StreamRecord, isLeft: boolean, value: unknown): void =>
      isLeft ? join(record, value, null) : join(record, null, value)
    return (record) => {
      const { key, value, timestamp } = record as StreamRecord<K, unknown>
      if (waiting !== null) waiting.newestTime = Math.max(waiting.newestTime, timestamp)
      if (value === null || value === undefined) return context.drop(record, 'its value is null')
      if (key === null || key === undefined) {
        return keeps ? emitUnmatched(record, isLeft, value) : context.drop(record, 'its key is null')
      }
      if (timestamp === waiting?.newestTime) {
        for (const one of waiting.takeClosed(isLeft, timestamp)) {
          emitUnmatched({ ...record, key: one.key, timestamp: one.timestamp }, one.isLeft, one.value)
        }
      }
      const found = others.fetch(key, timestamp - beforeMs, timestamp + afterMs)
      for (const other of found) {
        waiting?.remove(!isLeft, key, other.timestamp, timestamp)
        const joined = { ...record, timestamp: Math.max(timestamp, other.timestamp) }
        if (isLeft) join(joined, value, other.value)
        else join(joined, other.value, value)
      }
      if (found.length > 0 || !keeps) return undefined
      // There is no outer join buffer, or the record's join window has already passed.
      if (waiting === null || timestamp + afterMs < waiting.newestTime) return emitUnmatched(record, isLeft, value)
      return waiting.add({ isLeft, key, value, timestamp }, timestamp)
    }
  }
}
