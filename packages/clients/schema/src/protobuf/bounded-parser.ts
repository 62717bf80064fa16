/**
 * protobufjs is written for trusted files, and offers no hooks. It rebuilds a message's field index after every field,
 * and scans all reserved ranges and all namespaces again and again, so a small file can occupy it for minutes.
 */
import protobuf from 'protobufjs'
import { SchemaError } from '../format.ts'
import { spend, withBudget } from '../work.ts'

const MAX_PARSE_WORK = 20_000_000
/** Schemas that another registry or an earlier version has accepted should stay readable. */
const MAX_STORED_PARSE_WORK = 10 * MAX_PARSE_WORK
const LOOKUP_WORK = 100
const TOKEN_WORK = 100
/** A package or message name is repeated in the full name of everything inside it. */
const MAX_NAME_LENGTH = 500

type Method<T> = (this: T, ...args: unknown[]) => unknown
type IndexedType = protobuf.Type & { _fieldsById: protobuf.Type['fieldsById'] | null }

/** Wraps a method of the library, and returns a function that restores it. */
function intercept<T extends object>(
  prototype: T,
  name: string,
  around: (self: T, proceed: () => unknown, args: unknown[]) => unknown,
): () => void {
  const original = Reflect.get(prototype, name) as Method<T>
  Reflect.set(prototype, name, function (this: T, ...args: unknown[]) {
    return around(this, () => original.apply(this, args), args)
  })
  return () => void Reflect.set(prototype, name, original)
}

function charge<T extends object>(prototype: T, name: string, costOf: (self: T) => number): () => void {
  return intercept(prototype, name, (self, proceed) => {
    spend(costOf(self))
    return proceed()
  })
}

function keepFieldIndex(type: protobuf.Type, add: () => unknown, [added]: unknown[]): unknown {
  const index = type.fieldsById
  const result = add()
  if (added instanceof protobuf.Field && type.fields[added.name] === added) index[added.id] = added
  ;(type as IndexedType)._fieldsById = index
  return result
}

/** A name that a namespace neither declares nor has cached is searched among all its children. */
function meterLookup(namespace: protobuf.Namespace, lookup: () => unknown, [path, fullPath]: unknown[]): unknown {
  const isDeclared = namespace.get((path as string[])[0]!) !== null
  // Most messages have no children. Skipping their caches keeps large ordinary files within the budget.
  if (!isDeclared && namespace.nested === undefined) return null
  const isCached = Object.hasOwn(Reflect.get(namespace, '_lookupCache') as object, fullPath as string)
  spend(LOOKUP_WORK + (isDeclared || isCached ? 0 : 10 * namespace.nestedArray.length))
  return lookup()
}

const reservedCost = ({ reserved }: protobuf.Type | protobuf.Enum): number => 2 * (reserved?.length ?? 0)

/** Charges the work that no method reveals: each entry of an option's `{...}` value copies the entries before it. */
export function chargeTokens(text: string): void {
  const tokens = protobuf.tokenize(text, false)
  let previous = ''
  let optionDepth = 0
  let optionTokens = 0
  for (let token = tokens.next(); token !== null; previous = token, token = tokens.next()) {
    if (token === '"' || token === "'") {
      // The content and the closing quote.
      tokens.next()
      tokens.next()
    } else if (token.length > MAX_NAME_LENGTH) {
      throw new SchemaError('TOO_COMPLEX', `the schema has a name of more than ${MAX_NAME_LENGTH} characters`)
    }
    if (token === '{' && (optionDepth > 0 || previous === '=')) optionDepth++
    else if (token === '}' && optionDepth > 0) optionDepth--
    optionTokens = optionDepth > 0 ? optionTokens + 1 : 0
    spend(TOKEN_WORK + optionTokens / 10)
  }
}

/**
 * Runs synchronous calls into the library under a work budget. The library is unchanged afterwards, so an application
 * that shares it is not affected. Throws SchemaError.
 */
export function withBoundedParser<T>(isStored: boolean, parse: () => T): T {
  const restores = [
    intercept(protobuf.Type.prototype, 'add', keepFieldIndex),
    charge(protobuf.Type.prototype, 'isReservedId', reservedCost),
    charge(protobuf.Enum.prototype, 'isReservedId', reservedCost),
    intercept(protobuf.Namespace.prototype, '_lookupImpl', meterLookup),
    charge(
      protobuf.ReflectionObject.prototype,
      'setParsedOption',
      ({ parsedOptions }) => 2 * (parsedOptions?.length ?? 0),
    ),
  ]
  try {
    return withBudget('parsing', parse, isStored ? MAX_STORED_PARSE_WORK : MAX_PARSE_WORK)
  } finally {
    for (const restore of restores) restore()
  }
}
