import type { RegistryConnection } from '@ottla/base'
import { changelogTopic } from '../runtime/topic-names.ts'
import { Codecs } from '../state/store-codec.ts'
import { MemoryTable } from '../state/table.ts'
import type { Topology } from '../topology/topology.ts'
import { storesOf } from './internal-topics.ts'

/**
 * Registers the schemas of the stores. Each task would do that too, but then the whole group would wait for a registry
 * that is down, and a rejected schema would cause a rebalance.
 */
export async function prepareStores(
  applicationId: string,
  topology: Topology,
  registry: RegistryConnection | undefined,
): Promise<void> {
  const codecs = new Codecs(registry)
  const globals = [...topology.globalStores.values()]
  for (const store of topology.subTopologies().flatMap((part) => storesOf(topology, part))) {
    if (globals.includes(store.name)) continue
    store.create(codecs.of(changelogTopic(applicationId, store.name)), () => {}, new MemoryTable())
  }
  await codecs.prepare()
}
