// Writes packages/services/console/src/generated/schemas.ts: the types of the console's responses as JSON Schema, for
// its OpenAPI description.
import { readFileSync, writeFileSync } from 'node:fs'
import { parseSync } from 'oxc-parser'

const source = new URL('../packages/services/console/src/', import.meta.url)
const target = new URL('generated/schemas.ts', source)
const FILES = [
  'api-types.ts',
  'record-types.ts',
  'operation-types.ts',
  'plan-types.ts',
  'schema-types.ts',
  'team-types.ts',
  'flow-types.ts',
  'mirror-types.ts',
  'sql-types.ts',
  'transaction-types.ts',
]

type Schema = Readonly<Record<string, unknown>>

/** The parts of a syntax tree that the types of the API use. */
interface Node {
  readonly type: string
  readonly start: number
  readonly end: number
  readonly id: { readonly name: string }
  readonly body: { readonly body: readonly Node[] }
  readonly declaration: Node | null
  readonly key: { readonly name: string }
  readonly optional: boolean
  readonly typeAnnotation: Node
  readonly elementType: Node
  readonly types: readonly Node[]
  readonly members: readonly Node[]
  readonly literal: { readonly value: string }
  readonly typeName: { readonly name: string }
}

function schemaOf(node: Node): Schema {
  switch (node.type) {
    case 'TSTypeAnnotation':
    case 'TSTypeOperator':
    case 'TSParenthesizedType':
      return schemaOf(node.typeAnnotation)
    case 'TSStringKeyword':
      return { type: 'string' }
    case 'TSNumberKeyword':
      return { type: 'number' }
    case 'TSBooleanKeyword':
      return { type: 'boolean' }
    case 'TSNullKeyword':
      return { type: 'null' }
    case 'TSArrayType':
      return { type: 'array', items: schemaOf(node.elementType) }
    case 'TSLiteralType':
      return { const: node.literal.value }
    case 'TSUnionType':
      return { anyOf: node.types.map(schemaOf) }
    case 'TSTypeReference':
      return { $ref: `#/components/schemas/${node.typeName.name}` }
    default:
      throw new Error(`the description of the API cannot contain ${node.type}`)
  }
}

function objectOf(members: readonly Node[], comment: (node: Node) => Schema): Schema {
  const properties = members.map((member): [string, Schema] => {
    const inner = member.typeAnnotation
    return [member.key.name, { ...typeOf(inner, comment), ...comment(member) }]
  })
  const required = members.filter(({ optional }) => !optional).map(({ key }) => key.name)
  return { type: 'object', properties: Object.fromEntries(properties), required }
}

/** Like `schemaOf`, also for objects without a name. */
function typeOf(node: Node, comment: (node: Node) => Schema): Schema {
  if (node.type === 'TSTypeLiteral') return objectOf(node.members, comment)
  if (node.type === 'TSArrayType') return { type: 'array', items: typeOf(node.elementType, comment) }
  return node.typeAnnotation === undefined ? schemaOf(node) : typeOf(node.typeAnnotation, comment)
}

function schemasIn(file: string): [string, Schema][] {
  const text = readFileSync(new URL(file, source), 'utf8')
  const { program, comments } = parseSync(file, text)
  const comment = (node: Node): Schema => {
    const before = comments.find(({ end }) => end <= node.start && text.slice(end, node.start).trim() === '')
    return before === undefined ? {} : { description: before.value.replace(/^\*|\n\s*\*/g, '').trim() }
  }
  return (program.body as unknown as Node[]).flatMap((statement): [string, Schema][] => {
    const declared = statement.declaration
    if (declared === null || declared === undefined) return []
    const schema =
      declared.type === 'TSInterfaceDeclaration'
        ? objectOf(declared.body.body, comment)
        : schemaOf(declared.typeAnnotation)
    return [[declared.id.name, { ...schema, ...comment(statement) }]]
  })
}

/** The content that the file should have. */
export function schemasModule(): string {
  const schemas = Object.fromEntries(FILES.flatMap(schemasIn))
  return `// Written by tools/gen-console-api.ts. Do not edit.\nexport const schemas: Readonly<Record<string, object>> = ${JSON.stringify(schemas, null, 2)}\n`
}

/** True if the types have changed since the file was written. */
export function isStale(): boolean {
  return readFileSync(target, 'utf8') !== schemasModule()
}

if (import.meta.main) writeFileSync(target, schemasModule())
