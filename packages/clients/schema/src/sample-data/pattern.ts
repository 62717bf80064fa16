/**
 * Generates a string for a regular expression. The caller must check the text, because this ignores conditions such as
 * `\b` and lookahead.
 */
import { matches } from '../json/pattern.ts'
import type { Position, Sampler } from './sampler.ts'

const TOKEN_PATTERN =
  /\[\^?(?:\[:\w+:\]|\\.|[^\]\\])*\]|\\[pP]\{\w+\}|\\x\w\w|\\.|\((?:\?P?<\w+>|\?[:=!])?|\{\d+,?\d*\}\??|[*+?]\??|./gsu
const QUANTIFIER = /^(?:[*+?]|\{(\d+)(,?)(\d*)\})/
/** A class such as `[^,]` draws from the first alphabet that it overlaps. */
const ALPHABETS = [
  'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789',
  ' !"#$%&\'()*+,-./:;<=>?@[\\]^_`{|}~',
]
/** The most repetitions that `*`, `+` and `{2,}` add. */
const MAX_EXTRA_REPEATS = 8

type Fragment = () => string

export function textForPattern(sampler: Sampler, pattern: string, position: Position): string {
  const tokens = (pattern.match(TOKEN_PATTERN) ?? []).toReversed()
  const alternatives = (): Fragment => {
    const choices: Fragment[][] = [[]]
    for (let token = tokens.pop(); token !== undefined && token !== ')'; token = tokens.pop()) {
      if (token === '|') choices.push([])
      else if (token === '(?=' || token === '(?!') alternatives()
      else choices.at(-1)!.push(repeated(token.startsWith('(') ? alternatives() : character(sampler, token)))
    }
    return () =>
      sampler.copy(
        position,
        sampler
          .oneOf(choices)
          .map((fragment) => fragment())
          .join(''),
      )
  }
  const repeated = (fragment: Fragment): Fragment => {
    const [quantifier, from, comma, to] = QUANTIFIER.exec(tokens.at(-1) ?? '') ?? []
    if (quantifier === undefined) return fragment
    tokens.pop()
    const low = from === undefined ? Number(quantifier === '+') : Number(from)
    const high =
      quantifier === '?'
        ? 1
        : comma === ''
          ? low
          : Math.min(low + MAX_EXTRA_REPEATS, Number(to || low + MAX_EXTRA_REPEATS))
    return () => {
      const length = sampler.between(low, high)
      sampler.count(position, length)
      return Array.from({ length }, fragment).join('')
    }
  }
  return alternatives()()
}

function character(sampler: Sampler, token: string): Fragment {
  if (/^(?:[$^]|\\[bBAz])$/.test(token)) return () => ''
  if (!/^[[.\\]/.test(token)) return () => token
  const groups = ALPHABETS.map((alphabet) => alphabet.split('').filter((character) => matches(token, character)))
  const fitting = groups.find((found) => found.length > 0)
  // A class outside both alphabets, such as `[äöü]`, falls back to its first character.
  return () => sampler.oneOf(fitting ?? [token.charAt(1)])
}
