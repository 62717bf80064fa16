/** Highlighting and completion for SQL. */
import { type Completion, type CompletionContext, type CompletionResult, ifNotIn } from '@codemirror/autocomplete'
import { SQLDialect } from '@codemirror/lang-sql'
import type { Extension } from '@codemirror/state'
import { CATEGORIES, KEYWORDS, PSEUDO_COLUMN_NAMES, RESERVED_WORDS, TYPE_NAMES } from '@ottla/sql/vocabulary'
import type { SqlField } from '../../../src/sql-types.ts'

/** Neither function rejects: if a lookup fails, there is nothing to suggest. */
export interface CompletionCatalog {
  readonly sources: () => Promise<readonly { readonly name: string; readonly kind: string }[]>
  /** `source` is written as in the statement, including any quotes. */
  readonly columns: (source: string) => Promise<readonly SqlField[]>
}

const withArrow = (signature: string): string => signature.replaceAll('->', '→')

const functionCompletions = CATEGORIES.flatMap(({ entries }) => Object.entries(entries)).map(
  ([name, { signatures, description }]): Completion => ({
    label: name,
    detail: withArrow(signatures[0]!),
    info: [
      description.replaceAll('`', ''),
      ...signatures.slice(1).map((signature) => name + withArrow(signature)),
    ].join('\n\n'),
  }),
)

const builtInCompletions: readonly Completion[] = [
  ...KEYWORDS.map((label) => ({ label, boost: 1 })),
  ...TYPE_NAMES.map((label) => ({ label, detail: 'type' })),
  ...PSEUDO_COLUMN_NAMES.map((label) => ({ label, detail: 'pseudocolumn', boost: -1 })),
  ...functionCompletions,
]

const { language } = SQLDialect.define({
  keywords: KEYWORDS.join(' '),
  types: TYPE_NAMES.join(' '),
  builtin: functionCompletions.flatMap(({ label }) => (KEYWORDS.includes(label) ? [] : label)).join(' '),
  identifierQuotes: '`"',
})

// An unfinished statement does not parse, so completion relies on patterns.
const WORD = String.raw`[\p{L}_][\p{L}\p{N}_]*`
const QUOTED = '`[^`]+`|"[^"]+"'
const NAME = `(?:${WORD}|${QUOTED})`
const PLAIN_NAME = new RegExp(`^${WORD}$`, 'u')
const QUOTED_OR_COMMENT = /`[^`]*`|"[^"]*"|'[^']*'|--.*|\/\*[^]*?(?:\*\/|$)/g
const SOURCE_AND_ALIAS = new RegExp(
  String.raw`\b(?:from|join|into)\s+(?:table\s+)?(?!(?:now|beginning|\d+)(?:\s|$))([\w.-]+|${QUOTED})(?=(?:\s+(?:as\s+)?(${NAME}))?)`,
  'giu',
)
const SOURCE_PREFIX = /\b(?:from|join|into|describe|(?:drop|from|join)\s+(?:stream|table))\s+([`"]?)([\w.-]*)$/i
const COLUMN_PREFIX = new RegExp(String.raw`((?:${NAME}(?:\.|->))*)([\x60"]?)(${WORD})?$`, 'u')
const MAX_PREFIX_CHARS = 300
const MAX_SOURCES = 8

export function sqlLanguage(catalog: CompletionCatalog): Extension {
  const autocomplete = ifNotIn(['String', 'Number', 'LineComment', 'BlockComment'], (context) =>
    complete(context, catalog),
  )
  const closeBrackets = { brackets: ['(', '[', "'", '"', '`'] }
  return [language, language.data.of({ autocomplete, closeBrackets })]
}

async function complete(context: CompletionContext, catalog: CompletionCatalog): Promise<CompletionResult | null> {
  const { state, pos, explicit } = context
  const code = state.doc
    .toString()
    .replace(QUOTED_OR_COMMENT, (part) => (/^[`"]/.test(part) ? part : ' '.repeat(part.length)))
  const before = code.slice(0, pos).split(';').at(-1)!
  const statement = before + code.slice(pos).split(';')[0]!
  const prefix = before.slice(-MAX_PREFIX_CHARS)

  const sourcePrefix = SOURCE_PREFIX.exec(prefix)
  if (sourcePrefix !== null) {
    const [, quote, typed] = sourcePrefix
    const options = (await catalog.sources()).map(({ name, kind }) => nameOption(name, kind, quote !== ''))
    return { from: pos - typed!.length, options, validFor: /^[\w.-]*$/ }
  }

  const [, qualifier = '', quote, typed = ''] = COLUMN_PREFIX.exec(prefix)!
  // Suggestions for a new alias would only get in the way.
  const isUnwanted = (typed === '' && qualifier === '') || /\bas\s+\w+$/i.test(prefix)
  if (isUnwanted && !explicit) return null
  const fields = await fieldsAt(qualifier.match(new RegExp(NAME, 'gu')) ?? [], statement, catalog)
  const options = fields.map(({ name, type }) => nameOption(name, type, quote !== ''))
  if (qualifier === '' && quote === '') options.push(...builtInCompletions)
  return { from: pos - typed.length, options, validFor: PLAIN_NAME }
}

/** Resolves a path such as `o.address->` against the sources of the statement. */
async function fieldsAt(path: readonly string[], statement: string, catalog: CompletionCatalog): Promise<SqlField[]> {
  const sources = Array.from(statement.matchAll(SOURCE_AND_ALIAS), ([, name, alias]) => ({
    name: name!,
    alias: alias ?? name!,
  }))
  const [first = ''] = path
  const qualified = sources.find(({ name, alias }) => isSameName(alias, first) || isSameName(name, first))
  const inScope = qualified === undefined ? sources.slice(0, MAX_SOURCES) : [qualified]
  let fields = (await Promise.all(inScope.map(({ name }) => catalog.columns(name)))).flat()
  for (const step of path.slice(qualified === undefined ? 0 : 1)) {
    fields = fields.flatMap((field) => (isSameName(field.name, step) ? field.fields : []))
  }
  return fields
}

function isSameName(a: string, b: string): boolean {
  const normalize = (name: string): string => name.replace(/^[`"]|[`"]$/g, '').toUpperCase()
  return normalize(a) === normalize(b)
}

function nameOption(name: string, detail: string, isInsideQuotes: boolean): Completion {
  const isPlain = PLAIN_NAME.test(name) && !RESERVED_WORDS.has(name.toLowerCase())
  const quoted = name.includes('`') ? `"${name.replaceAll('"', '""')}"` : `\`${name}\``
  return { label: name, detail, apply: isPlain || isInsideQuotes ? name : quoted, boost: 2 }
}
