/**
 * protobufjs is written for trusted files. It rebuilds a message's field index after every field, and repeatedly scans
 * reserved ranges, options and namespaces, so a small file can occupy it for minutes. This module charges that work to
 * the budget before the library performs it.
 */
import protobuf from 'protobufjs'
import { SchemaError } from '../format.ts'
import { spendWork } from '../work.ts'

const TOKEN_WORK = 100
/** To search one namespace for a name, and cache the result. */
const LOOKUP_WORK = 100
/**
 * To index one field again. V8 stores sparse field numbers in a slower dictionary. Dense ones are charged a third of
 * their cost, so that generated messages with 3,000 fields fit the budget.
 */
const INDEX_WORK = { dense: 3, sparse: 25, none: 0 }
/** A package or message name is repeated in the full name of everything inside it. */
const MAX_NAME_LENGTH = 500

/** What has been declared so far between a pair of braces. */
interface Block {
  index: keyof typeof INDEX_WORK
  fields: number
  options: number
  reservedTokens: number
}

const newBlock = (index: Block['index']): Block => ({ index, fields: 0, options: 0, reservedTokens: 0 })
const countParts = (name: string): number => name.split('.').length

/** Parses files into one root. Its methods throw SchemaError when the current budget is exhausted. */
export class BoundedParser {
  readonly root: protobuf.Root = new protobuf.Root()
  /** Files of one package share their options, and all extensions may belong to one message. */
  readonly #topLevel = newBlock('none')
  readonly #extensions = newBlock('sparse')
  #namespaces = 1
  #maxExtendeeParts = 1

  parse(text: string): protobuf.IParserResult {
    this.#chargeFile(text)
    return protobuf.parse(text, this.root, { keepCase: true })
  }

  /** Qualifies all type names first, because the library searches the whole tree for a relative one. */
  resolve(): void {
    this.#qualifyNames(this.root)
    this.root.resolveAll()
  }

  #chargeFile(text: string): void {
    const blocks: Block[] = []
    const resolvedExtensions = this.#extensions.fields - this.root.deferred.length
    for (const statement of statementsOf(text)) {
      const [keyword, name = ''] = statement
      const block = blocks.at(-1) ?? this.#topLevel
      chargeStatement(statement, block)
      if (keyword === 'package') this.#namespaces += countParts(name)
      if (keyword === 'extend') {
        this.#maxExtendeeParts = Math.max(this.#maxExtendeeParts, countParts(statement.join('')))
      }
      if (block === this.#extensions) spendWork(this.#searchWork(this.#maxExtendeeParts))
      if (statement.at(-1) === '}') blocks.pop()
      if (statement.at(-1) !== '{') continue

      if (keyword === 'oneof') blocks.push(block)
      else if (keyword === 'extend') blocks.push(this.#extensions)
      else blocks.push(newBlock(keyword === 'enum' ? 'none' : 'dense'))
      this.#namespaces++
      // Each new type makes the library retry all unresolved extensions, mostly from its caches.
      spendWork(((this.#extensions.fields - resolvedExtensions) * this.#searchWork(this.#maxExtendeeParts)) / 20)
    }
  }

  /** The library may visit each namespace with each suffix of the name, which it copies. */
  #searchWork(nameParts: number): number {
    return this.#namespaces * (LOOKUP_WORK + 10 * nameParts ** 2)
  }

  #qualifyNames(object: protobuf.ReflectionObject): void {
    if (object instanceof protobuf.Field && !Object.hasOwn(protobuf.types.basic, object.type)) {
      object.type = this.#qualify(object.type, (object.declaringField ?? object).parent!)
    }
    if (object instanceof protobuf.Service) {
      for (const method of object.methodsArray) {
        method.requestType = this.#qualify(method.requestType, object)
        method.responseType = this.#qualify(method.responseType, object)
      }
    }
    if (object instanceof protobuf.Type) {
      for (const field of object.fieldsArray) this.#qualifyNames(field)
    }
    if (object instanceof protobuf.Namespace) {
      for (const child of object.nestedArray) this.#qualifyNames(child)
    }
  }

  #qualify(name: string, scope: protobuf.Namespace): string {
    let type = name.startsWith('.') ? findInScope(name.slice(1), this.root) : findInScope(name, scope)
    if (type === null) {
      // The library also accepts names that are not in scope, and reports unknown ones.
      spendWork(this.#searchWork(countParts(name)))
      type = scope.lookupTypeOrEnum(name)
    }
    const { fullName } = type
    spendWork(fullName.length * countParts(fullName))
    // The library lists an enum's values to find each field's default.
    if (type instanceof protobuf.Enum) spendWork(10 * Object.keys(type.values).length)
    return fullName
  }
}

/** Searches from the innermost scope outwards. */
function findInScope(name: string, innermost: protobuf.Namespace): protobuf.Type | protobuf.Enum | null {
  const parts = name.split('.')
  for (let scope: protobuf.Namespace | null = innermost; scope !== null; scope = scope.parent) {
    spendWork(10 * parts.length)
    let found: protobuf.ReflectionObject | null = scope
    for (const part of parts) found = found instanceof protobuf.Namespace ? found.get(part) : null
    if (found instanceof protobuf.Type || found instanceof protobuf.Enum) return found
  }
  return null
}

function chargeStatement(statement: readonly string[], block: Block): void {
  const assignments = statement.filter((token) => token === '=').length
  // Each option is searched among the earlier ones.
  spendWork(assignments ** 2)
  if (statement[0] === 'option') {
    spendWork(2 * block.options++)
  } else if (statement[0] === 'reserved') {
    block.reservedTokens += statement.length
  } else if (assignments > 0) {
    const isDense = Number(statement[statement.indexOf('=') + 1]) <= 2 * block.fields + 100
    if (block.index === 'dense' && !isDense) block.index = 'sparse'
    spendWork(INDEX_WORK[block.index] * block.fields++ + block.reservedTokens)
  }
}

/** Yields the tokens up to and including each `;`, `{` or `}`. An option's `{...}` value stays in its statement. */
function* statementsOf(text: string): Generator<string[]> {
  const tokens = protobuf.tokenize(text, false)
  let statement: string[] = []
  let optionDepth = 0
  for (let token = tokens.next(); token !== null; token = tokens.next()) {
    if (token === '"' || token === "'") {
      // The content and the closing quote.
      tokens.next()
      tokens.next()
    } else if (token.length > MAX_NAME_LENGTH) {
      throw new SchemaError('TOO_COMPLEX', `a name in the schema exceeds ${MAX_NAME_LENGTH} characters`)
    }
    spendWork(TOKEN_WORK)
    if (token === '{' && (optionDepth > 0 || statement.at(-1) === '=')) optionDepth++
    statement.push(token)
    if (optionDepth > 0) {
      // Each entry of the value copies the entries before it.
      spendWork(statement.length / 10)
      if (token === '}') optionDepth--
    } else if (token === ';' || token === '{' || token === '}') {
      yield statement
      statement = []
    }
  }
  yield statement
}
