/**
 * A value of a union is usually the plain value of its branch. If the values of two branches can look the same, each
 * value except null is an object that names its branch: `{ Closed: { id: 1 } }` or `{ double: 1 }`.
 */
import { isPlainObject } from '../plain-object.ts'
import { decimalOf } from './logical.ts'
import { type Avro, isNamed, shortName, type Union } from './types.ts'

interface Branches {
  readonly isAmbiguous: boolean
  readonly names: ReadonlyMap<Avro, string>
  /** Includes fully qualified names. */
  readonly byName: ReadonlyMap<string, Avro>
}

const cache = new WeakMap<Union, Branches>()

function branchesOf(union: Union): Branches {
  const found = cache.get(union)
  if (found !== undefined) return found
  const { branches } = union
  const forms = new Set(branches.map(representationOf))
  const hasRecord = branches.some(({ kind }) => kind === 'record')
  const fullNames = branches.map((branch) => (isNamed(branch) ? branch.name : branch.kind))
  const shortNames = fullNames.map(shortName)
  const names = new Set(shortNames).size === branches.length ? shortNames : fullNames
  const result: Branches = {
    isAmbiguous: forms.size < branches.length || (forms.has('map') && hasRecord),
    names: new Map(branches.map((branch, index) => [branch, names[index]!])),
    byName: new Map(
      branches.flatMap((branch, index) => [[names[index]!, branch] as const, [fullNames[index]!, branch] as const]),
    ),
  }
  cache.set(union, result)
  return result
}

const REPRESENTATIONS: Readonly<Record<string, string>> = {
  int: 'number',
  long: 'number',
  float: 'number',
  double: 'number',
  enum: 'string',
  fixed: 'bytes',
}

/** The JavaScript representation of a type's values. */
function representationOf(type: Avro): string {
  if (decimalOf(type) !== null) return 'number'
  if (type.kind !== 'record') return REPRESENTATIONS[type.kind] ?? type.kind
  return `{${type.fields
    .map(({ name }) => name)
    .sort()
    .join()}}`
}

/** The property that holds a value of this branch. null if the value is plain. */
export function wrapperOf(union: Union, branch: Avro): string | null {
  const { isAmbiguous, names } = branchesOf(union)
  return isAmbiguous && branch.kind !== 'null' ? names.get(branch)! : null
}

export function wrapUnion(union: Union, branch: Avro, value: unknown): unknown {
  const name = wrapperOf(union, branch)
  return name === null ? value : { [name]: value }
}

/** The branch that the only property of `value` names, and the value in it. */
export function unwrapUnion(union: Union, value: unknown): readonly [branch: Avro, value: unknown] | null {
  const entries = isPlainObject(value) ? Object.entries(value) : []
  const branch = entries.length === 1 ? branchesOf(union).byName.get(entries[0]![0]) : undefined
  return branch === undefined ? null : [branch, entries[0]![1]]
}
