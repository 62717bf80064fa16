/** Writes an Avro schema like Java's library, so that every registry stores the same text for it. */
import {
  type Avro,
  type Field,
  isNamed,
  type Named,
  type NamedType,
  namespaceOf,
  PRIMITIVES,
  shortName,
} from './types.ts'

/** `sortsProps` gives schemas the same text if only the order of their own attributes differs. */
export function writeAvro(type: Avro, known: Iterable<NamedType>, sortsProps: boolean): string {
  const written = new Set<Avro>(known)
  const propsOf = (props: object): object =>
    sortsProps ? Object.fromEntries(Object.entries(props).sort(([a], [b]) => (a < b ? -1 : 1))) : props

  const json = (one: Avro, space: string | null): unknown => {
    if (isNamed(one)) return written.has(one) ? relativeName(one.name, space) : definition(one, space)
    if (one.kind === 'union') return one.branches.map((branch) => json(branch, space))
    if (one.kind === 'array') return { type: 'array', items: json(one.items, space), ...propsOf(one.props) }
    if (one.kind === 'map') return { type: 'map', values: json(one.values, space), ...propsOf(one.props) }
    return Object.keys(one.props).length === 0 ? one.kind : { type: one.kind, ...propsOf(one.props) }
  }

  const definition = (one: NamedType, space: string | null): unknown => {
    written.add(one)
    const own = namespaceOf(one.name)
    const tail = { ...propsOf(one.props), ...aliases(one, own) }
    if (one.kind === 'fixed') return { type: 'fixed', ...heading(one, space), size: one.size, ...tail }
    if (one.kind === 'enum') {
      const fallback = one.default === null ? {} : { default: one.default }
      return { type: 'enum', ...heading(one, space), symbols: one.symbols, ...fallback, ...tail }
    }
    const fields = one.fields.map((field) => fieldJson(field, own))
    return { type: one.isError ? 'error' : 'record', ...heading(one, space), fields, ...tail }
  }

  const fieldJson = (field: Field, space: string | null): unknown => ({
    name: field.name,
    type: json(field.type, space),
    ...(field.doc === null ? {} : { doc: field.doc }),
    ...(field.default === undefined ? {} : { default: field.default }),
    ...(field.order === 'ascending' ? {} : { order: field.order }),
    ...(field.aliases.length === 0 ? {} : { aliases: field.aliases }),
    ...propsOf(field.props),
  })

  return JSON.stringify(json(type, null))
}

function heading({ name, doc }: Named, space: string | null): object {
  const own = namespaceOf(name)
  return {
    name: shortName(name),
    ...(own === space ? {} : { namespace: own ?? '' }),
    ...(doc === null ? {} : { doc }),
  }
}

function aliases({ aliases: all }: Named, own: string | null): object {
  return all.length === 0 ? {} : { aliases: all.map((one) => relativeName(one, own)) }
}

function relativeName(name: string, space: string | null): string {
  const short = shortName(name)
  return namespaceOf(name) === space && !PRIMITIVES.some((one) => one === short) ? short : name
}
