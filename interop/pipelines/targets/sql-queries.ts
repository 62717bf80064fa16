// Generates queries whose text is valid both in Ottla and in the source database, apart from names.
import type { Random } from '@ottla/base'
import { BIGINT, COLUMN_TYPES, type Dialect } from '../column-types.ts'
import { type Column, pick, type Table } from '../tables.ts'

/** How one system spells the names of the source. */
export interface Names {
  table(table: Table): string
  column(name: string): string
  /** Refers to the result of an earlier query. */
  result(query: Query): string
  /** The key of a full join on these columns. */
  fullJoinKey(left: string, right: string): string
}

export interface Query {
  /** The result. Its columns are called `k0`, `k1` and so on in the key, and `v0`, `v1` and so on otherwise. */
  readonly result: Table
  text(names: Names): string
}

type Item = readonly [expression: string | ((names: Names) => string), type: Column['type']]

const NUMERIC = COLUMN_TYPES.find(({ postgres }) => postgres === 'numeric')!
const FILTERS = [
  'a.amount > 0',
  'not (a.category = 2)',
  'a.ref not in (1, 2, 3) or a.amount is null',
  'a.category between 1 and 3',
  'a.ref <> a.category',
]
const AGGREGATES: readonly Item[] = [
  ['count(*)', BIGINT],
  ['count(distinct a.amount)', BIGINT],
  ['sum(a.amount)', NUMERIC],
  ['sum(a.amount * a.category)', NUMERIC],
  // Without the cast, widening `ref` would turn this column from BIGINT into DECIMAL, which a replacement refuses.
  ['cast(sum(a.ref) as decimal(38, 0))', NUMERIC],
  ['min(a.amount)', NUMERIC],
  ['max(a.ref)', BIGINT],
]

const columnOf = ({ name, type }: Column): Item => [(names) => `a.${names.column(name)}`, type]
const keyOf = ({ key, columns }: Table): Item[] => columns.filter(({ name }) => key.includes(name)).map(columnOf)

function query(name: string, key: readonly Item[], values: readonly Item[], from: (names: Names) => string): Query {
  const items = [...key, ...values]
  const columns = items.map(([, type], index) => ({
    name: index < key.length ? `k${index}` : `v${index - key.length}`,
    type,
  }))
  const list = (names: Names): string[] =>
    items.map(
      ([expression], index) =>
        `${typeof expression === 'string' ? expression : expression(names)} as ${columns[index]!.name}`,
    )
  return {
    result: { name, key: columns.slice(0, key.length).map((column) => column.name), isPartitioned: false, columns },
    text: (names) => `select ${list(names).join(', ')} from ${from(names)}`,
  }
}

/** A projection of the given columns. */
export function copyQuery(table: Table, columns: readonly Column[]): Query {
  return query('projection', keyOf(table), columns.map(columnOf), (names) => `${names.table(table)} a`)
}

/** One query of each shape over `category`, `ref` and `amount`. The first table has the integer key `id`. */
export function generateQueries(random: Random, dialect: Dialect, tables: readonly Table[]): Query[] {
  const parent = tables[0]!
  const amounts: Item[] = [
    ['a.amount', NUMERIC],
    ['b.amount', NUMERIC],
    ['b.category', BIGINT],
  ]
  const where = (): string => (random.below(2) === 0 ? '' : `where ${pick(random, FILTERS)}`)
  const join = (table: Table, type: string, rest: string) => (names: Names) =>
    `${names.table(table)} a ${type} join ${names.table(parent)} b on a.ref = b.id ${rest}`
  const scan = (table: Table, rest: string) => (names: Names) => `${names.table(table)} a ${rest}`
  const shapes: ((table: Table) => Query)[] = [
    (table) =>
      query(
        'filtered',
        keyOf(table),
        [['a.amount + a.category', NUMERIC]],
        scan(table, `where ${pick(random, FILTERS)}`),
      ),
    (table) => query('inner_join', keyOf(table), amounts, join(table, 'inner', where())),
    (table) => query('left_join', keyOf(table), amounts, join(table, 'left', where())),
    (table) =>
      query(
        'one_to_many',
        keyOf(table),
        amounts,
        (names) => `${names.table(parent)} b join ${names.table(table)} a on b.id = a.ref`,
      ),
    (table) => {
      const shape = ({ key, columns }: Table): string => `${key.join()} ${columns[0]!.type.kind}`
      const other = tables.find((candidate) => candidate !== table && shape(candidate) === shape(table)) ?? table
      const type = pick(random, ['inner', 'left'])
      return query('key_join', keyOf(table), amounts, (names) => {
        const on = table.key.map((name) => `a.${names.column(name)} = b.${names.column(name)}`).join(' and ')
        return `${names.table(table)} a ${type} join ${names.table(other)} b on ${on}`
      })
    },
    (table) => {
      const having = pick(random, ['', 'having count(*) > 2', 'having min(a.amount) < 0'])
      const group = pick(random, ['a.category', 'a.category', 'coalesce(a.category, -1)'])
      return query('grouped', [[group, BIGINT]], AGGREGATES, scan(table, `${where()} group by ${group} ${having}`))
    },
    (table) => {
      const groups = ['a.category', 'b.category']
      const from = join(table, pick(random, ['inner', 'left']), `${where()} group by ${groups.join(', ')}`)
      return query(
        'grouped_join',
        groups.map((group) => [group, BIGINT]),
        [...AGGREGATES, ['max(b.amount)', NUMERIC]],
        from,
      )
    },
  ]
  return [
    ...shapes.map((generate) => generate(pick(random, tables))),
    ...outerJoins(random, dialect, parent, pick(random, tables)),
  ]
}

/** Counts the rows of `child`, and joins the counts to `parent`. Both have unmatched keys, including a null group. */
function outerJoins(random: Random, dialect: Dialect, parent: Table, child: Table): Query[] {
  const group = 'a.category * 5 - 5'
  const counts = query(
    'counts',
    [[group, BIGINT]],
    [['count(*)', BIGINT]],
    (names) => `${names.table(child)} a group by ${group}`,
  )
  const join = (type: string, key: Item[0], values: readonly string[]): Query => {
    const on = pick(random, ['a.id = b.k0', 'b.k0 = a.id'])
    const where = pick(random, ['', '', `where ${values[0]} is null`])
    return query(
      `${type}_outer`,
      [[key, BIGINT]],
      [...values, 'b.v0'].map((value) => [value, BIGINT]),
      (names) => `${names.table(parent)} a ${type} join ${names.result(counts)} b on ${on} ${where}`,
    )
  }
  const queries = [counts, join('left', 'a.id', ['b.k0']), join('right', 'b.k0', ['a.id'])]
  // MariaDB has no full join.
  if (dialect === 'postgres') queries.push(join('full', (names) => names.fullJoinKey('a.id', 'b.k0'), ['a.id', 'b.k0']))
  return queries
}
