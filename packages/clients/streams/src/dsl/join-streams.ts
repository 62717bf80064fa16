import type { Serde } from '@ottla/client'
import { NO_HEADERS, PUNCTUATOR_ORIGIN, type StreamRecord } from '../record.ts'
import type { ProcessorSupplier } from '../runtime/processor.ts'
import type { KeyValueSerdes } from '../serdes.ts'
import { type JoinStore, joinStore } from '../state/join-store.ts'
import { type UnmatchedStore, unmatchedStore } from '../state/unmatched-store.ts'
import { latenessClock } from '../watermarks/watermark.ts'
import type { JoinWindows } from '../windows.ts'
import type { Graph, GraphNode } from './graph.ts'
import type { StreamJoinOptions } from './options.ts'

interface Side<K, V> {
  readonly node: GraphNode
  readonly serdes: KeyValueSerdes<K, V>
}

/** A record that is only counted needs no value. */
const NO_VALUE: Serde<never> = { serialize: () => Buffer.alloc(0), deserialize: () => null as never }

interface JoinOptions extends Pick<StreamJoinOptions<unknown>, 'onUnmatched'> {
  readonly name: string | undefined
  readonly store: string | undefined
  /** The sides whose unmatched records are emitted. */
  readonly emitsUnmatched: { readonly left: boolean; readonly right: boolean }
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
  { name, store, emitsUnmatched, onUnmatched }: JoinOptions,
): GraphNode {
  const named = (suffix: string): string | undefined => name && name + suffix
  const leftWindowed = graph.name('KSTREAM-WINDOWED-', named('-this-windowed'))
  const rightWindowed = graph.name('KSTREAM-WINDOWED-', named('-other-windowed'))
  const generatedLeft = graph.name(emitsUnmatched.right ? 'KSTREAM-OUTERTHIS-' : 'KSTREAM-JOINTHIS-')
  const generatedRight = graph.name(emitsUnmatched.left ? 'KSTREAM-OUTEROTHER-' : 'KSTREAM-JOINOTHER-')
  const suffixLeft = emitsUnmatched.right ? '-outer-this-join' : '-this-join'
  const suffixRight = emitsUnmatched.left ? '-outer-other-join' : '-other-join'
  const suffixShared = emitsUnmatched.right ? '-outer-shared-join' : '-left-shared-join'
  const merge = graph.name('KSTREAM-MERGE-', named('-merge'))
  const { beforeMs, afterMs, graceMs, hasGrace, isEager } = windows
  const kind = `a join window from ${-beforeMs} to ${afterMs} ms`
  const storeOptions = { kind, retentionMs: beforeMs + afterMs + graceMs }
  const storeName = (generated: string, suffix: string): string =>
    `${store === undefined ? generated : store + suffix}-store`
  const leftStore = joinStore(storeName(generatedLeft, suffixLeft), left.serdes, storeOptions)
  const rightStore = joinStore(storeName(generatedRight, suffixRight), right.serdes, storeOptions)
  const countsUnmatched = onUnmatched !== undefined
  const bufferedValue = countsUnmatched && { value: NO_VALUE }
  const unmatched =
    countsUnmatched || (emitsUnmatched.left && !isEager)
      ? unmatchedStore(
          storeName(generatedLeft.replace(/^.*-/, 'KSTREAM-OUTERSHARED-'), suffixShared),
          { ...left.serdes, ...bufferedValue },
          { ...right.serdes, ...bufferedValue },
          { left: afterMs + graceMs, right: beforeMs + graceMs },
        )
      : null
  graph.add(windowStoreNode(leftWindowed, left.node, leftStore, afterMs + graceMs, hasGrace))
  graph.add(windowStoreNode(rightWindowed, right.node, rightStore, beforeMs + graceMs, hasGrace))
  const joinLeft = named(suffixLeft) ?? generatedLeft
  const joinRight = named(suffixRight) ?? generatedRight
  const common = { joiner, onUnmatched, unmatched: unmatched?.name }
  const leftSide = { isLeft: true, emitsUnmatched: emitsUnmatched.left, otherStore: rightStore.name }
  const rightSide = { isLeft: false, emitsUnmatched: emitsUnmatched.right, otherStore: leftStore.name }
  const forLeft = findMatches({ ...common, ...leftSide, beforeMs, afterMs })
  const forRight = findMatches({ ...common, ...rightSide, beforeMs: afterMs, afterMs: beforeMs })
  return graph.add({
    name: merge,
    parents: [left.node, right.node],
    keepsNullKeys: emitsUnmatched.left,
    write: (topology) => {
      topology
        .addStep({ name: joinLeft, supplier: forLeft, parents: [leftWindowed] })
        .connectStores(joinLeft, [rightStore.name])
        .addStep({ name: joinRight, supplier: forRight, parents: [rightWindowed] })
        .connectStores(joinRight, [leftStore.name])
        .addStep({ name: merge, supplier: ({ forward }) => forward, parents: [joinLeft, joinRight] })
        .copartition(merge)
      if (unmatched === null) return
      const contents = { ...unmatched.contents, mayBeMissing: countsUnmatched }
      topology.addStateStore({ ...unmatched, contents }, joinLeft, joinRight)
      if (!countsUnmatched) topology.outputDelays.set(merge, Math.max(beforeMs, afterMs) + graceMs)
    },
  })
}

/** Forwards a record, then stores it for the other side to match. */
function windowStoreNode<K, V>(
  name: string,
  parent: GraphNode,
  store: ReturnType<typeof joinStore<K, V>>,
  closesAfterMs: number,
  hasGrace: boolean,
): GraphNode {
  const supplier: ProcessorSupplier = (context) => {
    const windowStore = context.store<JoinStore<K, V>>(store.name)
    const watermark = context.watermarkOf(store.name)
    const timeOf = latenessClock(watermark, hasGrace)
    return (record) => {
      // Java joins such a record with whatever has not expired yet, which would depend on timing here.
      if (watermark !== undefined && record.timestamp + closesAfterMs < timeOf(record)) {
        context.dropLate(record, 'its join window is closed', hasGrace, timeOf(record))
        return
      }
      context.forward(record)
      if (record.key !== null && record.key !== undefined) windowStore.add(record as StreamRecord<K, V>)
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

interface JoinSideOptions<K, L, R> extends Pick<JoinOptions, 'onUnmatched'> {
  readonly joiner: Joiner<L, R, K>
  readonly isLeft: boolean
  /** True if unmatched records are emitted. */
  readonly emitsUnmatched: boolean
  /** The store with the records of the other side. */
  readonly otherStore: string
  /** The store with the records that wait for a match. */
  readonly unmatched: string | undefined
  readonly beforeMs: number
  readonly afterMs: number
}

function findMatches<K, L, R>(search: JoinSideOptions<K, L, R>): ProcessorSupplier {
  const { joiner, isLeft, emitsUnmatched, onUnmatched, beforeMs, afterMs } = search
  return (context) => {
    const otherStore = context.store<JoinStore<K, unknown>>(search.otherStore)
    const unmatched = search.unmatched === undefined ? null : context.store<UnmatchedStore<K, L, R>>(search.unmatched)
    const join = (record: StreamRecord, left: unknown, right: unknown): void =>
      context.call(
        record,
        () => joiner(left as L | null, right as R | null, record.key as K),
        (value) => context.forward({ ...record, value }),
        { part: [left, right] },
      )
    context.onRedrivenPart((record, [left, right]: [unknown, unknown]) => join(record, left, right))
    const emitUnmatched = (record: StreamRecord, isLeft: boolean, value: unknown): void => {
      if (onUnmatched === undefined) return isLeft ? join(record, value, null) : join(record, null, value)
      context.countUnmatched()
      return onUnmatched(isLeft ? 'left' : 'right')
    }
    const watermark = search.unmatched === undefined ? undefined : context.watermarkOf(search.unmatched)
    // Both sides share the store, so one of them emits for both.
    if (isLeft) {
      watermark?.onAdvance(function* (time) {
        for (const closed of unmatched!.takeClosedAt(time)) {
          for (const entry of closed) {
            emitUnmatched({ ...entry, headers: NO_HEADERS, origin: PUNCTUATOR_ORIGIN }, entry.isLeft, entry.value)
          }
          yield true
        }
      })
    }
    const usesStreamTime = unmatched !== null && watermark === undefined
    return (record) => {
      const { key, value, timestamp } = record as StreamRecord<K, unknown>
      if (usesStreamTime) unmatched.newestTime = Math.max(unmatched.newestTime, timestamp)
      if (value === null || value === undefined) return context.drop(record, 'its value is null')
      if (key === null || key === undefined) {
        return emitsUnmatched ? emitUnmatched(record, isLeft, value) : context.drop(record, 'its key is null')
      }
      if (usesStreamTime && timestamp === unmatched.newestTime) {
        for (const entry of unmatched.takeClosed(isLeft, timestamp)) {
          emitUnmatched({ ...record, key: entry.key, timestamp: entry.timestamp }, entry.isLeft, entry.value)
        }
      }
      const found = otherStore.fetch(key, timestamp - beforeMs, timestamp + afterMs)
      for (const other of found) {
        unmatched?.remove(!isLeft, key, other.timestamp, timestamp)
        const joined = { ...record, timestamp: Math.max(timestamp, other.timestamp) }
        if (isLeft) join(joined, value, other.value)
        else join(joined, other.value, value)
      }
      if (found.length > 0 || !(emitsUnmatched || onUnmatched !== undefined)) return undefined
      // There is no outer join buffer, or the record's join window has already passed.
      if (unmatched === null || (usesStreamTime && timestamp + afterMs < unmatched.newestTime)) {
        return emitUnmatched(record, isLeft, value)
      }
      return unmatched.add({ isLeft, key, value, timestamp }, timestamp)
    }
  }
}
