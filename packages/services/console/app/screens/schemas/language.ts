/** Highlighting and completion for Avro, JSON Schema and Protobuf. */
import type { CompletionContext, CompletionResult } from '@codemirror/autocomplete'
import { jsonLanguage } from '@codemirror/lang-json'
import { syntaxTree } from '@codemirror/language'
import { EditorState, type Extension, RangeSetBuilder } from '@codemirror/state'
import { Decoration, EditorView } from '@codemirror/view'
import type { SchemaType } from '../../../src/schema-types.ts'
import { tokenize } from '../../tokens.ts'

interface JsonVocabulary {
  readonly keys: readonly string[]
  /** The suggested values for each key. */
  readonly values: ReadonlyMap<string, readonly string[]>
}

const words = (list: string): string[] => list.split(/\s+/)

const AVRO_TYPES = words('null boolean int long float double bytes string')
const AVRO_VOCABULARY: JsonVocabulary = {
  keys: words(
    'type name namespace doc aliases fields default order symbols items values size logicalType precision scale',
  ),
  values: new Map([
    ['type', [...AVRO_TYPES, ...words('record enum array map fixed')]],
    ['items', AVRO_TYPES],
    ['values', AVRO_TYPES],
    ['order', words('ascending descending ignore')],
    [
      'logicalType',
      words(`decimal uuid date duration time-millis time-micros timestamp-millis timestamp-micros
        timestamp-nanos local-timestamp-millis local-timestamp-micros local-timestamp-nanos`),
    ],
  ]),
}

const JSON_SCHEMA_VOCABULARY: JsonVocabulary = {
  keys: words(`$schema $id $ref $defs definitions title description default examples type enum const format pattern
    minLength maxLength minimum maximum exclusiveMinimum exclusiveMaximum multipleOf properties required
    additionalProperties patternProperties propertyNames minProperties maxProperties dependentRequired items
    prefixItems contains minItems maxItems uniqueItems allOf anyOf oneOf not if then else`),
  values: new Map([
    ['type', words('null boolean string number integer object array')],
    ['format', words('date-time date time duration email hostname ipv4 ipv6 uri uuid')],
  ]),
}

const PROTOBUF_WORDS = words(`syntax package import option message enum oneof map optional repeated required reserved
  double float int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string bytes`)

/** Matches `"key": ` or `"key": ["a", `, where a value comes next. */
const BEFORE_VALUE = /"([^"]*)"\s*:\s*(?:\[\s*(?:"[^"]*"\s*,\s*)*)?$/
const MAX_LOOKBEHIND_CHARS = 500

function completeJson(context: CompletionContext, { keys, values }: JsonVocabulary): CompletionResult | null {
  const { state, pos, explicit } = context
  const typed = context.matchBefore(/"?[\w$-]*/)!
  if (typed.text === '' && !explicit) return null
  const node = syntaxTree(state).resolveInner(pos, -1)
  if (node.name === 'String' && node.from < typed.from) return null
  const before = state.sliceDoc(Math.max(0, typed.from - MAX_LOOKBEHIND_CHARS), typed.from)
  const key = BEFORE_VALUE.exec(before)?.[1]
  if (key === undefined && !/[{,]\s*$/.test(before)) return null
  const isQuoted = typed.text.startsWith('"')
  const opening = isQuoted ? '' : '"'
  const closing = isQuoted && state.sliceDoc(pos, pos + 1) === '"' ? '' : '"'
  const labels = key === undefined ? keys : (values.get(key) ?? [])
  return {
    from: typed.from + (isQuoted ? 1 : 0),
    options: labels.map((label) => ({ label, apply: opening + label + closing })),
  }
}

function completeProtobuf(context: CompletionContext): CompletionResult | null {
  const typed = context.matchBefore(/\w*/)!
  if (typed.text === '' && !context.explicit) return null
  const text = context.state.doc.toString()
  const kind = tokenize(text.slice(0, context.pos), 'code').at(-1)?.kind
  if (kind === 'comment' || kind === 'string' || kind === 'number') return null
  const declared = Array.from(text.matchAll(/\b(?:message|enum)\s+(\w+)\s*\{/g), ([, name]) => name!)
  return { from: typed.from, options: [...PROTOBUF_WORDS, ...declared].map((label) => ({ label })) }
}

/** Uses the tokenizer of the read-only views, so that a schema looks the same everywhere. */
const protobufHighlighting = EditorView.decorations.compute(['doc'], ({ doc }) => {
  const marks = new RangeSetBuilder<Decoration>()
  let offset = 0
  for (const { kind, text } of tokenize(doc.toString(), 'code')) {
    if (kind !== null) marks.add(offset, offset + text.length, Decoration.mark({ class: `syntax-${kind}` }))
    offset += text.length
  }
  return marks.finish()
})

function jsonLanguageWith(vocabulary: JsonVocabulary): Extension {
  const autocomplete = (context: CompletionContext): CompletionResult | null => completeJson(context, vocabulary)
  return [jsonLanguage, jsonLanguage.data.of({ autocomplete })]
}

export const SCHEMA_LANGUAGES: Readonly<Record<SchemaType, Extension>> = {
  AVRO: jsonLanguageWith(AVRO_VOCABULARY),
  JSON: jsonLanguageWith(JSON_SCHEMA_VOCABULARY),
  PROTOBUF: [
    protobufHighlighting,
    EditorState.languageData.of(() => [{ autocomplete: completeProtobuf, commentTokens: { line: '//' } }]),
  ],
}
