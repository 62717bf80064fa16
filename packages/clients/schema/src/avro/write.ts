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

  const json = (one: Avro, enclosingNamespace: string | null): unknown => {
    if (isNamed(one)) {
      return written.has(one) ? relativeName(one.name, enclosingNamespace) : definition(one, enclosingNamespace)
    }
    if (one.kind === 'union') return one.branches.map((branch) => json(branch, enclosingNamespace))
    if (one.kind === 'array') {
      return { type: 'array', items: json(one.items, enclosingNamespace), ...propsOf(one.props) }
    }
    if (one.kind === 'map') return { type: 'map', values: json(one.values, enclosingNamespace), ...propsOf(one.props) }
    return Object.keys(one.props).length === 0 ? one.kind : { type: one.kind, ...propsOf(one.props) }
  }

  const definition = (one: NamedType, enclosingNamespace: string | null): unknown => {
    written.add(one)
    const ownNamespace = namespaceOf(one.name)
    const tail = { ...propsOf(one.props), ...aliases(one, ownNamespace) }
    if (one.kind === 'fixed') return { type: 'fixed', ...heading(one, enclosingNamespace), size: one.size, ...tail }
    if (one.kind === 'enum') {
      const fallback = one.default === null ? {} : { default: one.default }
      return { type: 'enum', ...heading(one, enclosingNamespace), symbols: one.symbols, ...fallback, ...tail }
    }
    const fields = one.fields.map((field) => fieldJson(field, ownNamespace))
    return { type: one.isError ? 'error' : 'record', ...heading(one, enclosingNamespace), fields, ...tail }
  }

  const fieldJson = (field: Field, enclosingNamespace: string | null): unknown => ({
    name: field.name,
    type: json(field.type, enclosingNamespace),
    ...(field.doc === null ? {} : { doc: field.doc }),
    ...(field.default === undefined ? {} : { default: field.default }),
    ...(field.order === 'ascending' ? {} : { order: field.order }),
    ...(field.aliases.length === 0 ? {} : { aliases: field.aliases }),
    ...propsOf(field.props),
  })

  return JSON.stringify(json(type, null))
}

function heading({ name, doc }: Named, enclosingNamespace: string | null): object {
  const ownNamespace = namespaceOf(name)
  return {
    name: shortName(name),
    ...(ownNamespace === enclosingNamespace ? {} : { namespace: ownNamespace ?? '' }),
    ...(doc === null ? {} : { doc }),
  }
}

function aliases({ aliases: all }: Named, ownNamespace: string | null): object {
  return all.length === 0 ? {} : { aliases: all.map((one) => relativeName(one, ownNamespace)) }
}

function relativeName(name: string, enclosingNamespace: string | null): string {
  const short = shortName(name)
  return namespaceOf(name) === enclosingNamespace && !PRIMITIVES.some((one) => one === short) ? short : name
}
