import type { Kafka } from '@ottla/client'
import { Election, type Identity } from './election.ts'
import { type RegistryApp, registryApp } from './http/app.ts'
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
  /** Default: `_schemas`, as in Confluent's registry. */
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

  private constructor(kafka: Kafka, registry: Registry, election: Election, ca: string | Buffer | undefined) {
    this.app = registryApp(registry, { primary: () => election.primary(), ca })
    this.#kafka = kafka
    this.#election = election
  }

  /** Resolves when all schemas are read. `close` also closes the client. */
  static async open(
    kafka: Kafka,
    { address, tls, topic = '_schemas', groupId = 'schema-registry' }: SchemaRegistryOptions,
  ): Promise<SchemaRegistry> {
    const state = new State()
    const registry = new Registry(state, await SchemaLog.open(kafka, topic, state))
    const election = new Election(kafka, groupId, { ...address, scheme: tls === undefined ? 'http' : 'https' })
    election.start()
    return new SchemaRegistry(kafka, registry, election, tls?.ca)
  }

  async close(): Promise<void> {
    await this.#election.close()
    await this.#kafka.close()
  }
}
