/** The binary layouts of rows and groups in internal topics and stores. A change needs a new dialect version. */
import { crc32c, setField } from '@ottla/base'
import type { Serde } from '@ottla/client'
import { hasRawKey, nonKeyColumns, type Source } from '../catalog/source.ts'
import { SqlError } from '../errors.ts'
import type { Value } from '../language/syntax.ts'
import type { Contribution, GroupState } from './group.ts'
import type { ScanNode } from './logical.ts'
import type { JsonObject, Row, Rows } from './row.ts'
import type { Change } from './table-versions.ts'
import { type Codec, readValue, readValues, serdeOf, writeValue, writeValues } from './value-codec.ts'

export interface SourceSerdes {
  readonly row: Serde<Row>
  readonly change: Serde<Change>
  /** For tuples that end with this source. */
  readonly rows: Serde<Rows>
}

/** By source index. */
export function sourceSerdes(scans: readonly ScanNode[], sources: readonly Source[]): SourceSerdes[] {
  const codecs = scans.map(({ sourceIndex, columns }) => rowCodec(sources[sourceIndex]!, columns))
  return codecs.map((codec, sourceIndex) => {
    const joined = codecs.slice(0, sourceIndex + 1)
    return {
      row: serdeOf(codec) as Serde<Row>,
      change: serdeOf<Change>({
        write: (writer, [id, row, captureTime]) => {
          writeValue(writer, id)
          codec.write(writer, row)
          writeValue(writer, captureTime)
        },
        read: (reader) => [
          readValue(reader) as string,
          codec.read(reader),
          (readValue(reader) as number | null) ?? undefined,
        ],
      }),
      rows: serdeOf<Rows>({
        write: (writer, rows) => {
          for (let at = 0; at < joined.length; at++) joined[at]!.write(writer, rows[at]!)
        },
        read: (reader) => joined.map(({ read }) => read(reader)),
      }),
    }
  })
}

const OPTIONAL_FIELDS = ['keyBytes', 'recordTime', 'captureTime', 'window', 'headers', 'size'] as const

function rowCodec(source: Source, columns: readonly string[] | null): Codec<Row | null> {
  const valueCodec: Codec<Value> = hasRawKey(source)
    ? { write: writeValue, read: readValue }
    : columnsCodec(source, columns)
  // A join reads the id only of the rows that it looks up.
  const needsId = source.kind === 'table' || hasRawKey(source)
  return {
    write: (writer, row) => {
      writeValue(writer, row && row.time)
      if (row === null) return
      writer.long(row.partition)
      writer.long(row.offset)
      writeValue(writer, needsId ? row.id : null)
      writeValues(writer, row.key)
      valueCodec.write(writer, row.value)
      for (const name of OPTIONAL_FIELDS) writeValue(writer, row[name] as Value | undefined)
    },
    read: (reader) => {
      const time = readValue(reader) as number | null
      if (time === null) return null
      const partition = reader.long() as number
      const offset = reader.long() as number
      const id = readValue(reader) as string | null
      const key = readValues(reader)
      const row: Row = { id, value: valueCodec.read(reader), time, partition, offset, key }
      for (const name of OPTIONAL_FIELDS) {
        const field = readValue(reader)
        if (field !== null) Object.assign(row, { [name]: field })
      }
      return row
    },
  }
}

/**
 * Stored rows outlive their list of columns: a replacement uses others, and a script infers them again on each run. As
 * in Protobuf, each value follows the id of its column. Unknown ids are skipped, and missing columns are null.
 */
function columnsCodec(source: Source, kept: readonly string[] | null): Codec<Value> {
  const declared = nonKeyColumns(source).map(({ name }) => name)
  checkColumnIds(declared)
  const names = kept ?? declared
  const ids = names.map(columnId)
  const namesById = new Map(ids.map((id, index) => [id, names[index]!]))
  const allNull: JsonObject = Object.fromEntries(names.map((name) => [name, null]))
  return {
    write: (writer, value) => {
      writeValue(writer, value === null ? null : names.length)
      if (value === null) return
      for (let at = 0; at < names.length; at++) {
        writer.int32(ids[at]!)
        writeValue(writer, (value as JsonObject)[names[at]!])
      }
    },
    read: (reader) => {
      const count = readValue(reader) as number | null
      if (count === null) return null
      const columns = { ...allNull }
      for (let at = 0; at < count; at++) {
        const name = namesById.get(reader.int32())
        const value = readValue(reader)
        if (name !== undefined) setField(columns, name, value)
      }
      return columns
    },
  }
}

/** A checksum of the name, which needs no stored mapping. */
function columnId(name: string): number {
  return crc32c(Buffer.from(name)) | 0
}

function checkColumnIds(names: readonly string[]): void {
  const namesById = new Map<number, string>()
  for (const name of names) {
    const id = columnId(name)
    if (namesById.has(id)) {
      throw new SqlError(
        `columns ${namesById.get(id)} and ${name} cannot be stored together, because their names have the same checksum. Rename one in a preceding query`,
      )
    }
    namesById.set(id, name)
  }
}

/** Positions suffice here, because a replacement must keep the keys and the order of the aggregates. */
export const contributionSerde: Serde<Contribution> = serdeOf<Contribution>({
  write: (writer, { values, args }) => {
    writeValues(writer, values)
    writeValues(writer, args)
  },
  read: (reader) => ({ values: readValues(reader), args: readValues(reader) }),
})

export const groupStateSerde: Serde<GroupState> = serdeOf<GroupState>({
  write: (writer, { values, states, rowCount, wasShown }) => {
    writeValues(writer, values)
    writeValues(writer, states)
    writeValue(writer, rowCount)
    writeValue(writer, wasShown)
  },
  read: (reader) => ({
    values: readValues(reader),
    states: readValues(reader),
    rowCount: (readValue(reader) as number | null) ?? undefined,
    wasShown: readValue(reader) === true,
  }),
})
