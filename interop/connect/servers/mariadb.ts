// A server of MariaDB or MySQL on a free port with a temporary directory.

import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { freePort } from '../../../tools/free-port.mjs'
import { condaFolder } from '../../harness/cache.ts'
import { outsideStart, runCommand, startChild, stopChild, until } from '../../harness/process.ts'
import { PASSWORD, USER } from './postgres.ts'

export interface MariaDb {
  readonly port: number
  /** Runs SQL with MariaDB's own program, and returns the rows as lines. */
  readonly sql: (text: string) => Promise<string>
  /** The settings of a connector that follows the log. */
  readonly changes: Readonly<Record<string, string>>
  /** Copies the data directory during a restart. Resolves to a function that restores the copy. */
  readonly backUp: () => Promise<() => Promise<void>>
  readonly stop: () => Promise<void>
}

interface Kind {
  readonly install: readonly [string, ...string[]]
  readonly server: readonly [string, ...string[]]
  readonly connector: string
}

const KINDS: Readonly<Record<'mariadb' | 'mysql', Kind>> = {
  mariadb: {
    install: ['mariadb-install-db', '--no-defaults', '--auth-root-authentication-method=normal', '--skip-test-db'],
    server: ['mariadbd', '--no-defaults', '--binlog-format=ROW'],
    connector: 'io.debezium.connector.mariadb.MariaDbConnector',
  },
  mysql: {
    install: [join(condaFolder('mysql-server'), 'bin', 'mysqld'), '--no-defaults', '--initialize-insecure'],
    server: [
      join(condaFolder('mysql-server'), 'bin', 'mysqld'),
      '--no-defaults',
      '--mysqlx=OFF',
      '--gtid-mode=ON',
      '--enforce-gtid-consistency=ON',
    ],
    connector: 'io.debezium.connector.mysql.MySqlConnector',
  },
}

export async function startMariaDb(kind: 'mariadb' | 'mysql' = 'mariadb'): Promise<MariaDb> {
  const {
    install: [installer, ...installing],
    server: [server, ...serving],
    connector,
  } = KINDS[kind]
  const dir = mkdtempSync(join(tmpdir(), 'interop-mariadb-'))
  const user = `--user=${userInfo().username}`
  const [data, socket] = [`--datadir=${join(dir, 'data')}`, `--socket=${join(dir, 'socket')}`]
  const port = await freePort()
  await succeed(installer, ...installing, data, user)
  const network = [`--port=${port}`, '--bind-address=127.0.0.1', socket]
  const log = ['--log-bin=log', '--server-id=1', '--innodb-flush-log-at-trx-commit=0']
  const start = () => startChild(server, [...serving, data, user, ...network, ...log])
  let child = start()
  const sql = (text: string, database = 'shop'): Promise<string> =>
    succeed(
      'mariadb',
      '--no-defaults',
      socket,
      '--user=root',
      '--batch',
      '--skip-column-names',
      '--execute',
      text,
      database,
    )
  const create = `CREATE DATABASE IF NOT EXISTS shop; CREATE USER IF NOT EXISTS ${USER}@'%' IDENTIFIED BY '${PASSWORD}'; GRANT ALL ON *.* TO ${USER}@'%'`
  const look = (): Promise<true | undefined> =>
    sql(create, 'mysql').then(
      () => true,
      () => undefined,
    )
  await outsideStart(until(`${kind} serves`, 60_000, look, () => child.output()))
  const copyDuringRestart = async (from: string, to: string): Promise<void> => {
    await stopChild(child)
    rmSync(join(dir, to), { recursive: true, force: true })
    cpSync(join(dir, from), join(dir, to), { recursive: true })
    child = start()
    await until(`${kind} serves again`, 60_000, look, () => child.output())
  }
  return {
    port,
    backUp: async () => {
      await copyDuringRestart('data', 'backup')
      return () => copyDuringRestart('backup', 'data')
    },
    sql: (text) => sql(text),
    changes: {
      'connector.class': connector,
      'database.hostname': '127.0.0.1',
      'database.port': String(port),
      'database.user': USER,
      'database.password': PASSWORD,
      'database.include.list': 'shop',
    },
    stop: async () => {
      await stopChild(child)
      rmSync(dir, { recursive: true, force: true })
    },
  }
}

async function succeed(command: string, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runCommand(command, args, { timeoutMs: 180_000 })
  if (code !== 0) throw new Error(`${command} ended with ${code}: ${stderr}`)
  return stdout.trim()
}
