import { hasRawKey } from '../catalog/source.ts'
import { SqlError } from '../errors.ts'
import { type Aggregate, aggregateNames, findAggregate } from '../functions/aggregates.ts'
import { describeValue } from '../functions/comparisons.ts'
import type { DistinctSets, SetStore } from '../functions/distinct-sets.ts'
import { detachedCopy } from '../functions/json.ts'
import { Multiset } from '../functions/multiset.ts'
import { keyOf } from '../functions/text.ts'
import { Time } from '../functions/time.ts'
import type { CallExpression, Expression, Value } from '../language/syntax.ts'
import { BIGINT, INTEGER, TIMESTAMP } from '../types/type.ts'
import { packArguments } from './aggregate-arguments.ts'
import { checkKind } from './calls.ts'
import {
  type Context,
  expressionIdentity,
  isFailedExpression,
  type KeyPart,
  nullOnError,
  reportFailure,
} from './context.ts'
import { compileExpression, type Resolver } from './evaluate.ts'
import type { CompiledExpression } from './fields.ts'
import type { Rows, Window } from './row.ts'
import type { Scope } from './scope.ts'

/** The stored state of a group. */
export interface GroupState {
  /** The values of `group by`. */
  readonly values: readonly Value[]
  readonly states: readonly Value[]
  /** The number of a table's rows in the group. A group without it is never known to be empty. */
  readonly rowCount?: number | undefined
  /** True if the group has ever passed `having`. Otherwise it needs no tombstone. */
  readonly wasShown?: boolean | undefined
}

/** A group with its current results. */
export interface Group extends GroupState {
  readonly window?: Window | undefined
}

/** What a record adds to its group: an argument for each aggregate. */
export type Contribution = Pick<Group, 'values'> & {
  readonly args: readonly Value[]
  /** Set if the row has exceeded its work limit. */
  readonly isSkipped?: true
  /** The aggregating task attaches `sets` for a stream and `store` for a table. Neither is serialized. */
  readonly sets?: DistinctSets
  readonly store?: SetStore
}

const WINDOW_BOUNDS: ReadonlyMap<string, CompiledExpression<Group>> = new Map<string, CompiledExpression<Group>>([
  ['windowstart', { type: BIGINT, evaluate: ({ window }) => window!.start }],
  ['windowend', { type: BIGINT, evaluate: ({ window }) => window!.end }],
  ['window_start', { type: TIMESTAMP, evaluate: ({ window }) => Time.ofMs(window!.start) }],
  ['window_end', { type: TIMESTAMP, evaluate: ({ window }) => Time.ofMs(window!.end) }],
])

const NUMERIC_AGGREGATES = ['sum', 'avg', 'stddev_sample']

/** A query's grouping. Collects the aggregates while the expressions are compiled. */
export class Grouping {
  readonly #context: Context
  readonly #groupKeys: readonly KeyPart[]
  readonly #inputKind: 'stream' | 'windows' | 'table'
  readonly #aggregates: {
    readonly aggregate: Aggregate
    readonly arg: (rows: Rows) => Value
    readonly text: string
  }[] = []
  /** The key of a single value of any type does not tell 1 from '1'. */
  readonly #hasAmbiguousKeys: boolean
  readonly #compiledAggregates = new Map<string, CompiledExpression<Group>>()

  constructor(by: readonly KeyPart[], context: Context, inputKind: 'stream' | 'windows' | 'table') {
    this.#context = context
    this.#groupKeys = by
    this.#inputKind = inputKind
    this.#hasAmbiguousKeys = by.length === 1 && by[0]!.type.kind === 'ANY'
  }

  /** The resolver for per-group expressions. */
  get resolver(): Resolver<Group> {
    return {
      ...this.#context.resolver,
      column: (column) => {
        this.#context.scope.column(column)
        throw new SqlError(
          `\`${column.text}\` is neither grouped nor aggregated. Use an aggregate such as latest_by_offset(${column.text}), or add it to "group by"`,
          column.at,
        )
      },
      resolveSpecial: (expression) => this.#resolveGrouped(expression),
    }
  }

  get needsStore(): boolean {
    return this.#aggregates.some(({ aggregate }) => aggregate.needsStore === true)
  }

  get order(): 'required' | 'ignored' {
    return this.#aggregates.some(({ aggregate }) => aggregate.needsOrder === true) ? 'required' : 'ignored'
  }

  contribution(rows: Rows): Contribution {
    return {
      values: this.#groupKeys.map((key) => detachedCopy(key.evaluate(rows))),
      args: this.#aggregates.map(({ arg }) => detachedCopy(arg(rows))),
    }
  }

  /** Like `keyOf`, but never ambiguous. It is only for groups that are not stored. */
  exactKeyOf(values: readonly Value[]): string {
    return keyOf(this.#hasAmbiguousKeys && !isText(values[0]!) ? [...values, null] : values)
  }

  initial(): GroupState {
    const states = this.#aggregates.map(({ aggregate }) => aggregate.initial())
    return { values: [], states, rowCount: this.#inputKind === 'table' ? 0 : undefined }
  }

  change(
    operation: 'add' | 'remove',
    key: string,
    { values, args, sets, store }: Contribution,
    old: GroupState,
  ): GroupState {
    const mayCollide = this.#hasAmbiguousKeys && old.values.length > 0 && old.rowCount !== 0
    if (mayCollide && isText(old.values[0]!) !== isText(values[0]!)) {
      throw new SqlError(
        `a group has both ${describeValue(old.values[0]!)} and ${describeValue(values[0]!)}, which have the same key. Group by cast(${this.#groupKeys[0]!.name} as string)`,
      )
    }
    const states = this.#aggregates.map(({ aggregate, text }, index) => {
      if (args[index] === null && aggregate.acceptsNull !== true) return old.states[index]!
      const stores = aggregate.needsStore ? { sets, multiset: store && new Multiset(store, key, index) } : undefined
      try {
        return aggregate[operation]!(old.states[index]!, args[index]!, stores)
      } catch (error) {
        if (!isFailedExpression(error)) throw error
        reportFailure(this.#context.onLoss, text, error)
        return old.states[index]!
      }
    })
    const rowCount = old.rowCount === undefined ? undefined : old.rowCount + (operation === 'add' ? 1 : -1)
    return { values, states, rowCount, wasShown: old.wasShown }
  }

  merge(left: GroupState, right: GroupState): GroupState {
    const states = left.states.map((state, index) =>
      this.#aggregates[index]!.aggregate.merge(state, right.states[index]!),
    )
    return { values: right.values.length > 0 ? right.values : left.values, states }
  }

  #resolveGrouped(expression: Expression): CompiledExpression<Group> | undefined {
    const id = expressionIdentity(expression, this.#context.scope)
    const by = this.#groupKeys.findIndex(({ identities }) => identities.includes(id))
    if (by >= 0 && expression.type !== 'value') {
      return { ...this.#groupKeys[by]!, evaluate: ({ values }) => values[by]! }
    }
    if (expression.type === 'column' && this.#inputKind === 'windows') {
      const { path, text } = expression
      const isQualified = path.length === 2 && this.#context.scope.sourceNamed(path[0]) >= 0
      return WINDOW_BOUNDS.get((isQualified ? path[1]! : text).toLowerCase())
    }
    if (expression.type !== 'call' || !aggregateNames.includes(expression.name)) return undefined
    if (!this.#compiledAggregates.has(id)) {
      this.#compiledAggregates.set(id, this.#compileAggregate(packArguments(expression)))
    }
    this.#context.onAggregate?.(expression)
    return this.#compiledAggregates.get(id)
  }

  #compileAggregate({ name, isDistinct, args: [arg, ...others], at, text }: CallExpression): CompiledExpression<Group> {
    const [factory, maxOptions = 0] = findAggregate(isDistinct ? `${name} distinct` : name) ?? []
    if (factory === undefined) throw new SqlError(`${name} does not support DISTINCT`, at)
    if (others.length > maxOptions || (arg === undefined && name !== 'count')) {
      const more = maxOptions === 0 ? '' : ` and at most ${maxOptions} constants`
      throw new SqlError(`${name} requires one argument${more}, for example ${name}(total)`, at)
    }
    const options = others.map((argument) => {
      if (argument.type === 'value') return argument.value
      throw new SqlError(`only the first argument of ${name} can be a column`, argument.at)
    })
    const typed: CompiledExpression<Rows> =
      arg === undefined ? { type: INTEGER, evaluate: () => 1 } : compileExpression(arg, this.#context.resolver)
    if (NUMERIC_AGGREGATES.includes(name)) checkKind('number', typed, arg!, name)
    const reversible = { isInferred: arg !== undefined && hasInferredType(arg, this.#context.scope) }
    const aggregate = factory(typed.type, options, this.#inputKind === 'table' ? reversible : undefined)
    if (this.#inputKind === 'table' && aggregate.remove === undefined) {
      const advice =
        'Tables support count, count_distinct, min, max, sum, sum_list, avg, stddev_sample, correlation, attr, collect_list and histogram'
      throw new SqlError(`${name} cannot retract the old value of a row. ${advice}`, at)
    }
    const stateIndex =
      this.#aggregates.push({ aggregate, text, arg: nullOnError(this.#context, typed, arg?.text ?? '*') }) - 1
    return {
      type: aggregate.type,
      evaluate: ({ states }) => aggregate.result(states[stateIndex]!),
    }
  }
}

function isText(value: Value): boolean {
  return typeof value === 'string' || Buffer.isBuffer(value) || value instanceof Time
}

function hasInferredType(expression: Expression, scope: Scope): boolean {
  if (expression.type === 'call') {
    return expression.to === undefined && expression.args.some((arg) => hasInferredType(arg, scope))
  }
  const column = expression.type === 'column' ? scope.find(expression) : null
  return column !== null && hasRawKey(scope.sources[column.at]!)
}

export function hasAggregate(expression: Expression): boolean {
  if (expression.type !== 'call') return false
  return aggregateNames.includes(expression.name) || expression.args.some(hasAggregate)
}
