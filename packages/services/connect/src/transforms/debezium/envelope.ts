import type { Data, Schema } from '../../data/schema.ts'
import { type Fields, isFields } from '../../data/values.ts'

/** True for the value of a change event. As in Debezium, only the name of the schema decides. */
export function isEnvelope(data: Data): data is { readonly schema: Schema; readonly value: Fields } {
  return data.schema?.name?.endsWith('.Envelope') === true && isFields(data.value)
}

/** Recognizes a change event by its fields, so also without a schema. */
export function isChangeEvent({ value }: Data): boolean {
  return (
    isFields(value) &&
    typeof value['op'] === 'string' &&
    isFields(value['source']) &&
    'before' in value &&
    'after' in value
  )
}
