import type { NamedSchema, Problem, Schema, SchemaFormat } from '../format.ts'
import { checkSize } from '../size.ts'
import { withBudget } from '../work.ts'
import { protoProblems } from './compatibility.ts'
import { fromSerialized, type ParsedProto, parseProto, toSerialized } from './parse.ts'
import { writeProto } from './write.ts'

export class ProtobufSchema implements Schema {
  readonly parsed: ParsedProto
  readonly text: string

  constructor(text: string, parsed: ParsedProto) {
    this.text = text
    this.parsed = parsed
  }

  get normalized(): string {
    return writeProto(this.parsed.file)
  }

  /** Ignores comments and whitespace. */
  get identity(): string {
    return this.normalized
  }

  /** `serialized` is the descriptor in base64. */
  textAs(format: string): string | null {
    return format === 'serialized' ? toSerialized(this.parsed.file) : null
  }

  problemsReading(writer: Schema): readonly Problem[] {
    return withBudget('the comparison', () => protoProblems(this.parsed, (writer as ProtobufSchema).parsed))
  }
}

export function isProtobuf(schema: Schema): schema is ProtobufSchema {
  return schema instanceof ProtobufSchema
}

const MAX_STATEMENTS = 10_000
const MAX_PARSE_WORK = 20_000_000
/** Schemas that another registry has accepted should stay readable. */
const MAX_STORED_PARSE_WORK = 10 * MAX_PARSE_WORK

function countStatements(text: string): number {
  return text.length - text.replaceAll(/[;{]/g, '').length
}

export const protobufFormat: SchemaFormat = {
  parse: (given: string, references: readonly NamedSchema[], isStored = false): ProtobufSchema => {
    checkSize(given, references, MAX_STATEMENTS, countStatements)
    const file = fromSerialized(given)
    const text = file === null ? given : writeProto(file)
    if (file !== null) checkSize(text, references, MAX_STATEMENTS, countStatements)
    return new ProtobufSchema(
      text,
      withBudget('parsing', () => parseProto(text, references), isStored ? MAX_STORED_PARSE_WORK : MAX_PARSE_WORK),
    )
  },
}
