/** RocksDB under the same write buffer and row encoding as LMDB, for one table. Ottla does not depend on it. */
import { execFileSync } from 'node:child_process'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { TableCheckpoint } from '@ottla/streams-state'
import { encodeChanges, RunCursor } from '../../packages/clients/streams-state/src/encoded-changes.ts'
import { type Checkpoint, StateTable } from '../../packages/clients/streams-state/src/state-table.ts'
import type { Database } from '../../packages/clients/streams-state/src/stored-rows.ts'

const PACKAGE = '@harperfast/rocksdb-js'
export const ROCKSDB_BINDING: string = `${PACKAGE}@2.15.0`
const CHECKPOINT_KEY = Buffer.from('\xffcheckpoint', 'latin1')

interface RocksDatabase extends Pick<Database, 'getRange'> {
  getKeys(range: { start: Buffer; inclusiveEnd: true; reverse: true; limit: number }): Iterable<Buffer>
  putSync(key: Buffer, value: Buffer): unknown
  getBinarySync(key: Buffer): Buffer | undefined
  getDBIntProperty(name: string): number
  flush(): Promise<void>
}

export function installRocksDb(prefix: string): void {
  execFileSync('npm', ['install', '--prefix', prefix, '--ignore-scripts', '--silent', ROCKSDB_BINDING])
}

/**
 * Uses the cheapest safe configuration, without a write-ahead log or transactions. The checkpoint is written last, so a
 * crash can leave newer rows beside an older checkpoint, which replaying the changelog repairs.
 */
export class RocksDir {
  readonly #db: RocksDatabase

  constructor(prefix: string, path: string) {
    const binding = createRequire(join(prefix, 'package.json'))(PACKAGE) as {
      RocksDatabase: { open(path: string, options: object): RocksDatabase }
    }
    this.#db = binding.RocksDatabase.open(path, {
      encoding: 'binary',
      keyEncoding: 'binary',
      disableWAL: true,
      writeBufferSize: 64 * 2 ** 20,
      maxWriteBufferSizeToMaintain: 1,
    })
  }

  table(name: string): StateTable {
    const db = this.#db
    const rows: Database = {
      get: (key) => db.getBinarySync(key),
      getRange: (range) => db.getRange(range),
      lastKey: (start) => [...db.getKeys({ start, inclusiveEnd: true, reverse: true, limit: 1 })][0],
    }
    return new StateTable(name, rows, JSON.parse(String(rows.get(CHECKPOINT_KEY) ?? null)) as Checkpoint | null)
  }

  async write(tables: readonly TableCheckpoint[]): Promise<void> {
    for (const { table, checkpoint } of tables) {
      const changes = table.changes()
      // The workload deletes nothing.
      const rows = new RunCursor([encodeChanges(changes.values)])
      while (rows.next()) this.#db.putSync(rows.keyBytes(), rows.value()!)
      this.#db.putSync(CHECKPOINT_KEY, Buffer.from(JSON.stringify(checkpoint)))
      table.written(changes)
    }
    await sleep(0)
  }

  /** Resolves when the flushes and compactions that earlier writes have caused are complete. */
  async settle(): Promise<void> {
    await this.#db.flush()
    const properties = ['rocksdb.compaction-pending', 'rocksdb.num-running-compactions']
    while (properties.some((name) => this.#db.getDBIntProperty(name) > 0)) await sleep(50)
  }
}
