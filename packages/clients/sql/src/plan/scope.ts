import { SqlError } from '../errors.ts'
import { Time } from '../functions/time.ts'
import type { ColumnExpression, Expression, Value } from '../language/syntax.ts'
import { isObject, type Row, type Rows } from './row.ts'
import type { Shape } from './shape.ts'

/** A topic that a query reads. */
export interface Source {
  readonly topic: string
  readonly alias: string
  /** null if the topic has no records yet. Then names cannot be checked. */
  readonly shape: Shape | null
}

type Read = (rows: Rows) => Value

/** What each record has besides the fields of its value. */
const ABOUT: Readonly<Record<string, (row: Row) => Value>> = {
  _key: (row) => row.key,
  _value: (row) => row.value,
  _time: (row) => Time.ofMs(row.time),
  _partition: (row) => row.partition,
  _offset: (row) => row.offset,
}

/** Finds out what the names in a query mean. */
export class Scope {
  readonly sources: readonly Source[]

  constructor(sources: readonly Source[]) {
    this.sources = sources
    const [twice] = sources.filter(({ alias }, at) => sources.findIndex((one) => one.alias === alias) < at)
    if (twice !== undefined) {
      throw new SqlError(`two topics are called ${twice.alias}. Give each a name of its own: ${twice.topic} as other`)
    }
  }

  column(column: ColumnExpression): Read {
    const { at, path } = this.#find(column)
    return this.#of(at, path, column)
  }

  /** Which sources does this expression need? */
  sourcesOf(expression: Expression): ReadonlySet<number> {
    if (expression.type === 'column') return new Set([this.#find(expression).at])
    if (expression.type !== 'call') return new Set()
    return new Set(expression.args.flatMap((arg) => [...this.sourcesOf(arg)]))
  }

  #find(column: ColumnExpression): { readonly at: number; readonly path: readonly (string | number)[] } {
    const { path } = column
    const named = this.sources.findIndex(({ alias }) => alias === path[0])
    if (named >= 0 && path.length > 1) return { at: named, path: path.slice(1) }
    const having = this.sources.map((_, at) => at).filter((at) => this.#has(at, String(path[0])))
    if (having.length > 1) {
      const choices = having.map((at) => `${this.sources[at]!.alias}.${column.text}`).join(' or ')
      throw new SqlError(`several topics have \`${column.text}\`. Write ${choices}`, column.at)
    }
    if (having.length === 0 && this.sources.length > 1) throw this.#unknownInAll(column)
    return { at: having[0] ?? 0, path }
  }

  #has(at: number, name: string): boolean {
    const { shape } = this.sources[at]!
    return shape === null || Object.hasOwn(ABOUT, name) || fieldNamed(shape, name) !== null
  }

  #of(at: number, path: readonly (string | number)[], column: ColumnExpression): Read {
    const about = Object.hasOwn(ABOUT, path[0]!) ? ABOUT[path[0]!] : undefined
    if (about !== undefined) {
      const read = reader(path.slice(1))
      return (rows) => (rows[at] ? read(about(rows[at])) : null)
    }
    const { shape } = this.sources[at]!
    const read = reader(shape === null ? path : this.#checked(at, shape, path, column))
    return (rows) => read(rows[at]?.value ?? null)
  }

  /** Returns the names as they are in the records: the user may have written them in another case. */
  #checked(
    at: number,
    whole: Shape,
    path: readonly (string | number)[],
    column: ColumnExpression,
  ): (string | number)[] {
    let shape: Shape | undefined = whole
    const found: (string | number)[] = []
    for (const part of path) {
      if (typeof part === 'number' || shape === undefined || (found.length > 0 && !shape.isKnown)) {
        shape = undefined
        found.push(part)
        continue
      }
      const name = fieldNamed(shape, part)
      if (name === null) throw this.#unknown(at, shape, [...found, part], column)
      found.push(name)
      shape = shape.field(name)
    }
    return found
  }

  #unknownInAll(column: ColumnExpression): SqlError {
    const all = this.sources.map(({ alias, shape }) => `${alias} has: ${shape!.names.join(', ')}`)
    return new SqlError(`unknown column \`${column.path[0]}\`. ${all.join('. ')}`, column.at)
  }

  #unknown(at: number, shape: Shape, path: readonly (string | number)[], column: ColumnExpression): SqlError {
    const { topic } = this.sources[at]!
    const name = path.join('.')
    const parent = path.length > 1 ? `${topic}.${path.slice(0, -1).join('.')}` : topic
    if (column.isQuoted && path.length === 1) {
      return new SqlError(
        `unknown column "${name}". If it is a string, write it in single quotes: '${name}'`,
        column.at,
      )
    }
    const fields = shape.names.length > 0 ? shape.names.join(', ') : 'values that are not JSON: write _value'
    const rare = `If only some records have it, write _value.${name}`
    return new SqlError(`unknown column \`${name}\`. ${parent} has: ${fields}. ${rare}`, column.at)
  }
}

function fieldNamed(shape: Shape, name: string): string | null {
  if (shape.field(name) !== undefined) return name
  const similar = shape.names.filter((one) => one.toLowerCase() === name.toLowerCase())
  return similar.length === 1 ? similar[0]! : null
}

function reader(path: readonly (string | number)[]): (value: Value) => Value {
  return (value) => {
    let found: Value = value
    for (const part of path) {
      if (Array.isArray(found)) found = (found as readonly Value[])[part as number] ?? null
      else if (isObject(found) && Object.hasOwn(found, part)) found = found[part]!
      else return null
    }
    return found
  }
}
