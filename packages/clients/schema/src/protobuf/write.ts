/** Writes a descriptor as the text of a `.proto` file. */
import {
  LABEL,
  mapEntry,
  type Options,
  oneofOf,
  type ProtoEnum,
  type ProtoField,
  type ProtoFile,
  type ProtoMessage,
  type ProtoService,
  TYPE_ENUM,
  TYPE_MESSAGE,
  TYPE_NAMES,
  tagsOf,
} from './descriptor.ts'
import { OPTIMIZE_MODES } from './reflect.ts'

/** The scope in which unqualified type names resolve. */
interface Scope {
  readonly package: string
  readonly isProto3: boolean
  readonly nested: readonly string[]
}

export function writeProto(file: ProtoFile): string {
  const isProto3 = file.syntax === 'proto3'
  const scope: Scope = { package: file.package, isProto3, nested: [] }
  const blocks = [
    [`syntax = "${isProto3 ? 'proto3' : 'proto2'}";`, ...(file.package === '' ? [] : [`package ${file.package};`])],
    file.dependency.map((path) => `import "${path}";`),
    optionLines(file.options),
    ...file.messageType.map((message) => messageLines(message, scope)),
    ...file.enumType.map(enumLines),
    ...file.service.map((service) => serviceLines(service, scope)),
  ]
  return `${blocks
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n')}\n`
}

function messageLines(message: ProtoMessage, outer: Scope): string[] {
  const own = [...message.nestedType, ...message.enumType].map(({ name }) => name)
  const scope = { ...outer, nested: [...outer.nested, ...own] }
  const oneofs = new Set<string>()
  const fields = message.field.flatMap((field) => {
    const oneof = oneofOf(message, field)
    if (oneof === null) return [fieldLine(message, field, scope)]
    if (oneofs.has(oneof)) return []
    oneofs.add(oneof)
    const members = message.field.filter((member) => oneofOf(message, member) === oneof)
    return [`oneof ${oneof} {`, ...indented(members.map((member) => fieldLine(message, member, scope))), '}']
  })
  const reserved = [
    ...message.reservedRange.map(({ start, end }) => (end === start + 1 ? `${start}` : `${start} to ${end - 1}`)),
    ...message.reservedName.map((name) => `"${name}"`),
  ]
  return block(`message ${message.name}`, [
    ...optionLines(message.options),
    ...reserved.map((reservation) => `reserved ${reservation};`),
    ...fields,
    ...message.nestedType
      .filter(({ options }) => options?.['mapEntry'] !== true)
      .flatMap((nested) => messageLines(nested, scope)),
    ...message.enumType.flatMap(enumLines),
  ])
}

function fieldLine(message: ProtoMessage, field: ProtoField, scope: Scope): string {
  const entry = mapEntry(message, field)
  const type =
    entry === null
      ? typeText(field, scope)
      : `map<${entry.field.map((entryField) => typeText(entryField, scope)).join(', ')}>`
  const isInOneof = oneofOf(message, field) !== null
  const isOptional = field.label === LABEL.optional && !isInOneof && (field.proto3Optional === true || !scope.isProto3)
  const isRepeated = entry === null && field.label === LABEL.repeated
  const label = isRepeated ? 'repeated ' : field.label === LABEL.required ? 'required ' : isOptional ? 'optional ' : ''
  const options = [
    ...(field.defaultValue === undefined || field.defaultValue === '' ? [] : [`default = ${defaultText(field)}`]),
    ...optionPairs(field.options).map(([name, value]) => `${name} = ${value}`),
    ...tagsOf(field).map((tag) => `(confluent.field_meta).tags = ${JSON.stringify(tag)}`),
  ]
  return `${label}${type} ${field.name} = ${field.number}${options.length === 0 ? '' : ` [${options.join(', ')}]`};`
}

function defaultText({ type, defaultValue = '' }: ProtoField): string {
  return ['string', 'bytes'].includes(TYPE_NAMES[type]!) ? JSON.stringify(defaultValue) : defaultValue
}

function typeText({ type, typeName }: ProtoField, scope: Scope): string {
  return type === TYPE_MESSAGE || type === TYPE_ENUM ? relativeTypeName(typeName!, scope) : TYPE_NAMES[type]!
}

/** Types of the same package need no package, unless a type inside the message has the same name. */
function relativeTypeName(typeName: string, { package: own, nested }: Scope): string {
  const prefix = own === '' ? '.' : `.${own}.`
  const short = typeName.startsWith(prefix) ? typeName.slice(prefix.length) : typeName.replace(/^\./, '')
  return nested.includes(short.split('.')[0]!) ? typeName : short
}

function enumLines({ name, value, options }: ProtoEnum): string[] {
  return block(`enum ${name}`, [
    ...optionLines(options),
    ...value.map((symbol) => `${symbol.name} = ${symbol.number};`),
  ])
}

function serviceLines({ name, method }: ProtoService, scope: Scope): string[] {
  const type = (isStream: boolean, typeName: string): string =>
    `(${isStream ? 'stream ' : ''}${relativeTypeName(typeName, scope)})`
  return block(
    `service ${name}`,
    method.map(
      (method) =>
        `rpc ${method.name} ${type(method.clientStreaming, method.inputType)} returns ${type(method.serverStreaming, method.outputType)};`,
    ),
  )
}

function optionLines(options: Options): string[] {
  return optionPairs(options).map(([name, value]) => `option ${name} = ${value};`)
}

/**
 * Sorted by name, so that their order does not make a new schema. Omits options that are messages: only the
 * application that defined them knows their meaning.
 */
function optionPairs(options: Options): [string, string][] {
  const pairs = Object.entries(options ?? {}).flatMap(([key, value]): [string, string][] => {
    const name = key.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
    if (name === 'optimize_for') return [[name, OPTIMIZE_MODES[Number(value)] ?? 'SPEED']]
    if (name === 'map_entry') return []
    if (typeof value === 'string') return [[name, JSON.stringify(value)]]
    return typeof value === 'boolean' || typeof value === 'number' ? [[name, String(value)]] : []
  })
  return pairs.sort(([a], [b]) => (a < b ? -1 : 1))
}

function block(title: string, lines: readonly string[]): string[] {
  return [`${title} {`, ...indented(lines), '}']
}

function indented(lines: readonly string[]): string[] {
  return lines.map((line) => `  ${line}`)
}
