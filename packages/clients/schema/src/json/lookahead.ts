/**
 * Matches patterns with lookahead, which RE2 does not have. Libraries such as zod write them for host names and
 * durations. Each part of a pattern maps a set of positions to the set of positions after it, so nothing backtracks.
 * Every step counts for the budget.
 */
import { SchemaError } from '../format.ts'
import { STEP_WORK, spendWork } from '../work.ts'

type Positions = ReadonlySet<number>
type Matcher = (characters: readonly string[], from: Positions) => Positions

const MAX_PATTERN_LENGTH = 2000
const MAX_DEPTH = 20
const MAX_REPEAT = 1000
const TOKEN_PATTERN =
  /\[(?:\\.|[^\]\\])*\]|\\[pPu]\{[\w=]+\}|\\u\w{4}|\\x\w\w|\\c\w|\\.|\((?:\?(?:[:=!]|<\w+>))?|\{\d+(?:,\d*)?\}\??|[*+?]\??|./gsu
const QUANTIFIER = /^(?:[*+?]|\{(\d+)(,?)(\d*)\})/

export function hasLookahead(source: string): boolean {
  return source.length <= MAX_PATTERN_LENGTH && tokensOf(source).some((token) => token === '(?=' || token === '(?!')
}

const tokensOf = (source: string): string[] => source.match(TOKEN_PATTERN) ?? []

/** Compiles an unanchored matcher. Throws on backreferences, lookbehind and invalid syntax. */
export function compileLookahead(source: string): (text: string) => boolean {
  spendWork(20 * STEP_WORK * source.length)
  const tokens = tokensOf(source).toReversed()
  const whole = parseAlternatives(tokens, 0)
  return (text) => {
    spendWork(STEP_WORK * text.length)
    const characters = Array.from(text)
    return whole(characters, new Set([...characters.keys(), characters.length])).size > 0
  }
}

/** Parses up to the end of the group. */
function parseAlternatives(tokens: string[], depth: number): Matcher {
  if (depth > MAX_DEPTH) throw new SchemaError('INVALID_SCHEMA', 'its groups are nested too deeply')
  const choices: Matcher[][] = [[]]
  let token = tokens.pop()
  for (; token !== undefined && token !== ')'; token = tokens.pop()) {
    if (token === '|') {
      choices.push([])
    } else {
      choices
        .at(-1)!
        .push(parseQuantifier(tokens, token[0] === '(' ? parseGroup(token, tokens, depth) : parseAtom(token)))
    }
  }
  if ((token === ')') !== depth > 0) throw new SchemaError('INVALID_SCHEMA', 'its parentheses do not match')
  return (characters, from) => {
    const ends = new Set<number>()
    for (const parts of choices) {
      spendWork(STEP_WORK * (1 + from.size))
      let at = from
      for (const matcher of parts) {
        if (at.size > 0) at = matcher(characters, at)
      }
      for (const end of at) ends.add(end)
    }
    return ends
  }
}

function parseGroup(start: string, tokens: string[], depth: number): Matcher {
  const inner = parseAlternatives(tokens, depth + 1)
  if (start !== '(?=' && start !== '(?!') return inner
  return advanceIf(0, (characters, position) => inner(characters, new Set([position])).size > 0 === (start === '(?='))
}

function parseAtom(token: string): Matcher {
  if (token === '^') return advanceIf(0, (_, position) => position === 0)
  if (token === '$') return advanceIf(0, (characters, position) => position === characters.length)
  if (token === '\\b' || token === '\\B') {
    const isWord = (character = ''): boolean => /\w/.test(character)
    return advanceIf(0, (all, position) => (isWord(all[position - 1]) !== isWord(all[position])) === (token === '\\b'))
  }
  if (/^\\[1-9k]/.test(token) || QUANTIFIER.test(token)) {
    throw new SchemaError('INVALID_SCHEMA', `${token} is not supported at this position`)
  }
  // The expression stands for one character, so it cannot backtrack.
  const needsUnicode = /\\[pPu]\{|[\u{10000}-\u{10ffff}]/u.test(token)
  if (needsUnicode) spendWork(200 * STEP_WORK * token.length)
  const character = new RegExp(token, needsUnicode ? 'u' : '')
  return advanceIf(1, (characters, position) => position < characters.length && character.test(characters[position]!))
}

function advanceIf(distance: number, fits: (characters: readonly string[], position: number) => boolean): Matcher {
  return (characters, from) => {
    spendWork(STEP_WORK * (1 + from.size))
    const ends = new Set<number>()
    for (const at of from) {
      if (fits(characters, at)) ends.add(at + distance)
    }
    return ends
  }
}

function parseQuantifier(tokens: string[], matcher: Matcher): Matcher {
  const [quantifier, from, comma, to] = QUANTIFIER.exec(tokens.at(-1) ?? '') ?? []
  if (quantifier === undefined) return matcher
  tokens.pop()
  const low = from === undefined ? Number(quantifier === '+') : Number(from)
  const high = quantifier === '?' ? 1 : comma === '' ? low : Number(to || Number.POSITIVE_INFINITY)
  if (low > MAX_REPEAT) throw new SchemaError('INVALID_SCHEMA', 'a repetition count is too large')
  return (characters, start) => {
    let at = start
    for (let count = 0; count < low && at.size > 0; count++) at = matcher(characters, at)
    const ends = new Set(at)
    for (let count = low; count < high && at.size > 0; count++) {
      at = new Set([...matcher(characters, at)].filter((end) => !ends.has(end)))
      for (const end of at) ends.add(end)
    }
    return ends
  }
}
