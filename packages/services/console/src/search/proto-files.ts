/** Decodes records with `.proto` files that a user has uploaded, for topics without a registry. */
import type * as Library from '@ottla/schema'
import type { ProtobufSchema, ProtoMessage } from '@ottla/schema'
import { checkJsonLength, MAX_DECODED_SIZE } from '../filter/too-large.ts'
import type { ProtoFile, SchemaText } from '../record-types.ts'
import type { UndecodedReason } from './schema-texts.ts'

export interface ProtoFileSet {
  /** A hash of the files. */
  readonly id: string
  readonly files: readonly ProtoFile[]
}

/** The full names of the messages for keys and values. null leaves that part to the registry. */
export interface ProtoChoice extends ProtoFileSet, Readonly<Record<'key' | 'value', string | null>> {}

export interface ProtoJob {
  readonly proto?: ProtoChoice | undefined
}

interface NamedMessage {
  readonly schema: ProtobufSchema
  readonly message: ProtoMessage
}

const IMPORT = /(?:^|;)[ \t]*import\s+(?:public\s+|weak\s+)?["']([^"'\n]+)["']/gm

class ProtoFiles {
  readonly id: string
  readonly #library: typeof Library
  readonly #messages = new Map<string, NamedMessage>()

  /** Throws an Error that names the invalid file. */
  constructor(library: typeof Library, { id, files }: ProtoFileSet) {
    this.id = id
    this.#library = library
    for (const file of files) {
      try {
        const schema = library.formats['PROTOBUF']!.parse(file.text, importsOf(file, files)) as ProtobufSchema
        this.#index(schema, schema.parsed.file.package, schema.parsed.file.messageType)
      } catch (error) {
        throw new Error(`${file.name}: ${(error as Error).message}`, { cause: error })
      }
    }
  }

  get messageNames(): string[] {
    return [...this.#messages.keys()].sort()
  }

  /** A Protobuf message never begins with a zero byte, so one that does has the prefix of a registry. */
  decode(bytes: Buffer, name: string): SchemaText | UndecodedReason {
    const { decodeValue, namedSchema, readableText, readIndexes } = this.#library
    try {
      const found = this.#messages.get(name)
      if (found === undefined) throw new Error('the files do not define it')
      if (bytes.length > MAX_DECODED_SIZE) throw new Error('the record is too large')
      const rest = bytes[0] === 0 ? namedSchema(bytes, null)?.frame.rest() : undefined
      if (rest !== undefined) readIndexes(rest)
      const known = { schemaType: 'PROTOBUF', schema: found.schema }
      const value = decodeValue({ known, message: found.message, data: bytes.subarray(rest?.position) })
      checkJsonLength(value)
      return { schema: `Protobuf message ${name}`, text: readableText(value) }
    } catch (error) {
      return { problem: `The data cannot be decoded as ${name}: ${(error as Error).message}.`, replacesRecord: false }
    }
  }

  #index(schema: ProtobufSchema, scope: string, messages: readonly ProtoMessage[]): void {
    for (const message of messages.filter((candidate) => candidate.options?.['mapEntry'] !== true)) {
      const name = scope === '' ? message.name : `${scope}.${message.name}`
      this.#messages.set(name, { schema, message })
      this.#index(schema, name, message.nestedType)
    }
  }
}

/** The transitive imports of a file. A browser reveals no directories, so an import matches a file by its name. */
function importsOf(root: ProtoFile, files: readonly ProtoFile[]): { name: string; schema: string }[] {
  const imported = new Map<string, string>()
  const pending = [root]
  for (const { text } of pending) {
    for (const [, path] of text.matchAll(IMPORT)) {
      const file = files.find(({ name }) => path === name || path!.endsWith(`/${name}`))
      // The parser has the well-known types of Google and Confluent.
      if (file === undefined && !/^(?:google|confluent)\//.test(path!)) {
        throw new Error(`it imports ${path!}, which was not selected`)
      }
      if (file === undefined || file === root || imported.has(path!) || path!.startsWith('google/protobuf/')) continue
      imported.set(path!, file.text)
      pending.push(file)
    }
  }
  return Array.from(imported, ([name, schema]) => ({ name, schema }))
}

/** Decodes one part of a record. Returns null if the user has chosen no message for it. */
export type ProtoDecoder = (part: 'key' | 'value', bytes: Buffer | null) => SchemaText | UndecodedReason | null

let lastFiles: ProtoFiles | null = null

/** Every job of a search carries the same files, so the last result is kept. */
export async function loadProtoFiles(set: ProtoFileSet): Promise<ProtoFiles> {
  const library = await import('@ottla/schema')
  if (lastFiles?.id !== set.id) lastFiles = new ProtoFiles(library, set)
  return lastFiles
}

export async function loadProtoDecoder(choice: ProtoChoice): Promise<ProtoDecoder> {
  const files = await loadProtoFiles(choice)
  return (part, bytes) => (bytes === null || choice[part] === null ? null : files.decode(bytes, choice[part]))
}
