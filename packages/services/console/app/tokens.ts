/** Tokenizes JSON, Protobuf and TypeScript for highlighting. The text may be incomplete or invalid. */

export interface Token {
  readonly kind: 'comment' | 'key' | 'string' | 'number' | 'keyword' | 'type' | null
  readonly text: string
}

export type Language = 'json' | 'code'

/** Longer text is not highlighted, because each token becomes a DOM element. */
const MAX_LENGTH = 200_000
/** Unterminated strings and comments match too, which keeps the scan linear. */
const TOKEN_PATTERN =
  /\/\/.*|\/\*[^]*?(?:\*\/|$)|"(?:[^"\\\n]|\\.)*"?|'(?:[^'\\\n]|\\.)*'?|-?\d[\w.+-]*|[A-Za-z_$][\w$]*/g
const BEFORE_COLON = /\s{0,8}\??:/y
const LITERAL = /^(?:true|false|null|undefined)$/
const KEYWORD =
  /^(?:syntax|edition|package|import|option|message|enum|oneof|optional|repeated|required|reserved|extend|service|rpc|returns|map|export|interface|type|readonly|from|const)$/
const TYPE =
  /^(?:[A-Z].*|string|bytes|bool|boolean|number|bigint|unknown|never|double|float|[su]?(?:int|fixed)(?:32|64))$/

/** Avro and JSON Schema are JSON. */
export function detectLanguage(text: string): Language {
  return /^\s*[{["]/.test(text) ? 'json' : 'code'
}

/** The tokens concatenate to `text`. */
export function tokenize(text: string, language: Language): Token[] {
  const tokens: Token[] = []
  let end = 0
  for (const { 0: word, index } of text.length > MAX_LENGTH ? [] : text.matchAll(TOKEN_PATTERN)) {
    BEFORE_COLON.lastIndex = index + word.length
    const kind = kindOf(word, BEFORE_COLON.test(text), language)
    if (kind === null) continue
    if (index > end) tokens.push({ kind: null, text: text.slice(end, index) })
    tokens.push({ kind, text: word })
    end = index + word.length
  }
  return end < text.length ? [...tokens, { kind: null, text: text.slice(end) }] : tokens
}

function kindOf(word: string, isBeforeColon: boolean, language: Language): Token['kind'] {
  if (word.startsWith('/')) return language === 'code' ? 'comment' : null
  if (isBeforeColon) return 'key'
  if (/^["']/.test(word)) return 'string'
  if (/^[-\d]/.test(word)) return 'number'
  if (LITERAL.test(word)) return 'keyword'
  if (language === 'json') return null
  return KEYWORD.test(word) ? 'keyword' : TYPE.test(word) ? 'type' : null
}
