/** Reads the messages of PostgreSQL's plugin `pgoutput`, version 1 of its protocol. */

/** A value in text form, or `undefined` for an unchanged TOAST value, which the log omits. */
export type LogValue = string | null | undefined
export type LogRow = readonly LogValue[]

export interface Relation {
  readonly kind: 'relation'
  readonly id: number
  readonly schema: string
  readonly table: string
  /** The first letter of the replica identity: default, full, index or nothing. */
  readonly identity: string
  readonly columns: readonly RelationColumn[]
}

export interface RelationColumn {
  readonly name: string
  /** The type's OID. */
  readonly type: number
  /** The type modifier (`atttypmod`), such as a varchar's length, or -1. */
  readonly modifier: number
  /** Whether the column is part of the replica identity, and so of before images. */
  readonly isIdentity: boolean
}

/** From `pg_logical_emit_message`. */
export interface EmittedMessage {
  readonly kind: 'message'
  readonly isTransactional: boolean
  readonly prefix: string
  /** Decoded as Latin-1. */
  readonly content: string
}

export interface RowChange {
  readonly kind: 'insert' | 'update' | 'delete'
  readonly relation: number
  /** The whole old row, or only its key. */
  readonly before: LogRow | null
  readonly after: LogRow | null
}

export type LogMessage =
  | { readonly kind: 'begin'; readonly transaction: number; readonly commitUs: bigint }
  | { readonly kind: 'origin'; readonly lsn: bigint; readonly name: string }
  | { readonly kind: 'commit'; readonly end: bigint }
  | { readonly kind: 'truncate'; readonly relations: readonly number[] }
  | EmittedMessage
  | Relation
  | RowChange

/** 2000-01-01 in epoch microseconds. */
export const POSTGRES_EPOCH_US = 946_684_800_000_000n
const CHANGE_KINDS = { I: 'insert', U: 'update', D: 'delete' } as const

/** null for a message that no connector needs. */
export function readMessage(bytes: Buffer): LogMessage | null {
  const cursor = new Cursor(bytes)
  const type = cursor.letter()
  switch (type) {
    case 'B':
      cursor.int64()
      return { kind: 'begin', commitUs: cursor.int64() + POSTGRES_EPOCH_US, transaction: cursor.uint32() }
    case 'O':
      return { kind: 'origin', lsn: cursor.int64(), name: cursor.text() }
    case 'C':
      cursor.letter()
      cursor.int64()
      return { kind: 'commit', end: cursor.int64() }
    case 'M': {
      const isTransactional = cursor.letter() === '\x01'
      cursor.int64()
      return { kind: 'message', isTransactional, prefix: cursor.text(), content: cursor.bytes() }
    }
    case 'R':
      return readRelation(cursor)
    case 'I':
    case 'U':
    case 'D':
      return readChange(CHANGE_KINDS[type], cursor)
    case 'T': {
      const count = cursor.uint32()
      cursor.letter()
      return { kind: 'truncate', relations: Array.from({ length: count }, () => cursor.uint32()) }
    }
    default:
      return null
  }
}

function readRelation(cursor: Cursor): Relation {
  const id = cursor.uint32()
  const schema = cursor.text()
  const table = cursor.text()
  const identity = cursor.letter()
  const columns = Array.from({ length: cursor.uint16() }, () => {
    const isIdentity = cursor.letter() === '\x01'
    return { name: cursor.text(), type: cursor.uint32(), modifier: cursor.int32(), isIdentity }
  })
  return { kind: 'relation', id, schema, table, identity, columns }
}

function readChange(kind: RowChange['kind'], cursor: Cursor): RowChange {
  const relation = cursor.uint32()
  let before: LogRow | null = null
  let after: LogRow | null = null
  while (!cursor.isAtEnd) {
    if (cursor.letter() === 'N') after = cursor.row()
    else before = cursor.row()
  }
  return { kind, relation, before, after }
}

class Cursor {
  readonly #bytes: Buffer
  #position = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  get isAtEnd(): boolean {
    return this.#position === this.#bytes.length
  }

  letter(): string {
    return this.#text(1)
  }

  uint16(): number {
    return this.#bytes.readUInt16BE(this.#skip(2))
  }

  uint32(): number {
    return this.#bytes.readUInt32BE(this.#skip(4))
  }

  int32(): number {
    return this.#bytes.readInt32BE(this.#skip(4))
  }

  int64(): bigint {
    return this.#bytes.readBigInt64BE(this.#skip(8))
  }

  /** Reads a NUL-terminated string. */
  text(): string {
    const text = this.#text(this.#bytes.indexOf(0, this.#position) - this.#position)
    this.#skip(1)
    return text
  }

  bytes(): string {
    return this.#text(this.uint32(), 'latin1')
  }

  row(): LogRow {
    return Array.from({ length: this.uint16() }, () => {
      const kind = this.letter()
      if (kind === 'n') return null
      return kind === 'u' ? undefined : this.#text(this.uint32())
    })
  }

  #text(size: number, encoding: BufferEncoding = 'utf8'): string {
    const start = this.#skip(size)
    return this.#bytes.toString(encoding, start, start + size)
  }

  #skip(size: number): number {
    const start = this.#position
    this.#position += size
    return start
  }
}
