/** A persistent query does not decrypt, so it can copy an encrypted field, but not compute with it. */
import { encryptedFields, type KnownSchema } from '@ottla/schema'
import { type Expression, expressionsOf, type Select } from '../language/syntax.ts'
import { LossError, type Tolerances } from '../losses.ts'

/** Their results do not depend on the content of an argument. */
const COPYING_CALLS = [
  '->',
  'struct',
  'is null',
  'coalesce',
  'ifnull',
  'count',
  'first',
  'last',
  'earliest_by_offset',
  'latest_by_offset',
  'collect_list',
]

/** Returns a function that receives the schema of each record, and throws LossError. */
export function createCiphertextCheck(select: Select, { usesCiphertext }: Tolerances): (known: KnownSchema) => void {
  if (usesCiphertext === true) return () => {}
  const operands = expressionsOf(select).flatMap((expression) =>
    expression.type === 'call' && (expression.isDistinct || !COPYING_CALLS.includes(expression.name))
      ? expression.args
      : [],
  )
  const names = new Set([...operands, ...select.groupBy, ...select.partitionBy].flatMap(fieldNamesOf))
  return (known) => {
    if (names.size === 0 || known.ruleSet == null) return
    const field = encryptedFields(known).encrypted.find((name) => names.has(name.toUpperCase()))
    if (field === undefined) return
    throw new LossError(
      'usesCiphertext',
      `a persistent query sees only the ciphertext of ${field}, so it can copy that field, but not filter, group or compute with it`,
    )
  }
}

/** The upper-case names of the fields whose value the expression may have. */
function fieldNamesOf(expression: Expression): string[] {
  if (expression.type === 'column') return [expression.path.at(-1)!.toUpperCase()]
  if (expression.type !== 'call') return []
  if (expression.name === '->') return [expression.names![0]!.text.toUpperCase()]
  return ['coalesce', 'ifnull'].includes(expression.name) ? expression.args.flatMap(fieldNamesOf) : []
}
