/** Groups the column types of PostgreSQL and MySQL. Within a kind, a type only needs widening: see widening.ts. */

const KINDS: Readonly<Record<string, RegExp>> = {
  number: /^(?:(?:tiny|small|medium|big)?int|integer|numeric|decimal|real|float|double(?: precision)?)$/,
  boolean: /^boolean$/,
  text: /^(?:(?:tiny|medium|long)?text|(?:var)?char|character(?: varying)?)$/,
  bytes: /^(?:bytea|(?:tiny|medium|long)?blob|(?:var)?binary)$/,
  bits: /^(?:varbit|bit(?: varying)?)$/,
  date: /^date$/,
  time: /^time(?: without time zone)?$/,
  zonedTime: /^time(?:tz| with time zone)$/,
  timestamp: /^(?:datetime|timestamp(?: without time zone)?)$/,
  zonedTimestamp: /^timestamp(?:tz| with time zone)$/,
  interval: /^interval$/,
  json: /^jsonb?$/,
  uuid: /^uuid$/,
}
const ALIASES: Readonly<Record<string, string>> = { int: 'integer', decimal: 'numeric' }
/** The types that MySQL and MariaDB report for columns that were declared with another name. */
const STORED_TYPES: Readonly<Record<string, string>> = { BOOLEAN: 'tinyint', JSON: 'longtext' }
/** Arrays are not widened by value, so these may take only the elements that they cannot round. */
const ROUNDING_ARRAYS: Readonly<Record<string, readonly string[]>> = {
  'real[]': ['smallint[]'],
  'double precision[]': ['smallint[]', 'integer[]', 'real[]'],
  'date[]': [],
}

/** Between these kinds, a database either preserves a value, after widening if necessary, or rejects it. */
const RELATED_KINDS: readonly (readonly string[])[] = [
  ['number', 'boolean', 'bits'],
  ['date', 'timestamp', 'zonedTimestamp'],
  ['time', 'zonedTime', 'interval'],
]

/** null for other types, such as enums. Arrays are never widened, so each array of numbers is a kind of its own. */
function kindOf(type: string): string | null {
  const name = type.toLowerCase().replace(/[([].*/, '')
  const kind = Object.keys(KINDS).find((candidate) => KINDS[candidate]!.test(name)) ?? null
  if (kind === null || !type.endsWith('[]')) return kind
  return `${kind === 'number' ? (ALIASES[name] ?? name) : kind}[]`
}

/** `assignable`: a user may have chosen this column type for such values. */
export function compareKinds(columnType: string, valueType: string): 'same' | 'assignable' | 'incompatible' {
  const [column, value] = [kindOf(columnType), kindOf(valueType)]
  if (column === null || value === null) return 'assignable'
  if (column === value || STORED_TYPES[valueType] === columnType) return 'same'
  return isAssignable(column, value) ? 'assignable' : 'incompatible'
}

function isAssignable(column: string, value: string): boolean {
  const kinds = [column, value]
  if (kinds.includes('bytes')) return false
  if (value.endsWith('[]')) {
    return ROUNDING_ARRAYS[column]?.includes(value) ?? (column.endsWith('[]') || column === 'json')
  }
  return kinds.includes('text') || RELATED_KINDS.some((related) => kinds.every((kind) => related.includes(kind)))
}
