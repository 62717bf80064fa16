import { type ProcessorSupplier, repeatable } from '../runtime/processor.ts'
import type { KeyValueSerdes } from '../serdes.ts'
import type { Partitioner } from '../topology/topology.ts'
import type { Graph, GraphNode } from './graph.ts'
import type { RepartitionOptions } from './options.ts'
import { type Awaitable, passThrough } from './stream-steps.ts'

const SUFFIX = '-repartition'

/**
 * Writes the records to an internal topic and reads them back. Afterwards all records with the same key are in one
 * partition. `base` is the beginning of the topic's name. Does not add the node to the graph yet.
 */
export function repartitionNode<K, V>(
  graph: Graph,
  parent: GraphNode,
  base: string,
  serdes: KeyValueSerdes<K, V>,
  { numberOfPartitions, partitioner, keepsLocalRecords = false }: RepartitionOptions<K, V> = {},
  keepsKeys = false,
): GraphNode {
  const topic = base.endsWith(SUFFIX) ? base : base + SUFFIX
  // Java generates these names even if it does not use them.
  const generated = [graph.name('KSTREAM-SINK-'), graph.name('KSTREAM-FILTER-'), graph.name('KSTREAM-SOURCE-')] as const
  const isGenerated = /^KSTREAM.*-[0-9]{10}$/.test(base)
  const [sink, filter, source] = isGenerated ? generated : [`${topic}-sink`, `${topic}-filter`, `${topic}-source`]
  const { key, value } = serdes as KeyValueSerdes<unknown, unknown>
  const merge = `${topic}-merge`
  const route =
    (keepsNullKeys: boolean): ProcessorSupplier =>
    (context) => {
      // The partition count of an internal topic never changes.
      let knownCount: number | undefined
      const partitionCount = (): Awaitable<number> => knownCount ?? context.partitionCount(topic)
      return (record) => {
        const hasKey = record.key !== null && record.key !== undefined
        if (!hasKey && !keepsNullKeys) return
        context.call(record, partitionCount, (count) => {
          knownCount = count
          const isLocal =
            !hasKey || partitioner!(record.key as K, record.value as V, count, topic) === record.origin.partition
          context.forward(record, isLocal ? merge : sink)
        })
      }
    }
  return {
    name: keepsLocalRecords ? merge : source,
    parents: [parent],
    write: (topology, parents, keepsNullKeys) => {
      const sendAll = keepsNullKeys ? passThrough : dropNullKeys
      topology
        .addInternalTopic(topic, numberOfPartitions)
        .addStep({ name: filter, supplier: keepsLocalRecords ? route(keepsNullKeys) : sendAll, parents })
        .addSink({
          name: sink,
          topic,
          key,
          value,
          parents: [filter],
          partitioner: partitioner as Partitioner | undefined,
        })
        .addSource({ name: source, topics: [topic], key, value })
      if (keepsKeys) topology.keyPreservingTopics.add(topic)
      if (!keepsLocalRecords) return
      topology.addStep({ name: merge, supplier: passThrough, parents: [filter, source] }).localRoutes.set(merge, source)
    },
  }
}

/** Drops null keys early, because the downstream steps would drop them anyway. */
const dropNullKeys: ProcessorSupplier = repeatable(({ forward }) => (record) => {
  if (record.key !== null && record.key !== undefined) forward(record)
})
