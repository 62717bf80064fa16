/** TypeScript types for Avro schemas. They need the schema as a literal: `avro({ type: 'record', ... })`. */
import type { Decimal } from '@ottla/base'

interface Primitives {
  null: null
  boolean: boolean
  int: number
  /** A number above 2^53 arrives as a bigint. */
  long: number
  float: number
  double: number
  bytes: Buffer
  string: string
}

interface FieldOf {
  readonly name: string
  readonly type: unknown
}

/** The condition makes TypeScript print the fields in its messages, and not the name of this type with the schema. */
type Shown<T> = T extends object ? { [Name in keyof T]: T[Name] } : never

type Fields<Field extends FieldOf, IsInput> = { [One in Field as One['name']]: Value<One['type'], IsInput> }

type WithDefault = { readonly default: unknown }

type RecordOf<Field extends FieldOf, IsInput> = IsInput extends true
  ? Shown<
      Fields<Exclude<Field, WithDefault>, true> & {
        [One in Extract<Field, WithDefault> as One['name']]?: Value<One['type'], true> | undefined
      }
    >
  : Shown<Fields<Field, false>>

type Time = { readonly logicalType: 'date' | `timestamp-${'millis' | 'micros' | 'nanos'}` }

type NameOf<S> = S extends { readonly name: infer Name extends string }
  ? Name extends `${string}.${infer Rest}`
    ? NameOf<{ name: Rest }>
    : Name
  : S extends { readonly type: infer Type extends string }
    ? Type
    : S & string

/** The JavaScript representation of a branch. See avro/unions.ts. */
type FormOf<S> = S extends { readonly logicalType: 'decimal' } | 'int' | 'long' | 'float' | 'double'
  ? 'number'
  : S extends { readonly type: 'record'; readonly fields: infer F extends readonly FieldOf[] }
    ? (names: F[number]['name']) => F[number]['name']
    : S extends { readonly type: infer Type }
      ? FormOf<Type extends 'enum' ? 'string' : Type extends 'fixed' ? 'bytes' : Type>
      : S

type RecordForm = (names: never) => unknown
type Clashes<Form> = Form extends 'map' ? RecordForm : Form extends RecordForm ? Form | 'map' : Form

type IsAmbiguous<Branches> = Branches extends readonly [infer First, ...infer Rest]
  ? [Extract<FormOf<Rest[number]>, Clashes<FormOf<First>>>] extends [never]
    ? IsAmbiguous<Rest>
    : true
  : false

type Wrapped<Branch, IsInput> = Branch extends 'null' ? null : { [Name in NameOf<Branch>]: Value<Branch, IsInput> }

type Value<S, IsInput> = S extends keyof Primitives
  ? Primitives[S]
  : S extends readonly (infer Branch)[]
    ? IsAmbiguous<S> extends true
      ? Wrapped<Branch, IsInput>
      : Value<Branch, IsInput>
    : S extends { readonly logicalType: 'decimal' }
      ? Decimal
      : S extends { readonly type: 'record'; readonly fields: infer F extends readonly FieldOf[] }
        ? RecordOf<F[number], IsInput>
        : S extends { readonly type: 'array'; readonly items: infer Items }
          ? Value<Items, IsInput>[]
          : S extends { readonly type: 'map'; readonly values: infer Values }
            ? Record<string, Value<Values, IsInput>>
            : S extends { readonly type: 'enum'; readonly symbols: readonly (infer Symbol)[] }
              ? Symbol
              : S extends { readonly type: 'fixed' }
                ? Buffer
                : S extends { readonly type: infer Inner extends keyof Primitives }
                  ? Primitives[Inner] | ([S, IsInput] extends [Time, true] ? Date : never)
                  : unknown

/** What a consumer gets. `unknown` if the schema is a string or uses a type by its name. */
export type AvroValue<S> = Value<S, false>

/** What `send` takes. A field with a default is optional, and a timestamp or a date may be a `Date`. */
export type AvroInput<S> = Value<S, true>
