import type { ProcessorSupplier } from '../runtime/processor.ts'
import type { KeyValueSerdes } from '../serdes.ts'
import type { StoreBuilder } from '../state/store.ts'
import { subscriptionStore } from '../state/subscription-store.ts'
import type { Partitioner } from '../topology/topology.ts'
import * as steps from './foreign-key-steps.ts'
import type { Graph, GraphNode } from './graph.ts'
import type { StoreOptions } from './options.ts'
import { sourceTable, type TableArguments } from './source-table.ts'
import type { Awaitable } from './stream-steps.ts'
import { responseSerde, type SubscriptionResponse, subscriptionSerde } from './subscription.ts'
import type { TableView } from './table-view.ts'

interface Side<K, V> {
  readonly node: GraphNode
  readonly serdes: KeyValueSerdes<K, V>
  readonly view: TableView<K, V>
}

const PREFIX = 'KTABLE-FK-JOIN-'

/**
 * Joins the rows of one table with those of another by a foreign key. Rows subscribe to their foreign key through one
 * internal topic, and get the responses through another one. Names, order and bytes match Java's.
 */
export function joinForeignKey<K, V, F, O, R>(
  graph: Graph,
  left: Side<K, V>,
  right: Side<F, O>,
  foreignKeyOf: (key: K, value: V) => Awaitable<F | null | undefined>,
  joiner: (value: V, foreignValue: O | null, key: K) => Awaitable<R>,
  isLeft: boolean,
  { isUnchanged, ...options }: StoreOptions<R>,
): TableArguments<K, R> {
  const named = (suffix: string, prefix: string): string => graph.name(prefix, options.name && options.name + suffix)
  const subscriptions = subscriptionSerde(left.serdes.key)
  const responses = responseSerde(right.serdes.value)

  const requests = `${named('-subscription-registration', `${PREFIX}SUBSCRIPTION-REGISTRATION-`)}-topic`
  const hash = steps.hashWith(left.serdes.value, requests)
  const subscribe = steps.subscribe(foreignKeyOf, { key: right.serdes.key, topic: requests }, hash, isLeft)
  const registration = named('-subscription-registration-processor', `${PREFIX}SUBSCRIPTION-REGISTRATION-`)
  const subscribing = graph.add(processorNode(registration, subscribe, [left.node]))
  const requested = throughTopic(graph, {
    topic: requests,
    serdes: { key: right.serdes.key, value: subscriptions } as KeyValueSerdes<unknown, unknown>,
    sink: named('-subscription-registration-sink', 'KTABLE-SINK-'),
    source: named('-subscription-registration-source', 'KTABLE-SOURCE-'),
    parents: [subscribing],
  })

  const storeName = named('-subscription-store', `${PREFIX}SUBSCRIPTION-STATE-STORE-`)
  const store = subscriptionStore(storeName, { key: right.serdes.key, value: subscriptions }, left.serdes)
  const receive = named('-subscription-receive', `${PREFIX}SUBSCRIPTION-PROCESSOR-`)
  const receiving = graph.add(processorNode(receive, steps.storeSubscriptions(storeName), [requested], [store]))
  const subscriptionJoin = named('-subscription-join-foreign', `${PREFIX}SUBSCRIPTION-PROCESSOR-`)
  const responding = graph.add(
    joinStep(subscriptionJoin, steps.respondToSubscription(right.view), receiving, right.view),
  )
  const notifySubscribers = named('-foreign-join-subscription', `${PREFIX}SUBSCRIPTION-PROCESSOR-`)
  const changing = graph.add(
    processorNode(notifySubscribers, steps.notifySubscribers(storeName, isUnchanged), [right.node], [store]),
  )

  const responseSource = throughTopic(graph, {
    topic: `${named('-subscription-response', `${PREFIX}SUBSCRIPTION-RESPONSE-`)}-topic`,
    serdes: { key: left.serdes.key, value: responses } as KeyValueSerdes<unknown, unknown>,
    sink: named('-subscription-response-sink', 'KTABLE-SINK-'),
    source: named('-subscription-response-source', 'KTABLE-SOURCE-'),
    parents: [responding, changing],
    partitioner: (_key, value) => (value as SubscriptionResponse<O>).partition,
  })
  const resolve = named('-subscription-response-resolver', `${PREFIX}SUBSCRIPTION-RESPONSE-RESOLVER-PROCESSOR-`)
  const join = steps.joinResponse(left.view, hash, joiner, isLeft, { step: registration, foreignKeyOf })
  const parent = graph.add(joinStep(resolve, join, responseSource, left.view))

  const name = named('-result', `${PREFIX}OUTPUT-`)
  const result = graph.storeName(`${PREFIX}OUTPUT-`, options.store)
  const serdes = { key: left.serdes.key, value: options.value ?? graph.defaults.value } as KeyValueSerdes<K, R>
  return sourceTable(graph, { ...options, name, parent, store: result, isStored: options.store !== undefined, serdes })
}

function processorNode(
  name: string,
  supplier: ProcessorSupplier,
  parents: readonly GraphNode[],
  stores: readonly StoreBuilder[] = [],
): GraphNode {
  return {
    name,
    parents,
    write: (topology, parents) => {
      topology.addStep({ name, supplier, parents }).addStores(stores, name)
    },
  }
}

/** Reads a table. The topics of the table and of the records must have the same number of partitions. */
function joinStep(
  name: string,
  supplier: ProcessorSupplier,
  parent: GraphNode,
  view: TableView<never, unknown>,
): GraphNode {
  return {
    name,
    parents: [parent],
    write: (topology, parents) => {
      topology.addStep({ name, supplier, parents }).connectStores(name, view.stores).copartition(name)
    },
  }
}

interface RepartitionSpec {
  readonly topic: string
  readonly serdes: KeyValueSerdes<unknown, unknown>
  readonly sink: string
  readonly source: string
  readonly parents: readonly GraphNode[]
  readonly partitioner?: Partitioner
}

/** Writes records to an internal topic and reads them back. */
function throughTopic(graph: Graph, { topic, serdes, sink, source, parents, partitioner }: RepartitionSpec): GraphNode {
  const options = { topic, ...serdes, partitioner }
  const written = graph.add({
    name: sink,
    parents,
    write: (topology, parents) => {
      topology.addInternalTopic(topic).addSink({ name: sink, parents, ...options })
    },
  })
  return graph.add({
    name: source,
    parents: [written],
    write: (topology) => {
      topology.addSource({ name: source, topics: [topic], ...serdes })
    },
  })
}
