/** The MySQL or MariaDB tables as of the connector's current log position. */
import { isDeepStrictEqual } from 'node:util'
import type { SourceRecord } from '../../../connector.ts'
import type { Fields } from '../../../data/values.ts'
import { ConfigError } from '../../../errors.ts'
import type { CapturedTable, Checkpoint } from '../envelope.ts'
import type { TableFilter, TableId } from '../table-filter.ts'
import { resolveTableDefinition } from './binlog/columns.ts'
import type { TableMap } from './binlog/events.ts'
import type { MySqlCatalog } from './catalog.ts'
import { capturedColumn, exactColumn } from './columns.ts'
import type { MySqlConfig } from './config.ts'
import { type SchemaChange, SchemaHistory, type Statement } from './ddl/history.ts'
import { keyColumnsOf, type TableDefinition } from './ddl/table.ts'
import type { MySqlPosition } from './position.ts'
import { schemaChangeContent } from './schema-changes.ts'
import { type ConnectorName, type MySqlOrigin, mySqlSourceInfo } from './source-info.ts'

export type Catalog = Pick<MySqlCatalog, 'server' | 'isCaptured' | 'complete'>

const UNKNOWN_COLUMNS_ADVICE =
  'To skip these changes, set inconsistent.schema.handling.mode=warn, or read the tables again with snapshot.mode=always. With binlog_row_metadata=FULL, the server logs the columns with each change'

export class MySqlTables {
  readonly catalog: Catalog
  readonly tableFilter: TableFilter
  readonly history: SchemaHistory
  readonly #config: MySqlConfig
  readonly #connector: ConnectorName
  /** The latest table map event of each table. DDL on the table invalidates its entry. */
  readonly #tableMaps = new Map<string, { readonly map: TableMap; readonly table: CapturedTable | null }>()

  /** `history` is the serialized schema history from an offset, or empty. */
  constructor(config: MySqlConfig, connector: ConnectorName, chosen: TableFilter, catalog: Catalog, history: string) {
    this.catalog = catalog
    this.tableFilter = chosen
    this.history = new SchemaHistory(catalog.server, history)
    this.#config = config
    this.#connector = connector
  }

  source(name: TableId, origin: MySqlOrigin): Fields {
    return mySqlSourceInfo(this.#config, this.#connector, name, origin)
  }

  captured(name: TableId, table: TableDefinition): CapturedTable {
    return this.tableFilter.capture(name, table.columns, keyColumnsOf(table), (column) =>
      (this.#config['ottla.table.mode'] ? exactColumn : capturedColumn)(column, this.#config),
    )
  }

  /** Returns the changes of the captured tables and their databases. */
  apply(statement: Statement): readonly SchemaChange[] {
    const changes = this.history.apply(statement)
    for (const { name } of changes) this.#tableMaps.delete(this.history.keyOf(name))
    return changes.filter(({ name, oldName = name }) =>
      name[1] === ''
        ? this.tableFilter.hasOwner(name[0])
        : this.catalog.isCaptured(name) || this.catalog.isCaptured(oldName),
    )
  }

  /** The record for the schema change topic, if enabled. */
  schemaChangeRecords(change: SchemaChange, ddl: string, origin: MySqlOrigin, checkpoint: Checkpoint): SourceRecord[] {
    if (!this.#config['include.schema.changes']) return []
    const table = this.history.get(change.name) ?? null
    const source = this.source(change.name, origin)
    const content = schemaChangeContent(this.#connector, change, table, ddl, source)
    return [{ topic: this.#config['topic.prefix'], partition: 0, ...content, ...checkpoint }]
  }

  /** Resolves to null if the rows after this table map are skipped. `position` is the start of its transaction. */
  async resolveTableMap(map: TableMap, position: MySqlPosition): Promise<CapturedTable | null> {
    const name: TableId = [map.schema, map.table]
    const last = this.#tableMaps.get(this.history.keyOf(name))
    if (last?.map.metadata.equals(map.metadata) && isDeepStrictEqual(last.map.formats, map.formats)) return last.table
    const table = this.catalog.isCaptured(name) ? await this.#describe(name, map, position) : null
    this.#tableMaps.set(this.history.keyOf(name), { map, table })
    return table
  }

  async #describe(name: TableId, map: TableMap, position: MySqlPosition): Promise<CapturedTable | null> {
    if ((this.history.get(name) ?? null) === null) await this.catalog.complete(this.history, position)
    const known = this.history.get(name) ?? null
    if (known?.columns.length === 0) return null
    const definition = resolveTableDefinition(map, known, this.catalog.server)
    if (definition !== null) return this.captured(name, definition)
    const problem =
      known === null
        ? `the columns that ${name.join('.')} had at ${position.file}:${position.position} are unknown. The schema history does not contain them, and the table was changed later, or it has hidden columns`
        : `the binary log at ${position.file}:${position.position} has different columns for ${name.join('.')} than the schema history. If the table was changed with sql_log_bin=0, set snapshot.mode=recovery once`
    const mode = this.#config['inconsistent.schema.handling.mode']
    if (mode === 'fail') throw new ConfigError(`${problem}. ${UNKNOWN_COLUMNS_ADVICE}`)
    if (mode === 'warn') this.tableFilter.warnOnce('skipping change events', { reason: problem })
    return null
  }
}
