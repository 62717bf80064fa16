import { type Row, SqlClient } from '@ottla/sql/client'
import { onTestFinished } from 'vitest'
import { type Child, stopChild, until } from '../harness/process.ts'
import { ottlaChild } from '../harness/targets/ottla.ts'

export interface SqlServerProcess {
  readonly child: Child
  readonly client: SqlClient
}

/** Runs `ottla sql server` until the end of the test. */
export async function startSqlServer(args: readonly string[], authorization?: string): Promise<SqlServerProcess> {
  const child = ottlaChild(['sql', 'server', ...args])
  onTestFinished(async () => {
    await stopChild(child)
  })
  const url = await until(
    'the server',
    60_000,
    () => /http:\S+(?=\n)/.exec(child.output())?.[0],
    () => child.output(),
  )
  return { child, client: new SqlClient({ url, authorization }) }
}

export async function rowsOf(client: SqlClient, sql: string): Promise<Row[]> {
  const rows: Row[] = []
  for await (const event of client.query(sql)) {
    if (event.type === 'rows') rows.push(...event.rows)
  }
  return rows
}
