/** The settings of the source that change the types of columns. */
import { exactNumber } from '../../converters/simple.ts'
import type { Schema } from '../../data/schema.ts'
import { floorDiv, isoDate, isoTimeOfDay, parseEpochMicros } from '../debezium/times.ts'
import { integerOf } from '../debezium/types.ts'
import type { Column } from './database.ts'
import type { SourceConfig } from './source-config.ts'
import { type DatabaseZone, timeOfDay } from './times.ts'

/** Converts a timestamp to epoch microseconds. */
export function toInstant({ time }: Column, raw: unknown, zone: DatabaseZone): bigint {
  const us = parseEpochMicros(String(raw))
  return time === 'local' ? zone.instant(us) : us
}

export function mappedColumn(column: Column, config: SourceConfig, zone: DatabaseZone): Column {
  const typed = (type: Schema['type'], read: Column['read']): Column => ({
    ...column,
    schema: { type, optional: true },
    read,
  })
  if (column.numeric !== undefined) {
    const type = numericType(column.numeric, config)
    return type === null
      ? column
      : typed(type, (raw) => (type === 'double' ? Number(raw) : exactNumber(BigInt(String(raw)))))
  }
  if (column.time === undefined) return column
  const dateOf = (us: bigint): Date => new Date(Number(floorDiv(us, 1000n)))
  // Zero dates remain null, and invalid dates are left for the converter to reject.
  const ifValid = (read: Column['read']) => (raw: unknown) => {
    const plain = column.read(raw) as Date | null
    return plain === null || (Number.isNaN(plain.getTime()) && isLogical) ? plain : read(raw)
  }
  const granularity = config['timestamp.granularity']
  const isLogical = granularity === 'connect_logical' || column.time === 'clock'
  if (isLogical && (column.time === 'instant' || config['db.timezone'] === 'UTC')) return column
  if (column.time === 'clock') {
    const instant = (raw: unknown): bigint => zone.instant(BigInt((column.read(raw) as Date).getTime()) * 1000n)
    return { ...column, read: ifValid((raw) => dateOf(timeOfDay(instant(raw)))) }
  }
  const us = (raw: unknown): bigint => toInstant(column, raw, zone)
  if (isLogical) return { ...column, read: ifValid((raw) => dateOf(us(raw))) }
  const isNanos = granularity.startsWith('nanos')
  const count = (raw: unknown): bigint => us(raw) * (isNanos ? 1000n : 1n)
  if (granularity.endsWith('_long')) {
    return typed(
      'int64',
      ifValid((raw) => integerOf(count(raw), 64)),
    )
  }
  const iso = (local: bigint): string => `${isoDate(local)}T${isoTimeOfDay(local, 6)}${isNanos ? '000' : ''}`
  return typed(
    'string',
    ifValid((raw) => (granularity.includes('iso') ? iso(zone.local(us(raw))) : String(count(raw)))),
  )
}

/** Returns null if the type is unchanged. */
function numericType(
  { precision, scale }: NonNullable<Column['numeric']>,
  config: SourceConfig,
): Schema['type'] | null {
  const isOlder = config['numeric.mapping'] === 'none' && config['numeric.precision.mapping']
  const mapping = isOlder ? 'precision_only' : config['numeric.mapping']
  if (mapping === 'none') return null
  if (scale > 0) {
    return mapping === 'best_fit_eager_double' || (mapping === 'best_fit' && precision <= 18) ? 'double' : null
  }
  if (precision > 18) return null
  return precision > 9 ? 'int64' : precision > 4 ? 'int32' : precision > 2 ? 'int16' : 'int8'
}
