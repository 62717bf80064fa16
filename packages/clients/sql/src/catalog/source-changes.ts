import { isWidening, typeText } from '../types/type.ts'
import { type Column, type Encoding, hasRawKey, keyColumns, nonKeyColumns, type Source } from './source.ts'

/** Something that a replacement must preserve. */
export interface Trait {
  readonly name: string
  /** Empty if there is none. */
  readonly text: string
  /** Compared instead of `text`, if there are several ways to write the same thing. */
  readonly identity?: string
}

/** Describes the first difference between two lists of the same traits, or returns null. */
export function describeChange(before: readonly Trait[], after: readonly Trait[]): string | null {
  for (const [index, old] of before.entries()) {
    const { text, identity = text } = after[index]!
    if ((old.identity ?? old.text) !== identity) {
      return `${old.name} would change from ${old.text || 'none'} to ${text || 'none'}`
    }
  }
  return null
}

/** Why existing records, and queries planned with `before`, do not fit `after`. null if it adds or widens columns. */
export function incompatibleSourceChange(before: Source, after: Source): string | null {
  const widened = { ...before, columns: before.columns.map((column) => widenColumn(column, after)) }
  return describeChange(traitsOf(widened), traitsOf(after)) ?? incompatibleColumnChange(widened, after)
}

/** A query must also keep the bytes of its keys, or its rows would change partition and escape compaction. */
export function incompatibleSinkChange(before: Source, after: Source): string | null {
  const trait = (source: Source): Trait => {
    const { name, text } = keyTrait(source)
    return { name, text, identity: source.key.format === 'JSON' ? text.replaceAll(' INTEGER', ' BIGINT') : text }
  }
  return incompatibleSourceChange(before, after) ?? describeChange([trait(before)], [trait(after)])
}

function widenColumn(column: Column, after: Source): Column {
  const { type } = after.columns.find(({ name }) => name === column.name) ?? column
  // This format stores INT in four bytes and BIGINT in eight.
  const hasFixedWidth = (column.role === 'key' ? after.key : after.value).format === 'KAFKA'
  return !hasFixedWidth && isWidening(column.type, type) ? { ...column, type } : column
}

function keyTrait(source: Source): Trait {
  return { name: 'the key', text: hasRawKey(source) ? '' : keyColumns(source).map(columnText).join(', ') }
}

function traitsOf(source: Source): Trait[] {
  const { kind, isReadOnly, topic, key, value, window, timestamp } = source
  const { schemaId: _evolves, ...valueEncoding } = value
  return [
    { name: 'the kind', text: isReadOnly ? `source ${kind}` : kind },
    { name: 'the topic', text: topic },
    keyTrait(source),
    { name: 'the key format', text: encodingText(key) },
    { name: 'the value format', text: encodingText(valueEncoding) },
    { name: 'the window', text: window === null ? '' : `${window.type} (${window.sizeMs} ms)` },
    { name: 'DEDUPLICATE', text: String(source.isDeduplicated === true) },
    { name: 'the timestamp column', text: timestamp?.column ?? '' },
    { name: 'the timestamp format', text: timestamp?.pattern ?? '' },
  ]
}

function incompatibleColumnChange(before: Source, after: Source): string | null {
  const names = new Set(after.columns.map(({ name }) => name))
  const removed = before.columns.find(({ name }) => !names.has(name))
  if (removed !== undefined) return `column ${removed.name} would be removed`
  if (before.value.format === 'AUTO') return null
  const oldColumns = nonKeyColumns(before)
  const newColumns = nonKeyColumns(after)
  for (const [index, old] of oldColumns.entries()) {
    const column = newColumns[index]
    // Protobuf's field numbers and `insert into ... values` depend on the position.
    if (column?.name !== old.name) return `column ${old.name} would move, but new columns must come last`
    if (columnText(column) !== columnText(old)) {
      return `column ${columnText(old)} would change to ${columnText(column)}`
    }
  }
  const added = newColumns[oldColumns.length]
  if (added !== undefined && before.value.format === 'DELIMITED') {
    return `the existing DELIMITED records have no field for the new column ${added.name}`
  }
  return null
}

function columnText({ name, type, role, header = '' }: Column): string {
  return `${name} ${typeText(type)}${role === 'header' ? ` HEADER(${header})` : ''}`
}

function encodingText({
  format,
  delimiter = ',',
  isUnwrapped,
  isEnvelope,
  schemaName,
  schemaId,
  nulls,
}: Encoding): string {
  const details = [
    delimiter !== ',' && `delimiter '${delimiter}'`,
    isUnwrapped === true && 'unwrapped',
    isEnvelope === true && 'change events',
    schemaName,
    schemaId !== undefined && `schema ${schemaId}`,
    nulls !== 'lost' && nulls,
  ].filter(Boolean)
  return details.length === 0 ? format : `${format} (${details.join(', ')})`
}
