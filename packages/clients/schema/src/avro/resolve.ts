/** Schema resolution: maps writer fields, symbols and branches to the reader's, once per schema pair. */
import { meteredFind, STEP_WORK, spendWork } from '../work.ts'
import { avroProblems } from './compatibility.ts'
import { type Avro, type Enum, isNamed, type RecordType } from './types.ts'

type Field = RecordType['fields'][number]

interface Fields {
  /** In the order of the bytes. Without `readerField`, the reader skips the field. */
  readonly written: readonly { readonly field: Field; readonly readerField: Field | undefined }[]
  /** The fields that only the reader has. */
  readonly missing: readonly Field[]
}

/** Memoizes weakly, so a result is collected with either schema. */
export function memoizePair<W extends object, R extends object, T>(
  resolve: (writer: W, reader: R) => T,
): (writer: W, reader: R) => T {
  const byReader = new WeakMap<R, WeakMap<W, T>>()
  return (writer, reader) => {
    let byWriter = byReader.get(reader)
    if (byWriter === undefined) byReader.set(reader, (byWriter = new WeakMap()))
    let result = byWriter.get(writer)
    if (result === undefined) byWriter.set(writer, (result = resolve(writer, reader)))
    return result
  }
}

export const resolveFields: (writer: RecordType, reader: RecordType) => Fields = memoizePair((writer, reader) => {
  if (reader === writer) return { written: writer.fields.map((field) => ({ field, readerField: field })), missing: [] }
  const written = writer.fields.map((field) => ({
    field,
    readerField: meteredFind(reader.fields, ({ name, aliases }) => name === field.name || aliases.includes(field.name)),
  }))
  spendWork(STEP_WORK * reader.fields.length)
  const known = new Set(written.map(({ readerField }) => readerField))
  return { written, missing: reader.fields.filter((field) => !known.has(field)) }
})

/** Returns the reader's symbol for each one of the writer. */
export const resolveSymbols: (writer: Enum, reader: Enum) => readonly string[] = memoizePair((writer, reader) => {
  spendWork(writer.symbols.length + reader.symbols.length)
  const known = new Set(reader.symbols)
  return writer.symbols.map((symbol) => (known.has(symbol) ? symbol : (reader.default ?? symbol)))
})

/** Prefers an exact type match to a promotion. Throws TypeError if no branch matches. */
export const resolveBranch: (writer: Avro, reader: Avro & { readonly kind: 'union' }) => Avro = memoizePair(
  (writer, { branches }) => {
    const fitting = branches.filter((branch) => avroProblems(branch, writer).length === 0)
    const sameKind = fitting.filter(({ kind }) => kind === writer.kind)
    const best =
      sameKind.find((branch) => isNamed(branch) && isNamed(writer) && branch.name === writer.name) ??
      sameKind[0] ??
      fitting[0]
    if (best === undefined) throw new TypeError(`the reader schema does not accept the type ${writer.kind}`)
    return best
  },
)
