import { CpuQuotas } from '@ottla/base'
import { DATA_KEY_TOPIC, PERSON_KEY_TOPIC, REGISTRY_GROUP, SCHEMAS_TOPIC } from '@ottla/base/system-topics'
import type { Kafka } from '@ottla/client'
import type { ServiceContext } from '@ottla/service-kit'
import { Election, type Identity } from './election.ts'
import { type RegistryApp, registryApp } from './http/app.ts'
import type { Peers } from './http/forward.ts'
import { dataKeyRoutes, personKeyRoutes } from './http/key-routes.ts'
import { DataKeys } from './keys/data-keys.ts'
import { PersonKeys } from './keys/person-keys.ts'
import { Registry } from './registry.ts'
import { SchemaLog } from './schema-log.ts'
import { State } from './state.ts'

export interface SchemaRegistryOptions {
  /** The address of this registry for the other registries of the cluster. */
  readonly address: Identity
  /**
   * Set it if the registries of the cluster have HTTPS. `ca` has signed their certificates. Default: the authorities
   * that Node knows.
   */
  readonly tls?: { readonly ca?: string | Buffer | undefined }
  /** Set this with authentication. Only clients that may write the topic then count as peers, not all group members. */
  readonly checksPeers?: boolean
  /** Default: `_schemas`, as in Confluent's registry. Brokers enforce only the schemas in that topic. */
  readonly topic?: string
  /** The group of the registries that share the topic. Default: `schema-registry`, as in Confluent's registry. */
  readonly groupId?: string
}

/** A registry for one cluster. It keeps everything in a topic of that cluster. */
export class SchemaRegistry {
  /** The REST API. */
  readonly app: RegistryApp
  readonly #kafka: Kafka
  readonly #election: Election

  private constructor(context: ServiceContext, registry: Registry, peers: Peers, topic: string) {
    const { kafka, clock } = context
    // Registries with different topics have different primaries, so they must not share their keys.
    const suffix = topic === SCHEMAS_TOPIC ? '' : `_${topic}`
    const dataKeys = new DataKeys(context, `${DATA_KEY_TOPIC}${suffix}`)
    const keyRoutes = [
      ...dataKeyRoutes(dataKeys),
      ...personKeyRoutes(new PersonKeys(kafka, `${PERSON_KEY_TOPIC}${suffix}`, dataKeys)),
    ]
    const clusterId = async (): Promise<string | null> => (await kafka.admin().cluster.describe()).clusterId
    this.app = registryApp(registry, peers, clusterId, keyRoutes, new CpuQuotas(clock))
    this.#kafka = kafka
    this.#election = peers.election
  }

  /** Resolves when all schemas are read. `close` also closes the client. */
  static async open(
    context: ServiceContext,
    { address, tls, checksPeers = false, topic = SCHEMAS_TOPIC, groupId = REGISTRY_GROUP }: SchemaRegistryOptions,
  ): Promise<SchemaRegistry> {
    const state = new State()
    const log = await SchemaLog.open(context.kafka, topic, state)
    const { members = null, tickets = null } = checksPeers ? log.authenticators : {}
    const election = new Election(
      context,
      groupId,
      { ...address, scheme: tls === undefined ? 'http' : 'https' },
      members,
    )
    election.start()
    return new SchemaRegistry(context, new Registry(state, log, topic), { election, tickets, tls }, topic)
  }

  async close(): Promise<void> {
    await this.#election.close()
    await this.#kafka.close()
  }
}
