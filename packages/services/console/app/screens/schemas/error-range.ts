/** Translates the location that a schema parser reports into character offsets. */
import { jsonLanguage } from '@codemirror/lang-json'
import type { SchemaLocation, SchemaType } from '../../../src/schema-types.ts'
import { tokenize } from '../../tokens.ts'

export interface TextRange {
  readonly from: number
  readonly to?: number
}

type JsonNode = ReturnType<typeof jsonLanguage.parser.parse>['topNode']

const JSON_VALUES = ['Object', 'Array', 'String', 'Number', 'True', 'False', 'Null']

/** Returns null if the error has no known position. */
export function errorRange(type: SchemaType, text: string, location: SchemaLocation | null): TextRange | null {
  if (type === 'PROTOBUF') return location?.line === undefined ? null : lineRange(text, location.line)
  const tree = jsonLanguage.parser.parse(type === 'AVRO' ? blankComments(text) : text)
  // `JSON.parse` omits the position of many syntax errors, so they are located here.
  for (const cursor = tree.cursor(); cursor.next();) {
    if (cursor.type.isError) return { from: cursor.from }
  }
  if (location?.path === undefined) return null
  let node = tree.topNode.firstChild!
  for (const key of location.path) {
    const child = childOf(node, key, text)
    // A missing attribute is reported on its object.
    if (child === null) break
    node = child
  }
  return { from: node.from, to: node.from + text.slice(node.from, node.to).split('\n', 1)[0]!.length }
}

function childOf(node: JsonNode, key: string, text: string): JsonNode | null {
  if (node.name === 'Array') {
    return JSON_VALUES.flatMap((name) => node.getChildren(name)).sort((a, b) => a.from - b.from)[Number(key)] ?? null
  }
  const hasKey = ({ firstChild }: JsonNode): boolean =>
    text.slice(firstChild!.from, firstChild!.to) === JSON.stringify(key)
  return node.getChildren('Property').findLast(hasKey)?.lastChild ?? null
}

function lineRange(text: string, line: number): TextRange {
  const lines = text.split('\n', line)
  const to = lines.join('\n').length
  return { from: to - lines.at(-1)!.trimStart().length, to }
}

/** Avro allows comments. Replacing them with spaces preserves all offsets. */
function blankComments(schema: string): string {
  return tokenize(schema, 'code')
    .map(({ kind, text }) => (kind === 'comment' ? ' '.repeat(text.length) : text))
    .join('')
}
