import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Kafka } from '@ottla/client'
import { Election, type Identity } from './election.ts'
import { answer } from './http/handler.ts'
import { Registry } from './registry.ts'
import { SchemaLog } from './schema-log.ts'
import { State } from './state.ts'

export interface SchemaRegistryOptions {
  /** The address of this registry for the other registries of the cluster. */
  readonly address: Identity
  /** Set it if the registries of the cluster have HTTPS. `ca` has signed their certificates. Default: the authorities that Node knows. */
  readonly tls?: { readonly ca?: string | Buffer | undefined }
  /** Default: `_schemas`, as in Confluent's registry. */
  readonly topic?: string
  /** The group of the registries that share the topic. Default: `schema-registry`, as in Confluent's registry. */
  readonly groupId?: string
}

/** The rights of the user who has sent a request. */
export interface Rights {
  readonly mayRead: boolean
  readonly mayChange: boolean
}

const EVERYTHING: Rights = { mayRead: true, mayChange: true }

/** A registry for one cluster. It keeps everything in a topic of that cluster. */
export class SchemaRegistry {
  readonly #kafka: Kafka
  readonly #registry: Registry
  readonly #election: Election
  readonly #ca: string | Buffer | undefined

  private constructor(kafka: Kafka, registry: Registry, election: Election, ca: string | Buffer | undefined) {
    this.#kafka = kafka
    this.#registry = registry
    this.#election = election
    this.#ca = ca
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

  /** Without `rights`, the request may do everything. */
  async handle(request: IncomingMessage, response: ServerResponse, rights: Rights = EVERYTHING): Promise<void> {
    const others = { primary: () => this.#election.primary(), ca: this.#ca }
    await answer(this.#registry, others, rights, request, response)
  }

  async close(): Promise<void> {
    await this.#election.close()
    await this.#kafka.close()
  }
}
