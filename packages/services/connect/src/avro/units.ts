import { type Avro, haveSameUnit, unitName } from '@ottla/schema/avro'
import { DataError } from '../errors.ts'

/**
 * With `use.latest.version` or `use.schema.id`, values of the type `own` are written under the type `stored`. Throws
 * DataError if a decimal or a time would then mean something else.
 */
export function checkUnits(own: Avro, stored: Avro, path = 'the value'): void {
  if (own.kind === 'union') {
    for (const branch of own.branches) checkUnits(branch, stored, path)
  } else if (stored.kind === 'union') {
    const sameKind = stored.branches.filter(({ kind }) => kind === own.kind)
    const sameName = sameKind.filter((branch) => 'name' in branch && 'name' in own && branch.name === own.name)
    const [branch] = [...sameName, ...sameKind, ...stored.branches.filter(({ kind }) => kind !== 'null')]
    if (branch !== undefined) checkUnits(own, branch, path)
  } else if (own.kind === 'array' && stored.kind === 'array') {
    checkUnits(own.items, stored.items, path)
  } else if (own.kind === 'map' && stored.kind === 'map') {
    checkUnits(own.values, stored.values, path)
  } else if (own.kind === 'record' && stored.kind === 'record') {
    const types = new Map(stored.fields.map(({ name, type }) => [name, type]))
    for (const { name, type } of own.fields) {
      if (types.has(name)) checkUnits(type, types.get(name)!, name)
    }
  } else if (!haveSameUnit(own, stored)) {
    throw new DataError(`${path} has type ${unitName(own)}, but the registered schema expects ${unitName(stored)}`)
  }
}
