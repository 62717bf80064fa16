import type { Kafka } from '@ottla/client'
import type { Mask, RegistryClient } from '@ottla/schema'
import type { PersistentQuery } from '../catalog/catalog.ts'
import { SqlError } from '../errors.ts'
import type { Start, Statement } from '../language/syntax.ts'
import { boundsOf, historyOf } from './history.ts'

/** What a statement runs with. The permissions are those of the user of `kafka` and `registry`. */
export interface Environment {
  readonly kafka: Kafka
  /** The account that runs persistent queries. Only it needs their groups. Default: `kafka`. */
  readonly runner?: Kafka
  /** Only formats and records with a schema ask it. */
  readonly registry: RegistryClient
  /** Where a query begins to read a stream, unless it says so itself. Default: `beginning`. */
  readonly start?: Start | undefined
  /** Shows and copies tagged fields, if the user has the permission. */
  readonly unmask?: boolean
  /** Called for each key or value that gets a mask. */
  readonly onMask?: ((topic: string, mask: Mask) => void) | undefined
  /** Gets each skipped record and each failed expression, as ksqlDB's processing log does. */
  readonly onProblem: (message: string) => void
}

/** The environment after `set` or `unset`. Throws SqlError for a setting that has no meaning here. */
export function withSetting(
  environment: Environment,
  { name, value }: Pick<Extract<Statement, { type: 'set' }>, 'name' | 'value'>,
): Environment {
  if (name === 'ottla.unmask') return { ...environment, unmask: flagOf(name, value) }
  if (!/^(?:ksql\.streams\.)?auto\.offset\.reset$/i.test(name))
    throw new SqlError(`the setting '${name}' is not supported. There is 'auto.offset.reset'`)
  if (value !== null && !/^(?:earliest|latest)$/i.test(value)) throw new SqlError(`'${name}' is 'earliest' or 'latest'`)
  return { ...environment, start: value?.toLowerCase() === 'latest' ? 'now' : 'beginning' }
}

function flagOf(name: string, value: string | null): boolean {
  if (value !== null && !/^(?:true|false)$/i.test(value)) throw new SqlError(`'${name}' is 'true' or 'false'`)
  return value?.toLowerCase() === 'true'
}

/** The console finds the lineage of a topic in this name. */
export function applicationIdOf(topic: string, checksum: string): string {
  return `sql-${topic}-${checksum}`
}

/** From now on, the same statement continues. A table is always read as a whole. */
export async function commitStart(
  { applicationId, sources, start }: PersistentQuery,
  { kafka, runner = kafka }: Environment,
): Promise<void> {
  const { groups } = runner.admin()
  if ((await groups.committed(applicationId)).length > 0) return
  const distinct = sources.filter(({ topic }, at) => sources.findIndex((one) => one.topic === topic) === at)
  const history = await Promise.all(
    distinct.map(async (source, at) =>
      historyOf(kafka, await boundsOf(kafka, source.topic), startOf(source, at, start)),
    ),
  )
  await groups.commit(
    applicationId,
    history.flat().map(({ from, to: _to, ...one }) => ({ ...one, offset: from })),
  )
}

/** Tables, and undeclared topics in which a join looks up, are read from their beginning. */
export function startOf({ kind, key }: PersistentQuery['sink'], at: number, start: Start): Start {
  return kind === 'table' || (at > 0 && key.format === 'AUTO') ? 'beginning' : start
}
