/** Writes an Avro schema like Java's library, so that every registry stores the same text for it. */
import {
  type Avro,
  type Field,
  isNamed,
  type NamedAttributes,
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

  const json = (type: Avro, enclosingNamespace: string | null): unknown => {
    if (isNamed(type)) {
      return written.has(type) ? relativeName(type.name, enclosingNamespace) : definition(type, enclosingNamespace)
    }
    if (type.kind === 'union') return type.branches.map((branch) => json(branch, enclosingNamespace))
    if (type.kind === 'array') {
      return { type: 'array', items: json(type.items, enclosingNamespace), ...propsOf(type.props) }
    }
    if (type.kind === 'map') {
      return { type: 'map', values: json(type.values, enclosingNamespace), ...propsOf(type.props) }
    }
    return Object.keys(type.props).length === 0 ? type.kind : { type: type.kind, ...propsOf(type.props) }
  }

  const definition = (type: NamedType, enclosingNamespace: string | null): unknown => {
    written.add(type)
    const ownNamespace = namespaceOf(type.name)
    const tail = { ...propsOf(type.props), ...aliasAttribute(type, ownNamespace) }
    if (type.kind === 'fixed') {
      return { type: 'fixed', ...nameAttributes(type, enclosingNamespace), size: type.size, ...tail }
    }
    if (type.kind === 'enum') {
      const fallback = type.default === null ? {} : { default: type.default }
      return { type: 'enum', ...nameAttributes(type, enclosingNamespace), symbols: type.symbols, ...fallback, ...tail }
    }
    const fields = type.fields.map((field) => fieldJson(field, ownNamespace))
    return { type: type.isError ? 'error' : 'record', ...nameAttributes(type, enclosingNamespace), fields, ...tail }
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

function nameAttributes({ name, doc }: NamedAttributes, enclosingNamespace: string | null): object {
  const ownNamespace = namespaceOf(name)
  return {
    name: shortName(name),
    ...(ownNamespace === enclosingNamespace ? {} : { namespace: ownNamespace ?? '' }),
    ...(doc === null ? {} : { doc }),
  }
}

function aliasAttribute({ aliases: all }: NamedAttributes, ownNamespace: string | null): object {
  return all.length === 0 ? {} : { aliases: all.map((alias) => relativeName(alias, ownNamespace)) }
}

function relativeName(name: string, enclosingNamespace: string | null): string {
  const short = shortName(name)
  return namespaceOf(name) === enclosingNamespace && !PRIMITIVES.some((primitive) => primitive === short) ? short : name
}
