/**
 * Field rules see only the fields that the schema of the record names. But a consumer may read the same bytes with
 * a newer schema, or with its own class. These checks find the values that the rules would miss.
 */
import { SchemaError } from '../format.ts'
import { decodeProto } from '../protobuf/codec.ts'
import type { ProtoMessage } from '../protobuf/descriptor.ts'
import type { ProtobufSchema } from '../protobuf/protobuf.ts'
import { decodeValue, type FramedValue } from '../serde/decode.ts'
import type { KnownSchema } from '../serde/registry-client.ts'
import { type Field, fieldsOf, mapFields } from './fields.ts'
import { appliesTo, type Rule } from './rule-set.ts'

/** A schema version with its field rules. */
export interface VersionRules {
  readonly known: KnownSchema
  readonly rules: readonly Rule[]
}

/** Throws SchemaError, which shows no value. */
type Check = (stored: FramedValue) => void

/** `newer` are the versions whose rules the records of `own` must obey too. */
export function compileRuleBypassCheck(own: VersionRules, newer: readonly VersionRules[]): Check {
  if (own.known.schemaType === 'PROTOBUF' && own.rules.length > 0) return protobufCheck(own)
  const others = newer.filter(
    ({ known, rules }) => known !== own.known && known.schemaType === 'JSON' && rules.length > 0,
  )
  return own.known.schemaType === 'JSON' && others.length > 0 ? jsonCheck(own, others) : () => {}
}

/** A value can have properties that its schema does not name. */
function jsonCheck(own: VersionRules, others: readonly VersionRules[]): Check {
  return (stored) => {
    const value = decodeValue(stored)
    const ruleCoverage = ({ known, rules }: VersionRules): Map<string, string> => {
      const found = new Map<string, string>()
      mapFields({ known }, value, (fieldValue, field) => {
        for (const rule of rules) {
          if (fieldValue !== null && appliesTo(rule, field)) {
            found.set(
              JSON.stringify([field.fullName, rule.type, rule.expr]),
              `it lacks the tag on ${field.fullName} that the rule "${rule.name}" needs. Write with the latest version`,
            )
          }
        }
        return fieldValue
      })
      return found
    }
    const covered = ruleCoverage(own)
    for (const [use, problem] of others.flatMap((other) => [...ruleCoverage(other)])) {
      if (!covered.has(use)) throw new SchemaError('RULE_FAILED', problem)
    }
  }
}

function protobufCheck({ known, rules }: VersionRules): Check {
  const { parsed } = known.schema as ProtobufSchema
  const { messageType } = parsed.file
  const isRuled = (field: Field): boolean => rules.some((rule) => appliesTo(rule, field))
  // A file may define event types that need no rules, but a message embedded in an event is not such a type.
  const isEmbedded = (message: ProtoMessage): boolean => {
    const fields = fieldsOf({ known, message })
    if (fields.some(isRuled)) return false
    return messageType
      .map((other) => fieldsOf({ known, message: other }))
      .some((all) => all.some(isRuled) && all.some(({ fullName }) => fullName === fields[0]?.fullName))
  }
  const embeddedCache = new Map<ProtoMessage, boolean>()
  return ({ message, data }) => {
    if (!embeddedCache.has(message!)) embeddedCache.set(message!, isEmbedded(message!))
    if (embeddedCache.get(message!) === true) {
      throw new SchemaError(
        'RULE_FAILED',
        `its message ${message!.name} is embedded in another message, so the rules would not apply`,
      )
    }
    decodeProto(parsed, message!, data, undefined, ({ name }, number) => {
      throw new SchemaError(
        'RULE_FAILED',
        `its message ${name} has no field with the number ${number}, so no rule can check that field. Write with a version that has it`,
      )
    })
  }
}
