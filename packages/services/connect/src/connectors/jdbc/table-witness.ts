/**
 * Tells from a few rows whether a table has gone back in time. The witness has the keys that copies changed last, some
 * older ones, and a digest of their rows. Any earlier state of the table differs in the row that was changed last,
 * unless that change undid another one. Each write renews the digest, so a change by a trigger, another task or another
 * copy is never mistaken for a restore.
 */
import * as v from 'valibot'
import { digestOf } from '../../fingerprint.ts'
import type { Database, DeclaredColumn } from './database.ts'
import { columnsOfKey, hashReader, keyOf, type RowHashes, type RowKey, rowSetReader } from './row-hashes.ts'
import type { SinkRow } from './sink-row.ts'
import { inSavepoint } from './transactions.ts'

/** How many of a write's last keys are compared with their previous rows, and how many recent keys are kept. */
const RECENT_KEYS = 8
const OLDER_KEYS = 16
/** A key can be personal data, so it must not outlast its row for long. */
const DELETED_KEY_RETENTION_MS = 86_400_000

const witnessSchema = v.object({
  recent: v.array(v.string()),
  /** One in 2^(n + 1) keys that leave `recent` takes position n, so the ages grow exponentially. */
  older: v.array(v.nullable(v.string())),
  retiredCount: v.number(),
  /** Since when each of the keys without a row has lacked it. */
  deletedAtMs: v.record(v.string(), v.number()),
  /** A digit for each key, 1 if its row exists. */
  presence: v.string(),
  /** Only those of the last written row, because a user may add or drop others. */
  columns: v.array(v.object({ name: v.string(), type: v.string(), digest: v.string() })),
  /** By copy: the columns that it has ever filled. Nothing else tells them from a user's. */
  ownColumns: v.optional(v.array(v.tuple([v.string(), v.array(v.string())]))),
})
const storedSchema = v.pipe(v.string(), v.parseJson(), witnessSchema)

type Witness = v.InferOutput<typeof witnessSchema>
type WitnessKeys = Pick<Witness, 'recent' | 'older' | 'retiredCount' | 'deletedAtMs'>

const EMPTY: Witness = { recent: [], older: [], retiredCount: 0, deletedAtMs: {}, presence: '', columns: [] }

export interface WitnessedWrite {
  readonly rows: readonly SinkRow[]
  /** Gets the columns that the copy has filled, even if the source has dropped them since. */
  readonly run: (ownColumns: readonly string[]) => Promise<void>
  /**
   * The columns as they were just before the transaction. With them, the witness takes shortcuts, and may reject the
   * write with an Inconclusive.
   */
  readonly knownColumns: readonly DeclaredColumn[] | null
}

/** The write's last rows change nothing, or the table has changed. Roll it back, and repeat it without shortcuts. */
export class Inconclusive extends Error {}

export class TableWitness {
  readonly #database: Database
  readonly #table: string
  readonly #copyName: string
  /** True while writes end in rows that change nothing, as in a replay. */
  #comparesAll = false

  constructor(database: Database, table: string, copyName: string) {
    this.#copyName = copyName
    this.#database = database
    this.#table = table
  }

  /**
   * Verifies the stored witness, runs `write`, and resolves to the next witness. Requires a transaction that excludes
   * other copies, and changes of the columns.
   */
  async renew(stored: string | null, write: WitnessedWrite | null): Promise<{ isIntact: boolean; text: string }> {
    const [database, table] = [this.#database, this.#table]
    const isTentative = write?.knownColumns != null
    const declared = write?.knownColumns ?? (await database.columns(table))
    const types = new Map(declared.map(({ name, fullType }) => [name, fullType]))
    const parsed = stored === null ? EMPTY : v.parse(v.fallback(storedSchema, { ...EMPTY, presence: '?' }), stored)
    const hasSameTypes = parsed.columns.every(({ name, type }) => types.get(name) === type)
    if (isTentative && !hasSameTypes) throw new Inconclusive()
    const old =
      hasSameTypes || (await this.#hasValidKeys(parsed, types)) ? parsed : { ...parsed, recent: [], older: [] }
    const rows = write?.rows.filter(({ keys }) => keys.length > 0) ?? []
    const isSampled = isTentative && !this.#comparesAll && rows.length > RECENT_KEYS
    const { sample, others } = this.#splitKeys(rows, isSampled)
    const oldColumns = old.columns.map(({ name }) => name)
    const written = rows.findLast(({ nonKeyCells }) => nonKeyCells !== null)?.nonKeyCells!.map(({ column }) => column)
    const keys = [...new Set([...keysOf(old), ...sample])]
    const kept = [...new Set([...keys.flatMap(columnsOfKey), ...(written ?? oldColumns)])]
    const columns = [...new Set([...kept, ...oldColumns])].filter((name) => types.has(name))
    const describe = (of: WitnessKeys, hashes: RowHashes, names: readonly string[]): Witness => {
      const found = keysOf(of).map((key) => hashes.get(key))
      const digest = (index: number): string => digestOf([JSON.stringify(found.map((row) => row?.[index]))])
      return {
        ...of,
        presence: found.map((row) => (row === undefined ? 0 : 1)).join(''),
        columns: columns.flatMap((name, index) =>
          names.includes(name) ? { name, type: types.get(name)!, digest: digest(index) } : [],
        ),
      }
    }

    const owners = this.#ownersOf(parsed, rows, declared, isTentative)
    const { before, after, changed } = await this.#compare(keys, others, columns, write, owners.get(this.#copyName)!)
    if (rows.length > RECENT_KEYS) this.#comparesAll = !sample.slice(-RECENT_KEYS).some((key) => changed.includes(key))
    const isIntact = isConfirmed(old, describe(old, before, oldColumns))
    if ((isSampled && changed.length === 0) || (isTentative && !isIntact)) throw new Inconclusive()
    const next = describe(withoutExpiredKeys(withKeys(old, changed.slice(-RECENT_KEYS)), after), after, kept)
    return { isIntact, text: JSON.stringify({ ...next, ownColumns: [...owners] }) }
  }

  /** Forgets the columns that the table has lost, because a user may add others with their names. */
  #ownersOf(
    { ownColumns = [] }: Witness,
    rows: readonly SinkRow[],
    declared: readonly DeclaredColumn[],
    isTentative: boolean,
  ): Map<string, string[]> {
    const writable = new Set(declared.flatMap(({ name, isGenerated }) => (isGenerated ? [] : name)))
    // Another task may have added the column a moment ago.
    if (isTentative && ownColumns.some(([, names]) => !writable.isSupersetOf(new Set(names)))) throw new Inconclusive()
    const owners = new Map(ownColumns.map(([copy, names]) => [copy, names.filter((name) => writable.has(name))]))
    const own = new Set(owners.get(this.#copyName))
    for (const { nonKeyCells } of rows) {
      for (const { column } of nonKeyCells ?? []) own.add(column)
    }
    return owners.set(this.#copyName, [...own])
  }

  /** In the order of their last rows. The sample has the last keys, and deleted ones, which `others` cannot reveal. */
  #splitKeys(rows: readonly SinkRow[], isSampled: boolean): { sample: RowKey[]; others: RowKey[] } {
    const [sample, others] = [new Set<RowKey>(), new Set<RowKey>()]
    for (let at = rows.length - 1; at >= 0 && !(isSampled && sample.size === RECENT_KEYS); at--) {
      const key = keyOf(this.#database, rows[at]!)
      if (sample.size < RECENT_KEYS || rows[at]!.nonKeyCells === null) sample.add(key)
      else if (!sample.has(key)) others.add(key)
    }
    return { sample: [...sample].reverse(), others: [...others].reverse() }
  }

  /** Reads `keys` before and after the write. `others` are identified only if one of their rows has changed. */
  async #compare(
    keys: RowKey[],
    others: RowKey[],
    columns: readonly string[],
    write: WitnessedWrite | null,
    ownColumns: readonly string[],
  ) {
    const [database, table] = [this.#database, this.#table]
    const readers = [
      hashReader(database, table, keys, columns),
      rowSetReader(database, table, others, columns),
    ] as const
    const read = () => Promise.all([readers[0](), readers[1]()])
    const [[before, oldRows], [after, newRows]] = await readAround(
      database,
      read,
      write && (() => write.run(ownColumns)),
    )
    const changed = keys.filter((key) => before.get(key)?.join() !== after.get(key)?.join())
    if (changed.length >= RECENT_KEYS || newRows.isSubsetOf(oldRows)) return { before, after, changed }
    const found = await hashReader(database, table, others, columns)()
    const more = others.filter((key) => found.has(key) && !oldRows.has(found.get(key)!.join()))
    return { before, after: new Map([...after, ...found]), changed: [...new Set([...more, ...changed])] }
  }

  /** An older or recreated table may lack a key column, or have a type that refuses a key. */
  async #hasValidKeys(witness: Witness, types: ReadonlyMap<string, string>): Promise<boolean> {
    const keys = keysOf(witness)
    if (!keys.flatMap(columnsOfKey).every((name) => types.has(name))) return false
    return (await inSavepoint(this.#database, hashReader(this.#database, this.#table, keys, []))) === null
  }
}

/** PostgreSQL gets all statements in one round trip, and skips those behind an error. Only it can defer triggers. */
async function readAround<T>(
  database: Database,
  read: () => Promise<T>,
  write: (() => Promise<void>) | null,
): Promise<[T, T]> {
  if (write === null) return await read().then((found) => [found, found])
  if (database.ignoresCase) return [await read(), await write().then(read)]
  const steps = [read(), write(), database.query('SET CONSTRAINTS ALL IMMEDIATE'), read()] as const
  const failed = (await Promise.allSettled(steps)).find((result) => result.status === 'rejected')
  if (failed !== undefined) throw failed.reason as Error
  return [await steps[0], await steps[3]]
}

const keysOf = ({ recent, older }: WitnessKeys): RowKey[] => [...recent, ...older].filter((key) => key !== null)

/** A new type can change the hash of a value, so that column proves nothing. A missing column has lost its values. */
function isConfirmed(stored: Witness, found: Witness): boolean {
  const columns = new Map(found.columns.map((column) => [column.name, column]))
  return (
    stored.presence === found.presence &&
    stored.columns.every(({ name, type, digest }) => {
      const column = columns.get(name)
      return column !== undefined && (column.type !== type || column.digest === digest)
    })
  )
}

/** Older keys reveal a load that overlapped with writes, and one that followed rows which came and went. */
function withKeys(witness: WitnessKeys, changed: readonly RowKey[]): WitnessKeys {
  const all = [...witness.recent.filter((key) => !changed.includes(key)), ...changed]
  const older = witness.older.map((key) => (key !== null && changed.includes(key) ? null : key))
  let { retiredCount } = witness
  for (const key of all.slice(0, -RECENT_KEYS)) {
    retiredCount = (retiredCount % 2 ** (OLDER_KEYS - 1)) + 1
    older[Math.log2(retiredCount & -retiredCount)] = key
  }
  return { ...witness, recent: all.slice(-RECENT_KEYS), older: Array.from(older, (key) => key ?? null), retiredCount }
}

function withoutExpiredKeys(witness: WitnessKeys, rows: RowHashes): WitnessKeys {
  const nowMs = Date.now()
  const deleted = keysOf(witness)
    .filter((key) => !rows.has(key))
    .map((key) => [key, witness.deletedAtMs[key] ?? nowMs] as const)
  const deletedAtMs = Object.fromEntries(deleted.filter(([, atMs]) => nowMs - atMs < DELETED_KEY_RETENTION_MS))
  const isKept = (key: RowKey | null): boolean => key !== null && (rows.has(key) || key in deletedAtMs)
  const older = witness.older.map((key) => (isKept(key) ? key : null))
  return { ...witness, recent: witness.recent.filter(isKept), older, deletedAtMs }
}
