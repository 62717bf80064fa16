export { isAvro } from './avro/avro.ts'
export { fromAvroJson, toAvroJson } from './avro/json-encoding.ts'
export { timeUnitOf } from './avro/logical.ts'
export type { Avro } from './avro/types.ts'
export { ByteReader, ByteWriter } from './bytes.ts'
export type { RuleContext } from './contract/actions.ts'
export { allFields, checkContract } from './contract/check.ts'
export { type ClassifiedField, classifiedFields } from './contract/classified-fields.ts'
export { type Field, fieldsOf, mapFields, recordNameOf } from './contract/fields.ts'
export { hasContract } from './contract/has-contract.ts'
export { hasInlineRules, hasTags } from './contract/inline.ts'
export { loadMigration, type Migration } from './contract/migration.ts'
export { type Contract, contractChanges, createDataKeys, registerContract } from './contract/register.ts'
export { FieldRenamer, otherFieldNames, rejectRenamedFields } from './contract/renamed-fields.ts'
export { throttleRules } from './contract/rule-budget.ts'
export { enabledRules, hasSecrets, type Metadata, RuleError, type RuleSet, rulesFor } from './contract/rule-set.ts'
export { encryptedFields, isSensitive, redactError } from './contract/secrets.ts'
export { schemaForWriter, writerVersion } from './contract/writer-version.ts'
export { lineDiff, readableSchema } from './diff.ts'
export { hashPersonId, PERSON_KEY_TTL_MS } from './encryption/person.ts'
export { errorLocation } from './error-location.ts'
export {
  type NamedSchema,
  type Problem,
  type Schema,
  SchemaError,
  type SchemaErrorCode,
  type SchemaFormat,
} from './format.ts'
export { formats } from './formats.ts'
export { isJson, type JsonSchema } from './json/json.ts'
export { isObject, type JsonObject, sortedJson } from './json-text.ts'
export { MASKED, type Mask } from './masking/mask.ts'
export { type MaskSource, Masks } from './masking/masks.ts'
export { type Finding, Scan } from './masking/scan.ts'
export { encodeProto } from './protobuf/codec.ts'
export { LABEL, mapEntry, type ProtoField, type ProtoMessage, TYPE_NAMES } from './protobuf/descriptor.ts'
export { findLostNull } from './protobuf/lost-null.ts'
export type { ParsedProto } from './protobuf/parse.ts'
export { isProtobuf, type ProtobufSchema } from './protobuf/protobuf.ts'
export { sampleGenerator } from './sample-data/generator.ts'
export { AddedDefaults } from './serde/added-defaults.ts'
export {
  canonicalProtobuf,
  decodeValue,
  type FramedValue,
  findMismatch,
  messageAt,
  protobufDefaults,
  readableJson,
  readableText,
  toFramedValue,
} from './serde/decode.ts'
export {
  bytesToSend,
  encodeJsonText,
  encodeReadableText,
  encodeValue,
  messageNamed,
  messageNameOf,
  type PendingWrite,
} from './serde/encode.ts'
export { detectSchema, encodePrefix, headerName, namedSchema, readIndexes, type SchemaPayload } from './serde/frame.ts'
export { formatJsonKey } from './serde/json-key.ts'
export { type DecodeFailure, type DecodeOptions, type DecodeResult, RecordDecoder } from './serde/record-decoder.ts'
export { type KnownSchema, RegistryClient, type StoredVersion } from './serde/registry-client.ts'
export type { RegistryResponses } from './serde/registry-responses.ts'
export type { SchemaDefinition } from './serde/serde.ts'
export { schemaForSubject } from './serde/subject-schema.ts'
export { toStandaloneSchema } from './standalone.ts'
export type { MakeTime, TimeKind } from './times.ts'
export { generateTypeScript, typeNameOf } from './typescript.ts'
export { withBudget } from './work.ts'
