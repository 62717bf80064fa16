// Copies each table into a new Iceberg table, which PyIceberg reads.
import { startLake } from '../../connect/servers/seaweedfs.ts'
import type { Kind } from '../column-types.ts'
import { readTable } from '../databases.ts'
import { compareRows } from '../rows.ts'
import type { Column } from '../tables.ts'
import type { Target } from './target.ts'

interface Copy {
  readonly types: Readonly<Record<string, string>>
  readonly rows: readonly Readonly<Record<string, string | null>>[]
}

const READ_FUNCTION = `
import decimal, json

def text(value):
    if value is None: return None
    if isinstance(value, bytes): return value.hex()
    if isinstance(value, decimal.Decimal): return format(value, "f")
    return json.dumps(value, ensure_ascii=False) if isinstance(value, (bool, list)) else str(value)

def read(name):
    if not catalog.table_exists(name): return {"types": {}, "rows": []}
    table = catalog.load_table(name)
    rows = [{column: text(value) for column, value in row.items()} for row in table.scan().to_arrow().to_pylist()]
    return {"types": {field.name: str(field.field_type) for field in table.schema().fields}, "rows": rows}
`

/** Other kinds have the same name in Iceberg. MariaDB's boolean is an integer. */
const TYPE_PATTERNS: Partial<Record<Kind, string>> = {
  integer: 'int|long',
  decimal: 'decimal.*',
  float: 'float|double',
  boolean: 'boolean|int',
  text: 'string',
  json: 'string',
  bytes: 'binary',
  array: 'list.*',
}

function hasDocumentedType({ name, type }: Column, { types }: Copy): boolean {
  const pattern = type.postgres === 'numeric' ? 'string' : (TYPE_PATTERNS[type.kind] ?? type.kind)
  // A column appears with the first record that has it.
  return types[name] === undefined || new RegExp(`^(${pattern})$`).test(types[name])
}

export async function startIcebergTarget(): Promise<Target> {
  const lake = await startLake()
  const settings = Object.entries({ ...lake.settings, 'iceberg.control.commit.interval-ms': 1000 }).map((setting) =>
    setting.join('='),
  )
  return {
    build: async ({ platform, source, tables, topics, id }) => {
      const names = tables.map((_, index) => `${id}.t${index}`)
      const args = ['--topics', topics.join(), '--tables', names.join(), '--name', id, ...settings]
      await platform.cli('connect', 'create', `iceberg+${lake.catalog['uri']}`, ...args)
      // Python starts slowly, so one run also reads the tables that are compared next. Each result is used once.
      const readAhead = new Map<string, Copy>()
      const readCopy = async (name: string): Promise<Copy> => {
        if (!readAhead.has(name)) {
          const remaining = JSON.stringify(names.slice(names.indexOf(name)))
          const copies = await lake.python(`${READ_FUNCTION}\nresult = [[name, read(name)] for name in ${remaining}]`)
          for (const entry of copies as [string, Copy][]) readAhead.set(...entry)
        }
        const copy = readAhead.get(name)!
        readAhead.delete(name)
        return copy
      }
      return tables.map((table, index) => ({
        name: table.name,
        difference: async () => {
          const copy = await readCopy(names[index]!)
          const mistyped = table.columns.find((column) => !hasDocumentedType(column, copy))
          if (mistyped !== undefined) {
            return `${mistyped.name} (${mistyped.type.kind}) has the type ${copy.types[mistyped.name]}`
          }
          const rows = copy.rows.map((row) => table.columns.map(({ name }) => row[name] ?? null))
          return compareRows(table.columns, table.key, await readTable(source, table), rows)
        },
      }))
    },
    stop: lake.stop,
  }
}
