import type { KStream, StreamsBuilder } from '@ottla/streams'
import { type ProblemListener, SqlError } from '../errors.ts'
import { jsonText, parseJsonValue } from '../functions/json.ts'
import { keyData, NULL_KEY } from '../functions/text.ts'
import { chargeFor, hasBudget, MAX_STEPS, spendSteps, WorkLimitError, withStepLimit } from '../functions/work.ts'
import { type Expression, type Name, type Value } from '../language/syntax.ts'
import { LossError, type LossHandler } from '../losses.ts'
import { coerce, losesDigits } from '../types/coerce.ts'
import { isTime, type SqlType, typeText } from '../types/type.ts'
import type { Resolver } from './evaluate.ts'
import type { CompiledExpression } from './fields.ts'
import type { IgnoredUpdates } from './ignored-updates.ts'
import type { Row, Rows } from './row.ts'
import type { SourceSerdes } from './row-serdes.ts'
import type { Scope } from './scope.ts'
import type { StateLayout } from './state-layout.ts'

/** The store of a table's rows. Its keys are those of `keyOf`. */
export const RESULTS_STORE = 'results'

/** State shared by all planning steps. */
export interface Context {
  /** True for a `select` without `emit`, whose joins and groups behave as in a batch database. */
  readonly isBatch?: boolean
  /** True if the results are written to a topic. */
  readonly isPersistent?: boolean
  /** See `PlanOptions`. */
  readonly firstVersionTime?: ((sourceIndex: number) => number | Promise<number>) | undefined
  readonly onAggregate?: ((call: Expression) => void) | undefined
  /** See moved-keys.ts. A transient query uses `SupersededRecords` instead. */
  readonly tracksMovedKeys: boolean
  /** The serdes for the rows of the source at index `sourceIndex`. */
  readonly serdesOf: (sourceIndex: number) => SourceSerdes
  readonly layout: StateLayout
  /** Set only for a persistent query, because a transient one shows every update. */
  readonly ignoredUpdates: IgnoredUpdates | undefined
  readonly builder: StreamsBuilder
  readonly scope: Scope
  readonly resolver: Resolver<Rows>
  /** Reads the source at index `sourceIndex`. */
  readonly read: (sourceIndex: number) => KStream<string, Row>
  readonly onProblem: ProblemListener
  readonly onLoss: LossHandler
  readonly onSteps?: ((steps: number) => void) | undefined
  /** Receives the growth of any state that is not in a store, in bytes. */
  readonly onStateChange?: ((bytes: number) => void) | undefined
}

/** One component of a result's key. */
export interface KeyPart extends CompiledExpression<Rows> {
  /** Equivalent expressions. The first that the query selects becomes the key column. */
  readonly identities: readonly string[]
  /** Those of `identities` that an outer join leaves null in unmatched rows. */
  readonly paddedIdentities?: readonly string[]
  /** The column name in the expansion of `*` and in error messages. */
  readonly name: string
}

/** An expression that fails stops the query, or is null if the query tolerates that. */
export function nullOnError<Input>(
  { onLoss, onSteps }: Context,
  { evaluate }: CompiledExpression<Input>,
  text: string,
): (input: Input) => Value {
  const charged = (input: Input): Value => chargeFor(evaluate(input))
  return (input) => {
    try {
      return hasBudget() ? charged(input) : withStepLimit(charged.bind(null, input), MAX_STEPS, onSteps)
    } catch (error) {
      if (!(error instanceof SqlError) || error instanceof LossError) throw error
      // If an outer budget is exhausted, its owner handles the error.
      if (error instanceof WorkLimitError && hasBudget()) throw error
      reportFailure(onLoss, text, error)
      return null
    }
  }
}

/** Converts a computed value to the type of its column. Throws BadRecord or LossError. */
export function fitResult(value: Value, type: SqlType, text: string, { onLoss }: Context): Value {
  const result = coerce(value, type, 'the result')
  if (losesDigits(value, type)) {
    const advice = 'Widen its source and the query with "create or replace"'
    const problem = `\`${text}\` has more digits than ${typeText(type)}. ${advice}`
    onLoss('roundsValues', problem, `rounded \`${text}\` to ${typeText(type)}. ${advice}`)
  }
  return result
}

/** A work limit belongs to the whole row, and a loss has been reported already. */
export function isFailedExpression(error: unknown): error is SqlError {
  return error instanceof SqlError && !(error instanceof WorkLimitError) && !(error instanceof LossError)
}

const STEPS_PER_ERROR = 500

export function reportFailure(onLoss: LossHandler, text: string, error: SqlError): void {
  onLoss(
    'nullsFailedExpressions',
    `\`${text}\` failed: ${error.message}`,
    `\`${text}\` is null for a row: ${error.message}`,
  )
  spendSteps(STEPS_PER_ERROR + text.length / 8)
}

/** A row's expressions share one budget. If it runs out, the row counts as a bad record. */
export function withRowBudget<T>({ onLoss, onSteps }: Context, work: () => T, skipped: T, steps?: number): T {
  try {
    return withStepLimit(work, steps, onSteps)
  } catch (error) {
    if (!(error instanceof WorkLimitError)) throw error
    onLoss('skipsBadRecords', error.message, `skipped a row: ${error.message}`)
    return skipped
  }
}

export const ROW_KEY = 'ROWKEY'

export function isRowKey(expression: Expression): boolean {
  return expression.type === 'column' && expression.text.toUpperCase() === ROW_KEY
}

/** A canonical string that is equal for equivalent expressions. */
export function expressionIdentity(expression: Expression, scope: Scope): string {
  spendSteps(1 + expression.text.length / 512)
  if (expression.type === 'value') {
    return `${jsonText(expression.value)} ${typeText(expression.of)}`
  }
  if (expression.type === 'duration') return `${expression.ms} ms`
  if (expression.type === 'column') {
    try {
      return scope.identity(expression)
    } catch {
      // Possibly a window bound or lambda parameter. Otherwise, compiling it reports the error.
      return expression.text.toUpperCase()
    }
  }
  const { name, isDistinct, to, names = [], args } = expression
  const spelling = (identifier: Name): string => {
    if (name === 'lambda') return identifier.text.toUpperCase()
    return scope.spell(identifier)
  }
  const parts = [isDistinct, to && typeText(to), ...names.map(spelling)]
  return `${name}(${[...parts, ...args.map((arg) => expressionIdentity(arg, scope))].join()})`
}

/** The inverse of `keyOf`, for deleted rows, of which only the key is left. */
export function keyValues(key: string, types: readonly SqlType[], { hasRawKey }: Scope): Value[] {
  if (hasRawKey || types.length === 0) return []
  if (key === NULL_KEY) return [null]
  const [data, type] = [keyData(key), types[0]!]
  if (types.length > 1) {
    return (parseJsonValue(key) as Value[]).map((value, index) => coerce(value, types[index]!, 'the key'))
  }
  if (type.kind === 'BYTES') return [Buffer.from(data)]
  return [coerce(type.kind === 'STRING' || isTime(type) ? data.toString() : parseJsonValue(key), type, 'the key')]
}
