/** The command topic that all servers share. Each command has a unique key, so compaction retains them all. */

import { type Clock, type Random, randomUuid, type Timer } from '@ottla/base'
import { SQL_COMMANDS_TOPIC } from '@ottla/base/system-topics'
import type { Kafka } from '@ottla/client'
import { fetchTopicRights, TopicLog } from '@ottla/platform'
import { type Caller, PeerAuthenticator } from '@ottla/service-kit'
import { Catalog, type Command, migrateCommand } from '@ottla/sql'
import type { CommandStatus } from '@ottla/sql/client'
import type { Grant } from '../queries/grants.ts'

/** How often to check for the topic while it does not exist. */
const POLL_INTERVAL_MS = 2000
const PROOF_PREFIX = 'proof '

export interface Entry {
  readonly command: Command
  /** As in ksqlDB: ``stream/`ORDERS`/create``. */
  readonly commandId: string
  /** See `resolveAuthor`. Empty without a login. */
  readonly author: string
  /** The principal whose CPU quota the query uses. */
  readonly principal?: string
  /** The ACLs on which the query depends. Missing if the cluster had no authorizer. */
  readonly grants?: readonly Grant[] | undefined
  /** False if the registry limits the author to particular subjects, null if it was down. */
  readonly readsAllSubjects?: boolean | null
  /** The permissions behind `readsAllSubjects`. Missing if the registry has its own rules. */
  readonly schemaGrants?: readonly Grant[] | undefined
  /** The other topics with the declaration's name, which the author was allowed to read and write. */
  readonly shadows?: readonly string[]
  /** The catalog version against which the command was authorized. At any other version, it is ignored. */
  readonly version: number | null
}

export interface Peer {
  readonly url: string
}

export class CommandLog {
  catalog: Catalog = Catalog.EMPTY
  /** The entry that created each source, by name. Its author owns the source. */
  readonly sourceEntries: Map<string, Entry> = new Map()
  /** The same for each query, by id. */
  readonly queryEntries: Map<string, Entry> = new Map()
  /** By command id. Only users who may see all of `topics` may see the status. */
  readonly statuses: Map<string, { readonly status: CommandStatus; readonly topics: readonly string[] }> = new Map()
  /** The application ids of ended queries whose state is not deleted yet. */
  readonly leftovers: Set<string> = new Set()
  /** The servers that have run queries, by `host:port`. */
  readonly peers: Map<string, Peer> = new Map()
  readonly authenticator: PeerAuthenticator = new PeerAuthenticator({
    write: async (hashes) => await (await this.#openLog()).append(hashes.map((hash) => [PROOF_PREFIX + hash, null])),
    catchUp: () => this.catchUp(),
  })
  /** Called after catalog changes, except during the initial replay. */
  onChange: () => void = () => {}
  readonly #kafka: Kafka
  readonly #clock: Clock
  readonly #random: Random
  /** This server's in-flight commands, with their offsets once they are applied. */
  readonly #inFlight = new Map<string, number | null>()
  #log: Promise<TopicLog> | null = null
  #isOpen = false
  #isClosed = false
  #timer: Timer | null = null

  constructor({ kafka, clock, random }: Caller) {
    this.#kafka = kafka
    this.#clock = clock
    this.#random = random
  }

  async start(): Promise<void> {
    await this.catchUp()
    this.#schedulePoll()
  }

  /** Resolves when the catalog has all commands of all servers. Only the first command creates the topic. */
  async catchUp(): Promise<void> {
    if (this.#log === null && (await fetchTopicRights(this.#kafka, SQL_COMMANDS_TOPIC)).isMissing) return
    await (await this.#openLog()).catchUp()
  }

  /** Resolves to the command's offset, or to null if a conflicting command was applied first. */
  async append(entry: Entry): Promise<number | null> {
    const key = `command ${randomUuid(this.#random)}`
    this.#inFlight.set(key, null)
    try {
      await this.#write(key, entry)
      return this.#inFlight.get(key) ?? null
    } finally {
      this.#inFlight.delete(key)
    }
  }

  async noteCleaned(applicationId: string): Promise<void> {
    await this.#write(`cleaned ${applicationId}`, {})
  }

  async notePeer(address: string, peer: Peer): Promise<void> {
    await this.#write(`server ${address}`, peer)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    await (await this.#log?.catch(() => null))?.close()
  }

  async #write(key: string, value: object): Promise<void> {
    await (await this.#openLog()).append([[key, JSON.stringify(value)]])
  }

  #openLog(): Promise<TopicLog> {
    if (this.#isClosed) return Promise.reject(new Error('cannot open the command topic: this server is shutting down'))
    const apply = (key: string, value: string | null, { offset }: { offset: number }): void => {
      if (key.startsWith(PROOF_PREFIX)) this.authenticator.add(key.slice(PROOF_PREFIX.length))
      else if (value !== null) this.#apply(key, JSON.parse(value), offset)
    }
    const replace = (replay: () => void): void => this.#reload(replay)
    this.#log ??= TopicLog.open(this.#kafka, { topic: SQL_COMMANDS_TOPIC, apply, replace }).then(
      (log) => {
        this.#isOpen = true
        this.onChange()
        return log
      },
      (error: unknown) => {
        this.#log = null
        this.catalog = Catalog.EMPTY
        throw error
      },
    )
    return this.#log
  }

  /** `peers` is kept, because running servers do not announce themselves again. */
  #reload(replay: () => void): void {
    const wasOpen = this.#isOpen
    this.#isOpen = false
    this.catalog = Catalog.EMPTY
    for (const state of [this.sourceEntries, this.queryEntries, this.statuses, this.leftovers]) state.clear()
    replay()
    this.#isOpen = wasOpen
    if (wasOpen) this.onChange()
  }

  #schedulePoll(): void {
    if (this.#isOpen || this.#isClosed) return
    // The next request reports a persistent error.
    const poll = (): Promise<void> => this.catchUp().catch(() => {})
    this.#timer = this.#clock.schedule(POLL_INTERVAL_MS, () => void poll().then(() => this.#schedulePoll()))
  }

  #apply(key: string, value: unknown, offset: number): void {
    const [kind, name = ''] = key.split(' ')
    if (kind === 'cleaned') this.leftovers.delete(name)
    else if (kind === 'server') this.peers.set(name, value as Peer)
    else if (kind !== 'command') throw new Error(`unknown key ${key.slice(0, 100)} in the command topic`)
    else if (this.#applyCommand(value as Entry) && this.#inFlight.has(key)) this.#inFlight.set(key, offset)
  }

  #applyCommand(stored: Entry): boolean {
    const entry = { ...stored, command: migrateCommand(stored.command) }
    const { command, commandId, version } = entry
    const before = this.catalog
    if ((version ?? before.version) !== before.version || before.validate(command) !== null) return false
    this.statuses.set(commandId, { status: statusOf(command, before), topics: affectedTopics(command, before) })
    this.catalog = before.with(command)
    if (command.type === 'create') this.sourceEntries.set(command.source.name, entry)
    if (command.type === 'drop') this.sourceEntries.delete(command.name)
    if ('query' in command && command.query !== null) this.queryEntries.set(command.query.id, entry)
    for (const { id, applicationId } of before.queries.values()) {
      if (this.catalog.queries.has(id)) continue
      this.leftovers.add(applicationId)
      this.queryEntries.delete(id)
    }
    for (const { applicationId } of this.catalog.queries.values()) this.leftovers.delete(applicationId)
    if (this.#isOpen) this.onChange()
    return true
  }
}

function affectedTopics(command: Command, before: Catalog): string[] {
  if ('ids' in command) return command.ids.map((id) => before.queries.get(id)!.sink.topic)
  if (command.type === 'drop') return [before.sources.get(command.name)!.topic]
  return [command.type === 'create' ? command.source.topic : command.query.sink.topic]
}

export function statusOf(command: Command, before: Catalog): CommandStatus {
  const done = (message: string, queryId: string | null = null): CommandStatus => ({
    status: 'SUCCESS',
    message,
    queryId,
  })
  if ('ids' in command) return done(`Query ${command.type}d.`)
  if (command.type === 'drop') return done(`Source \`${command.name}\` was dropped.`)
  if (command.query !== null) {
    const { id } = command.query
    return done(`${before.queries.has(id) ? 'Replaced' : 'Created'} query with ID ${id}`, id)
  }
  return done(command.type === 'create' && command.source.kind === 'table' ? 'Table created' : 'Stream created')
}
