import type { RegistryConnection } from '@ottla/base'
import { StreamsError } from '../errors.ts'
import { changelogTopic } from '../runtime/topic-names.ts'
import { Codecs } from '../state/store-codec.ts'
import { MemoryTable } from '../state/table.ts'
import { storesOf } from '../topology/sub-topologies.ts'
import type { Topology } from '../topology/topology.ts'

/** The HTTP status with which a registry rejects it. */
const INCOMPATIBLE_SCHEMA = 409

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
    store.create(codecs.of(changelogTopic(applicationId, topology, store.name)), () => {}, new MemoryTable())
  }
  await codecs.prepare()?.catch((cause: unknown) => {
    if ((cause as { readonly status?: number }).status !== INCOMPATIBLE_SCHEMA) throw cause
    throw new StreamsError(
      'INCOMPATIBLE_CHANGE',
      `the new schema of a store cannot read its state: ${(cause as Error).message}. To recompute the state, stop all instances, run \`ottla streams rebuild ${applicationId}\`, and start this version`,
      { cause },
    )
  })
}
