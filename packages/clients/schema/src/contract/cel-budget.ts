/**
 * CEL always terminates, but nested loops and repeated string doubling can be arbitrarily expensive. The library has no
 * cost limit, so the AST is instrumented with calls that charge the work budget.
 */
import { type CelFunc, CelScalar, type CelValue, celFunc, isCelList, isCelMap, type parse } from '@bufbuild/cel'
import { STEP, spend } from '../work.ts'

type Expr = ReturnType<typeof parse>['expr']

const { DYN, INT } = CelScalar
/** One node of an expression takes about 200 ns. */
const NODE_WORK = 20n
/** Operators that take constant time, or whose result is charged instead. */
const CHEAP = new Set(['_+_', '_[_]', '_&&_', '_||_', '_?_:_', '!_', '@not_strictly_false'])

const sizeOf = (value: unknown): number =>
  typeof value === 'string' || value instanceof Uint8Array
    ? value.length
    : isCelList(value) || isCelMap(value)
      ? value.size
      : 0

function spendDeeply(value: CelValue): void {
  spend(STEP + sizeOf(value))
  if (isCelList(value) || isCelMap(value)) for (const one of value.values()) spendDeeply(one)
}

const passThrough = (charge: (value: CelValue, units: bigint) => void) => (value: CelValue, units: bigint) => {
  charge(value, units)
  return value
}

export const BUDGET_FUNCTIONS: readonly CelFunc[] = [
  celFunc('@deep', [DYN, INT], DYN, passThrough(spendDeeply)),
  celFunc(
    '@size',
    [DYN, INT],
    DYN,
    passThrough((value, units) => spend(Number(units) * (1 + sizeOf(value)))),
  ),
]

/** The result of `replace` and `join` can be as large as the product of their operands. */
export function withProductCost(func: CelFunc): CelFunc {
  if (func.name !== 'replace' && func.name !== 'join') return func
  const call: CelFunc['call'] = (id, target, args) => {
    spend(sizeOf(target) * sizeOf(args[func.name === 'join' ? 0 : 1]))
    return func.call(id, target, args)
  }
  const { id, name, target, arguments: args, result } = func
  return { ...func, id, name, target, arguments: args, result, call }
}

function wrap(expr: Expr, name: string, units = 1n): void {
  const constant = {
    ...expr,
    exprKind: { case: 'constExpr', value: { constantKind: { case: 'int64Value', value: units } } },
  }
  expr.exprKind = { case: 'callExpr', value: { function: name, args: [{ ...expr }, constant] } } as Expr['exprKind']
}

/** Instruments the AST in place and returns its node count. `onCall` receives each function name. */
export function addBudget(expr: Expr | undefined, onCall: (name: string) => void): bigint {
  const all = (parts: readonly (Expr | undefined)[]): bigint =>
    parts.reduce((sum, one) => sum + addBudget(one, onCall), 1n)
  const kind = expr?.exprKind
  switch (kind?.case) {
    case 'selectExpr':
      return all([kind.value.operand])
    case 'listExpr':
      return all(kind.value.elements)
    case 'structExpr':
      return all(
        kind.value.entries.flatMap(({ keyKind, value }) => [
          keyKind.case === 'mapKey' ? keyKind.value : undefined,
          value,
        ]),
      )
    case 'comprehensionExpr': {
      const { iterRange, accuInit, loopCondition, loopStep, result } = kind.value
      const once = all([iterRange, accuInit, result])
      const repeated = all([loopCondition, loopStep])
      wrap(iterRange!, '@size', 5n)
      // An error in the condition ends the loop.
      wrap(loopCondition!, '@size', NODE_WORK * repeated)
      return once + repeated
    }
    case 'callExpr': {
      const { function: name, target, args } = kind.value
      const nodes = all([target, ...args])
      // In `strings.quote(x)`, the target is a part of the name.
      const isQualified = target?.exprKind.case === 'identExpr' && target.exprKind.value.name === 'strings'
      onCall(isQualified ? `strings.${name}` : name)
      for (const one of CHEAP.has(name) ? [] : [isQualified ? undefined : target, ...args])
        if (one !== undefined) wrap(one, name === 'size' ? '@size' : '@deep')
      if (name === '_+_') wrap(expr!, '@size')
      return nodes
    }
    case 'constExpr':
    case 'identExpr':
    case undefined:
      return 1n
  }
}
