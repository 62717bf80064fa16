import { expect, it } from 'vitest'
import type { SourceRecord } from '../../../connector.ts'
import type { Fields } from '../../../data/values.ts'
import { contextOf, goodsOf } from '../capture.test-support.ts'
import { postgresConfig } from './config.ts'
import { PostgresLog } from './log.ts'
import type { LogMessage } from './pgoutput.ts'
import { parsePosition } from './position.ts'
import { SOURCE_SCHEMA } from './source-info.ts'
import type { PostgresTables } from './tables.ts'

const tables = {
  logged: async () => ({
    schema: 'public',
    table: 'goods',
    captured: goodsOf(SOURCE_SCHEMA),
  }),
  trackTransaction: () => {},
} as unknown as PostgresTables

const { config } = contextOf(postgresConfig)
const insert = (lsn: bigint, id: string): { lsn: bigint; message: LogMessage } => ({
  lsn,
  message: { kind: 'insert', relation: 1, before: null, after: [id] },
})

/** Two transactions. The first has two rows with the same place in the log, as COPY writes them. */
const LOG: readonly { readonly lsn: bigint; readonly message: LogMessage }[] = [
  { lsn: 10n, message: { kind: 'begin', transaction: 7, commitUs: 1n } },
  { lsn: 10n, message: { kind: 'relation', id: 1, schema: 'public', table: 'goods', identity: 'd', columns: [] } },
  insert(10n, 'a'),
  insert(10n, 'b'),
  insert(12n, 'c'),
  { lsn: 20n, message: { kind: 'commit', end: 21n } },
  { lsn: 15n, message: { kind: 'begin', transaction: 6, commitUs: 1n } },
  insert(9n, 'd'),
  { lsn: 30n, message: { kind: 'commit', end: 31n } },
]

async function read(offset: Fields): Promise<SourceRecord[]> {
  const log = new PostgresLog(config, tables, parsePosition(offset)!)
  const found: SourceRecord[] = []
  for (const entry of LOG) found.push(...((await log.records(entry)) as SourceRecord[]))
  return found
}

it('resumes from any stored offset without loss or duplicates', async () => {
  const begin = { lsn: 5, snapshot: 'INITIAL', snapshot_completed: true }
  const all = await read(begin)
  const ids = (records: readonly SourceRecord[]): unknown[] => records.map(({ key }) => (key as Fields)['id'])
  expect(ids(all)).toEqual(['a', 'b', 'c', 'd'])
  for (const [at, { offset }] of all.slice(0, 3).entries()) {
    expect(ids(await read(offset))).toEqual(ids(all.slice(at + 1)))
  }
  // The database does not send the first transaction again.
  expect(all[3]!.offset).toMatchObject({ lsn_commit: 21, lsn_proc: 9, txId: 6 })
})

it('starts over if the snapshot was not completed', () => {
  expect(parsePosition({ lsn: 5, snapshot: 'INITIAL', snapshot_completed: false })).toBeNull()
})
