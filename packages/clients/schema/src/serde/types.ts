/** Types of TypeScript for Avro schemas. They need the schema as a literal: `avro({ type: 'record', ... })`. */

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

/** `unknown` if the schema is a string or uses a type by its name. */
export type AvroValue<S> = S extends keyof Primitives
  ? Primitives[S]
  : S extends readonly (infer Branch)[]
    ? AvroValue<Branch>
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
