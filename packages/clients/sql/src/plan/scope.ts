import { hasRawKey, isTextTopic, keyColumns, type Source } from '../catalog/source.ts'
import { NotInSampleError, SqlError } from '../errors.ts'
import { Time } from '../functions/time.ts'
import {
  type ColumnExpression,
  declaredName,
  type Expression,
  type Name,
  type Select,
  type Value,
} from '../language/syntax.ts'
import { ANY, BIGINT, findByName, INTEGER, opened, type SqlType, TIMESTAMP } from '../types/type.ts'
import { type CompiledExpression, compileFieldAccess } from './fields.ts'
import { isObject, type Row, type Rows } from './row.ts'

/** A source with its alias in the query. */
export interface AliasedSource extends Source {
  readonly alias: string
}

type PseudoColumn = readonly [SqlType, (row: Row) => Value]

const PSEUDO_COLUMNS: ReadonlyMap<string, PseudoColumn> = new Map<string, PseudoColumn>([
  ['_KEY', [ANY, ({ key }) => (key.length > 1 ? key : (key[0] ?? null))]],
  ['_VALUE', [ANY, (row) => row.value]],
  ['_TIME', [TIMESTAMP, (row) => Time.ofMs(row.time)]],
  ['_PARTITION', [INTEGER, (row) => row.partition]],
  ['_OFFSET', [BIGINT, (row) => row.offset]],
  ['_HEADERS', [ANY, (row) => row.headers ?? null]],
  ['_SIZE', [INTEGER, (row) => row.size ?? null]],
  ['ROWTIME', [BIGINT, (row) => row.time]],
  ['ROWPARTITION', [INTEGER, (row) => row.partition]],
  ['ROWOFFSET', [BIGINT, (row) => row.offset]],
  ['WINDOWSTART', [BIGINT, (row) => row.window!.start]],
  ['WINDOWEND', [BIGINT, (row) => row.window!.end]],
])

export const isPseudoColumn = (name: string): boolean => PSEUDO_COLUMNS.has(name)

/** A column of a source, and the fields inside it. */
interface ResolvedColumn {
  readonly at: number
  readonly name: string
  readonly inner: readonly string[]
}

/** Resolves the names in a query. */
export class Scope {
  readonly sources: readonly AliasedSource[]
  /** The result has the layout of its first source. See `hasRawKey`. */
  readonly hasRawKey: boolean

  /** `sources` lists the `from` source, followed by the joined sources. */
  constructor({ from, joins }: Pick<Select, 'from' | 'joins'>, sources: readonly Source[]) {
    this.hasRawKey = hasRawKey(sources[0]!)
    this.sources = [from, ...joins.map(({ source }) => source)].map(({ alias, isTable }, index) => ({
      ...sources[index]!,
      kind: isTable ? 'table' : sources[index]!.kind,
      alias: this.spell(alias),
    }))
    const [duplicate] = this.sources.filter(
      ({ alias }, index) => this.sources.findIndex((source) => source.alias === alias) < index,
    )
    if (duplicate !== undefined) {
      throw new SqlError(`duplicate source name ${duplicate.alias}. Add an alias: ${duplicate.name} as other`)
    }
  }

  /** JSON's names are case-sensitive, so a query over an undeclared topic keeps those that it introduces as written. */
  readonly spell = (name: Name): string => (this.hasRawKey ? name.text : declaredName(name))

  column(column: ColumnExpression): CompiledExpression<Rows> {
    const { at, name, inner } = this.#resolve(column)
    return inner.reduce(
      (outer, field, depth) => {
        const path = [name, ...inner.slice(0, depth)].join('.')
        return compileFieldAccess(outer, { text: field, at: column.at }, path)
      },
      this.columnOf(at, name),
    )
  }

  /** `name` is exactly that of a column or a pseudocolumn of the source at index `sourceIndex`. */
  columnOf(sourceIndex: number, name: string): CompiledExpression<Rows> {
    const source = this.sources[sourceIndex]!
    const column = source.columns.find((candidate) => candidate.name === name)
    const key = hasRawKey(source) ? -1 : keyColumns(source).findIndex((column) => column.name === name)
    const inValue = ({ value }: Row): Value => (isObject(value) && Object.hasOwn(value, name) ? value[name]! : null)
    const pseudoColumn =
      column === undefined || isTextTopic(source) ? PSEUDO_COLUMNS.get(name.toUpperCase()) : undefined
    const [type, read]: PseudoColumn = pseudoColumn ?? [
      column?.type ?? ANY,
      key < 0 ? inValue : (row) => row.key[key] ?? null,
    ]
    return {
      type: source.value.format === 'AUTO' ? opened(type) : type,
      evaluate: (rows) => (rows[sourceIndex] ? read(rows[sourceIndex]) : null),
    }
  }

  /** Equal for all references to the same column. */
  identity(column: ColumnExpression): string {
    const { at, name, inner } = this.#resolve(column)
    // A quoted name can contain a dot.
    return columnIdentity(at, [name, ...inner].join('\0'))
  }

  /** The result name of a column. As in ksqlDB, an ambiguous name is prefixed with its source alias. */
  nameOf(column: ColumnExpression): string {
    const { at, name, inner } = this.#resolve(column)
    if (this.hasRawKey) return column.path.at(-1)!
    if (inner.length > 0) return inner.at(-1)!.toUpperCase()
    const isShared = this.sources.some((_, other) => other !== at && this.#canonicalName(other, name) !== null)
    return isShared ? `${this.sources[at]!.alias}_${name}` : name
  }

  /** -1 if no source has this name. */
  sourceNamed(alias: string): number {
    return (
      findByName(
        this.sources.map((source, index) => ({ name: source.alias, at: index })),
        alias,
      )?.at ?? -1
    )
  }

  /** The indexes of the sources that an expression references. */
  sourcesOf(expression: Expression): ReadonlySet<number> {
    if (expression.type === 'column') return new Set([this.#resolve(expression).at])
    if (expression.type !== 'call') return new Set()
    return new Set(expression.args.flatMap((arg) => [...this.sourcesOf(arg)]))
  }

  /** null if the name is unknown or ambiguous, as that of a lambda parameter or a window bound may be. */
  find(column: ColumnExpression): ResolvedColumn | null {
    try {
      return this.#resolve(column)
    } catch (error) {
      if (error instanceof SqlError) return null
      throw error
    }
  }

  #resolve(column: ColumnExpression): ResolvedColumn {
    const { path } = column
    const qualifiedSource = path.length > 1 ? this.sourceNamed(path[0]) : -1
    const [first, ...inner] = qualifiedSource < 0 ? path : path.slice(1)
    const candidates = qualifiedSource < 0 ? this.sources.map((_, index) => index) : [qualifiedSource]
    const matches = candidates.filter((sourceIndex) => this.#canonicalName(sourceIndex, first!) !== null)
    if (matches.length > 1) {
      const choices = matches.map((sourceIndex) => `${this.sources[sourceIndex]!.alias}.${column.text}`).join(' or ')
      throw new SqlError(`column \`${column.text}\` is ambiguous. Use ${choices}`, column.at)
    }
    const [at] = matches
    if (at === undefined) throw this.#unknownColumnError(candidates, first!, column)
    return { at, name: this.#canonicalName(at, first!)!, inner }
  }

  /** Returns the source's own spelling of a case-insensitive name. */
  #canonicalName(sourceIndex: number, name: string): string | null {
    const source = this.sources[sourceIndex]!
    const column = findByName(source.columns, name)
    if (column !== undefined) return column.name
    const upper = name.toUpperCase()
    if (PSEUDO_COLUMNS.has(upper)) return upper.startsWith('WINDOW') && source.window === null ? null : upper
    return source.columns.length === 0 ? name : null
  }

  #unknownColumnError(candidates: readonly number[], name: string, column: ColumnExpression): SqlError {
    const sources = candidates.map((sourceIndex) => this.sources[sourceIndex]!)
    const UnknownColumnError = sources.some(hasRawKey) ? NotInSampleError : SqlError
    if (column.isQuoted && column.path.length === 1) {
      return new UnknownColumnError(
        `unknown column "${name}". If it is a string, write it in single quotes: '${name}'`,
        column.at,
      )
    }
    if (/^rowkey_\d+$/i.test(name)) {
      return new SqlError(
        `unknown column \`${name}\`. The synthetic key of a join is always called ROWKEY. Write ROWKEY as ${name}`,
        column.at,
      )
    }
    const columnLists = sources.map(({ alias, name, columns }) => {
      return `${sources.length > 1 ? alias : name} has: ${columns.map((column) => column.name).join(', ')}`
    })
    const hint =
      sources.length === 1 && hasRawKey(sources[0]!) ? `. If only some records have it, write _value.${name}` : ''
    return new UnknownColumnError(`unknown column \`${name}\`. ${columnLists.join('. ')}${hint}`, column.at)
  }
}

export function columnIdentity(sourceIndex: number, name: string): string {
  return `column ${sourceIndex} ${name}`
}
