import { SqlError } from '../errors.ts'
import { type Aggregate, aggregateNamed, aggregateNames } from '../functions/aggregates.ts'
import { jsonText } from '../functions/json.ts'
import { Time } from '../functions/time.ts'
import type { Expression, Value } from '../language/syntax.ts'
import { type Evaluate, evaluator, type Meaning } from './evaluate.ts'
import type { Rows } from './row.ts'

/** A group with its current results. */
export interface Group {
  /** The values of `group by`. */
  readonly values: readonly Value[]
  readonly states: readonly Value[]
  readonly window: { readonly start: number; readonly end: number } | null
}

/** What a record adds to its group: an argument for each aggregate. null adds nothing. */
export type Contribution = Pick<Group, 'values'> & { readonly args: readonly Value[] }

type State = Pick<Group, 'values' | 'states'>

/** The groups of a query. While its expressions are read, it collects the aggregates in them. */
export class Grouping {
  readonly #rows: Meaning<Rows>
  readonly #by: readonly Expression[]
  readonly #evaluateBy: readonly Evaluate<Rows>[]
  readonly #isWindowed: boolean
  readonly #aggregates: { readonly aggregate: Aggregate; readonly arg: Evaluate<Rows> }[] = []

  constructor(by: readonly Expression[], rows: Meaning<Rows>, isWindowed: boolean) {
    this.#rows = rows
    this.#by = by
    this.#evaluateBy = by.map((one) => evaluator(one, rows))
    this.#isWindowed = isWindowed
  }

  /** The meaning of expressions that are computed for each group. */
  get meaning(): Meaning<Group> {
    return {
      now: this.#rows.now,
      column: (column) => {
        throw new SqlError(
          `a group has many values of \`${column.text}\`. Write for example last(${column.text}), or add it to "group by"`,
          column.at,
        )
      },
      special: (expression) => this.#special(expression),
    }
  }

  contribution(rows: Rows): Contribution {
    return { values: this.#evaluateBy.map((one) => one(rows)), args: this.#aggregates.map(({ arg }) => arg(rows)) }
  }

  initial(): State {
    return { values: [], states: this.#aggregates.map(({ aggregate }) => aggregate.initial()) }
  }

  add({ values, args }: Contribution, { states }: State): State {
    const add = (state: Value, at: number): Value =>
      args[at] === null ? state : this.#aggregates[at]!.aggregate.add(state, args[at]!)
    return { values, states: states.map(add) }
  }

  merge(one: State, other: State): State {
    const states = one.states.map((state, at) => this.#aggregates[at]!.aggregate.merge(state, other.states[at]!))
    return { values: other.values.length > 0 ? other.values : one.values, states }
  }

  #special(expression: Expression): Evaluate<Group> | undefined {
    const by = this.#by.findIndex((one) => identity(one) === identity(expression))
    if (by >= 0) return ({ values }) => values[by]!
    if (expression.type === 'column' && this.#isWindowed && expression.path.length === 1) {
      const name = String(expression.path[0]).toLowerCase()
      if (name === 'window_start') return ({ window }) => Time.ofMs(window!.start)
      if (name === 'window_end') return ({ window }) => Time.ofMs(window!.end)
    }
    if (expression.type !== 'call') return undefined
    const aggregate = aggregateNamed(expression.isDistinct ? `${expression.name} distinct` : expression.name)
    if (aggregate === undefined) return undefined
    const [arg, ...others] = expression.args
    if (others.length > 0 || (arg === undefined && expression.name !== 'count')) {
      throw new SqlError(`${expression.name} needs one argument, for example ${expression.name}(total)`, expression.at)
    }
    const at = this.#aggregates.length
    this.#aggregates.push({ aggregate, arg: arg === undefined ? () => 1 : evaluator(arg, this.#rows) })
    return ({ states }) => aggregate.result(states[at]!)
  }
}

export function hasAggregate(expression: Expression): boolean {
  if (expression.type !== 'call') return false
  return aggregateNames.includes(expression.name) || expression.args.some(hasAggregate)
}

/** Two expressions with the same identity mean the same. */
function identity(expression: Expression): string {
  if (expression.type === 'column') return `column ${expression.path.join('.').toLowerCase()}`
  if (expression.type === 'value') return jsonText(expression.value)
  if (expression.type === 'duration') return `${expression.ms} ms`
  return `${expression.name}(${expression.isDistinct ? 'distinct ' : ''}${expression.args.map(identity).join()})`
}
