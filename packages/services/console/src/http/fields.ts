/** Schemas for the fields of requests. A missing field and null are the same. */
import { anyObject, jsonObject } from '@ottla/http'
import * as v from 'valibot'

type Strings = Readonly<Record<string, string>>

/** An int64 may be a number or its string. */
export const integerField: v.GenericSchema<unknown, number> = v.pipe(
  v.custom<string | number>(
    (value) => (typeof value === 'string' ? /^-?\d{1,19}$/.test(value) : Number.isSafeInteger(value)),
    'must be an integer',
  ),
  v.transform(Number),
  v.safeInteger('must be an integer below 2^53'),
)

export const integersField: v.GenericSchema<unknown, number[]> = v.array(v.pipe(v.number(), v.safeInteger()))

type WithDefault<T, D> = v.NullishSchema<v.GenericSchema<unknown, T>, D>

export const optionalInteger: WithDefault<number, null> = v.nullish(integerField, null)
export const optionalString: WithDefault<string, null> = v.nullish(v.string(), null)
export const flagField: WithDefault<boolean, false> = v.nullish(v.boolean(), false)
export const stringsField: WithDefault<string[], () => []> = v.nullish(v.array(v.string()), (): [] => [])

export const stringMap: WithDefault<Strings, Strings> = v.nullish(
  v.pipe(
    anyObject,
    v.check(
      (map) => Object.values(map).every((value) => typeof value === 'string'),
      'must be an object with string values',
    ),
  ) as v.GenericSchema<unknown, Strings>,
  {},
)

/** `set` has new values, and `reset` names the settings that get their default. */
export const SettingsChange: v.GenericSchema<unknown, { set: Strings; reset: string[] }> = jsonObject({
  set: stringMap,
  reset: stringsField,
})
