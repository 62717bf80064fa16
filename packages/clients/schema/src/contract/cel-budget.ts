/**
 * CEL always terminates, but nested loops and repeated string doubling can be arbitrarily expensive. The library has no
 * cost limit, so the AST is instrumented with calls that charge the work budget.
 */
import {
  type CelFunc,
  type CelList,
  CelScalar,
  type CelValue,
  celFunc,
  celList,
  isCelList,
  isCelMap,
  listType,
  type parse,
} from '@bufbuild/cel'
import { STEP_WORK, spendWork } from '../work.ts'

type Expr = ReturnType<typeof parse>['expr']

const { DYN, INT } = CelScalar
const LIST = listType(DYN)
/** One node of an expression takes about 200 ns. */
const NODE_WORK = 20n
/** Functions such as `size` and `lowerAscii` allocate an object for each character. */
const CHARACTER_WORK = 4
/** Creating an `Intl` formatter. */
const FORMATTER_WORK = 10_000
/** Creating an error with its stack trace. `||`, `&&` and loops continue after an error. */
const ERROR_WORK = 1000
/** Operators that take constant time, or whose result is charged instead. */
const CHEAP_OPERATORS = new Set(['_+_', '_?_:_', '!_', '@not_strictly_false'])

const sizeOf = (value: unknown): number =>
  typeof value === 'string' || value instanceof Uint8Array
    ? value.length
    : isCelList(value) || isCelMap(value)
      ? value.size
      : 0

function chargeForValue(value: CelValue): void {
  spendWork(STEP_WORK + CHARACTER_WORK * sizeOf(value))
  if (isCelMap(value)) {
    for (const key of value.keys()) spendWork(sizeOf(key))
  }
  if (isCelList(value) || isCelMap(value)) {
    for (const item of value.values()) chargeForValue(item)
  }
}

const passThrough = (charge: (value: CelValue, units: bigint) => void) => (value: CelValue, units: bigint) => {
  charge(value, units)
  return value
}

const itemsByList = new WeakMap<CelList, readonly CelValue[]>()

function itemsOf(list: CelList): readonly CelValue[] {
  const items = itemsByList.get(list)
  spendWork(items === undefined ? 10 * list.size : 0)
  return items ?? [...list]
}

/** The library chains the operands instead, so each access to a list that `map` has built would take linear time. */
function concatLists(left: CelList, right: CelList): CelList {
  const items = itemsOf(left).concat(itemsOf(right))
  const list = celList(items)
  itemsByList.set(list, items)
  return list
}

export const BUDGET_FUNCTIONS: readonly CelFunc[] = [
  celFunc('_+_', [LIST, LIST], LIST, concatLists),
  // Functions never receive an error, so its cost is charged in advance and refunded on success.
  celFunc('@reserve', [], INT, () => {
    spendWork(ERROR_WORK)
    return 0n
  }),
  celFunc('@refund', [INT, DYN], DYN, (_, value) => {
    if (typeof value === 'boolean') spendWork(-ERROR_WORK)
    return value
  }),
  // A map is scanned for a numeric key that it lacks.
  celFunc(
    '@indexed',
    [DYN, INT],
    DYN,
    passThrough((value) => spendWork(isCelMap(value) ? value.size : 0)),
  ),
  celFunc('@deep', [DYN, INT], DYN, passThrough(chargeForValue)),
  celFunc(
    '@size',
    [DYN, INT],
    DYN,
    passThrough((value, units) => spendWork(Number(units) * (1 + sizeOf(value)))),
  ),
]

type Cost = (target: CelValue | undefined, args: readonly CelValue[]) => number

const searchCost: Cost = (text, [part]) => (Math.max(0, sizeOf(text) - sizeOf(part) + 1) * sizeOf(part)) / 8
const quadraticCost: Cost = (target, [text]) => sizeOf(target ?? text) ** 2 / 50
const timeZoneCost: Cost = (_, args) => args.length * FORMATTER_WORK

/** The library copies the whole result for each replacement, and an empty string matches any number of times. */
const replaceCost: Cost = (text, args) => {
  const [part, replacement, limit] = args
  if (typeof text !== 'string' || typeof part !== 'string') return 0
  spendWork(searchCost(text, args))
  const matches = part === '' ? Infinity : text.split(part).length - 1
  const count = Math.max(0, Math.min(matches, typeof limit === 'bigint' ? Number(limit) : text.length))
  const length = text.length + count * sizeOf(replacement)
  return CHARACTER_WORK * length + count * (STEP_WORK + length / 32)
}

/** The worst case of each function whose time or result is not linear in its operands. */
const COSTS: Readonly<Record<string, Cost>> = {
  contains: searchCost,
  indexOf: searchCost,
  lastIndexOf: searchCost,
  split: searchCost,
  replace: replaceCost,
  join: (list, [separator]) => CHARACTER_WORK * sizeOf(list) * sizeOf(separator),
  format: (_, [values]) => FORMATTER_WORK * sizeOf(values),
  int: quadraticCost,
  uint: quadraticCost,
  // Converting an international host name to Punycode is quadratic.
  isUri: quadraticCost,
  isUriRef: quadraticCost,
}

/** Makes a function charge its worst case before it runs. */
export function metered(func: CelFunc): CelFunc {
  const { id, name, target, arguments: parameters, result } = func
  const cost = name.startsWith('get') ? timeZoneCost : COSTS[name]
  if (cost === undefined) return func
  const call: CelFunc['call'] = (callId, self, args) => {
    if (args.length !== parameters.length) return undefined
    spendWork(cost(self, args))
    return func.call(callId, self, args)
  }
  return { ...func, id, name, target, arguments: parameters, result, call }
}

function wrap(expr: Expr, name: string, units = 1n): void {
  const constant = {
    ...expr,
    exprKind: { case: 'constExpr', value: { constantKind: { case: 'int64Value', value: units } } },
  }
  expr.exprKind = { case: 'callExpr', value: { function: name, args: [{ ...expr }, constant] } } as Expr['exprKind']
}

function chargeErrors(expr: Expr): void {
  const reserve = { ...expr, exprKind: { case: 'callExpr', value: { function: '@reserve', args: [] } } }
  expr.exprKind = { case: 'callExpr', value: { function: '@refund', args: [reserve, { ...expr }] } } as Expr['exprKind']
}

function chargeOperands(name: string, operands: readonly Expr[]): void {
  for (const [index, operand] of operands.entries()) {
    if (name === '_&&_' || name === '_||_' || (name === '_?_:_' && index === 0)) chargeErrors(operand)
    else if (name === '_[_]') wrap(operand, index === 0 ? '@indexed' : '@size')
    else if (name === 'size') wrap(operand, '@size', BigInt(CHARACTER_WORK))
    else if (!CHEAP_OPERATORS.has(name)) wrap(operand, '@deep')
  }
}

/** Instruments the AST in place and returns its node count. `onCall` receives each function name. */
export function addBudget(expr: Expr | undefined, onCall: (name: string) => void): bigint {
  const all = (parts: readonly (Expr | undefined)[]): bigint =>
    parts.reduce((sum, part) => sum + addBudget(part, onCall), 1n)
  const kind = expr?.exprKind
  switch (kind?.case) {
    case 'selectExpr':
      return all([kind.value.operand])
    case 'listExpr':
      return all(kind.value.elements)
    case 'structExpr': {
      const { entries, messageName } = kind.value
      // `Any` would decode arbitrary bytes on each use, and the JSON types would copy arbitrary values.
      if (/\.(?:Any|Struct|ListValue|Value)$/.test(messageName)) throw new Error(`unsupported type ${messageName}`)
      const keys = entries.flatMap(({ keyKind }) => (keyKind.case === 'mapKey' ? [keyKind.value] : []))
      const nodes = all([...keys, ...entries.map(({ value }) => value)])
      for (const key of keys) wrap(key, '@size')
      return nodes
    }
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
      chargeOperands(name, isQualified || target === undefined ? args : [target, ...args])
      if (name === '_+_') wrap(expr!, '@size')
      return nodes
    }
    case 'constExpr':
    case 'identExpr':
    case undefined:
      return 1n
  }
}
