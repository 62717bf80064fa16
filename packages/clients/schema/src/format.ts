/** Stable across versions, unlike messages. docs/schema-registry.md describes each code. */
export type SchemaErrorCode =
  | 'INVALID_SCHEMA'
  | 'TOO_COMPLEX'
  | 'INVALID_USAGE'
  | 'WRONG_FORMAT'
  | 'NO_REGISTRY'
  | 'REGISTRY_FAILED'
  | 'INVALID_RULE'
  | 'RULE_FAILED'
  | 'NO_KEY'
  | 'ENCRYPTION_FAILED'
  | 'DEAD_LETTER_FAILED'

/** A schema is invalid or unavailable, or its data contract cannot be applied. */
export class SchemaError extends Error {
  override readonly name = 'SchemaError'
  readonly code: SchemaErrorCode

  /** The HTTP status, if a registry has refused. */
  readonly status: number | null

  /** True if a registry is away or busy, so that a later attempt may work. */
  readonly retriable: boolean

  /** The words of the registry, if it has refused. Otherwise the message. */
  readonly reason: string

  constructor(
    code: SchemaErrorCode,
    message: string,
    status: number | null = null,
    retriable = false,
    reason: string = message,
  ) {
    super(message)
    this.code = code
    this.reason = reason
    this.retriable = retriable
    this.status = status
  }
}

/**
 * A schema that another one uses. Avro calls it by the name of a type, Protobuf by the path of a file, JSON Schema by a
 * URI.
 */
export interface NamedSchema {
  readonly name: string
  readonly schema: string
}

/** A change that breaks a rule of compatibility. */
export interface Problem {
  /** The name of the rule, for example `READER_FIELD_MISSING_DEFAULT_VALUE`. */
  readonly rule: string
  /** The place in the schema: a JSON pointer, or the name of a message and field. */
  readonly path: string
  readonly message: string
}

export interface Schema {
  /** The text that a registry stores. */
  readonly text: string
  /** The same text for schemas that differ only in their order or their spaces. */
  readonly normalized: string
  /** Registries store two schemas as one if this is equal. */
  readonly identity: string
  /** The text in another form that some clients ask for. null if this kind of schema does not have it. */
  textAs(format: string): string | null
  /** Explains why this schema cannot read the data of `writer`. The list is empty if it can. */
  problemsReading(writer: Schema): readonly Problem[]
}

export interface SchemaFormat {
  /**
   * `references` has the schemas that this one uses, each after the schemas that it uses itself. A schema that is
   * stored already may have small mistakes, because other registries accept them. Throws SchemaError.
   */
  parse(text: string, references: readonly NamedSchema[], isStored?: boolean): Schema
}
