/** Stable across versions, unlike messages. */
export type SchemaErrorCode =
  /** The schema is malformed, or uses an unsupported feature. */
  | 'INVALID_SCHEMA'
  /** A schema or record exceeds a limit on size, depth or work. */
  | 'TOO_COMPLEX'
  /** A serde option cannot be applied, such as an unknown Protobuf `message`. */
  | 'INVALID_USAGE'
  /** The record has no schema id, or a schema of a different type. */
  | 'WRONG_FORMAT'
  /** The schema is not a version of the subject, and is forbidden or has rules that would have to run. */
  | 'FOREIGN_SCHEMA'
  /** No registry is configured. Consumers stop instead of dead-lettering the record. */
  | 'NO_REGISTRY'
  /** The registry is unreachable, or rejected the request with the HTTP `status`. */
  | 'REGISTRY_FAILED'
  /** A data contract is malformed, or Ottla cannot execute it. */
  | 'INVALID_RULE'
  /** A rule rejected the record or failed, or the writer's version would bypass a rule. */
  | 'RULE_FAILED'
  /** The application cannot obtain a data key. Consumers stop instead of dead-lettering the record. */
  | 'NO_KEY'
  /** Another key management failure, such as a KMS outage. */
  | 'ENCRYPTION_FAILED'
  /** A rule's `DLQ` action could not write its dead letter. */
  | 'DEAD_LETTER_FAILED'

/** A schema is invalid or unavailable, or its data contract cannot be applied. */
export class SchemaError extends Error {
  override readonly name = 'SchemaError'
  readonly code: SchemaErrorCode

  /** The HTTP status, if the registry rejected the request. */
  readonly status: number | null

  /** True if the failure is transient, such as a registry outage. */
  readonly retriable: boolean

  /** The registry's error text if it rejected the request, otherwise the message. */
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

/** A referenced schema. Its name is a type name in Avro, a file path in Protobuf, and a URI in JSON Schema. */
export interface NamedSchema {
  readonly name: string
  readonly schema: string
}

/** A change that breaks a rule of compatibility. */
export interface Problem {
  /** The name of the rule, for example `READER_FIELD_MISSING_DEFAULT_VALUE`. */
  readonly rule: string
  /** The location in the schema: a JSON pointer, or a message and field name. */
  readonly path: string
  readonly message: string
}

export interface Schema {
  /** The text that a registry stores. */
  readonly text: string
  /** Canonical text, independent of ordering and whitespace. */
  readonly normalized: string
  /** Registries store two schemas as one if this is equal. */
  readonly identity: string
  /** The text in an alternative format that clients can request, or null if unsupported. */
  textAs(format: string): string | null
  /** Explains why this schema cannot read the data of `writer`. The list is empty if it can. */
  problemsReading(writer: Schema): readonly Problem[]
}

export interface SchemaFormat {
  /**
   * `references` must be in dependency order. With `isStored`, minor errors that other registries accept are tolerated.
   * Throws SchemaError.
   */
  parse(text: string, references: readonly NamedSchema[], isStored?: boolean): Schema
}
