// The interface of everything that consumes captured tables: sinks and queries.
import type { Random } from '@ottla/base'
import type { Database } from '../databases.ts'
import type { Platform } from '../platform.ts'
import type { Table } from '../tables.ts'
import type { Migration } from '../workload.ts'

export interface BuildContext {
  readonly platform: Platform
  /** The oracle. */
  readonly source: Database
  readonly tables: readonly Table[]
  /** The topic of each table, in the same order. */
  readonly topics: readonly string[]
  /** A lowercase identifier that is unique to this call, for naming databases, namespaces and connectors. */
  readonly id: string
  readonly random: Random
  /** Disposed at the end of the round. */
  readonly resources: AsyncDisposableStack
}

export interface Pipeline {
  readonly name: string
  /** Does what the documentation asks of a user before a migration. Called for every table of the round. */
  beforeMigration?(table: Table, migration: Migration): Promise<void>
  /** Terminates the sink's connections, if it keeps any. */
  dropConnections?(): Promise<void>
  /** Compares the result with the source, usually with `compareRows`. Polled until it resolves to null. */
  difference(): Promise<string | null>
}

/** Started once, and shared by all rounds. */
export interface Target {
  /** Uses only documented commands. Called twice per round: at the start, and after retention has passed. */
  build(context: BuildContext): Promise<readonly Pipeline[]>
  stop(): Promise<void>
}
