/** Types of TypeScript for Avro schemas. They need the schema as a literal: `avro({ type: 'record', ... })`. */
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

type Fields<F extends readonly FieldOf[]> = {
  -readonly [One in F[number] as One['name']]: AvroValue<One['type']>
}

type NameOf<S> = S extends { readonly name: infer Name extends string }
  ? Name extends `${string}.${infer Rest}`
    ? NameOf<{ name: Rest }>
    : Name
  : S extends { readonly type: infer Type extends string }
    ? Type
    : S & string

/** What the values of a branch look like. See avro/unions.ts. */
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

type Wrapped<Branch> = Branch extends 'null' ? null : { [Name in NameOf<Branch>]: AvroValue<Branch> }

/** `unknown` if the schema is a string or uses a type by its name. */
export type AvroValue<S> = S extends keyof Primitives
  ? Primitives[S]
  : S extends readonly (infer Branch)[]
    ? IsAmbiguous<S> extends true
      ? Wrapped<Branch>
      : AvroValue<Branch>
    : S extends { readonly logicalType: 'decimal' }
      ? Decimal
      : S extends { readonly type: 'record'; readonly fields: infer F extends readonly FieldOf[] }
        ? Fields<F>
        : S extends { readonly type: 'array'; readonly items: infer Items }
          ? AvroValue<Items>[]
          : S extends { readonly type: 'map'; readonly values: infer Values }
            ? Record<string, AvroValue<Values>>
            : S extends { readonly type: 'enum'; readonly symbols: readonly (infer Symbol)[] }
              ? Symbol
              : S extends { readonly type: 'fixed' }
                ? Buffer
                : S extends { readonly type: infer Inner extends keyof Primitives }
                  ? Primitives[Inner]
                  : unknown
