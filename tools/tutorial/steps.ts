/** Reads a guide as a reader does: files to write, commands to run, and what they must print. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

export type Step =
  | { readonly kind: 'file'; readonly path: string; readonly text: string; readonly isAdded: boolean }
  /** `output` has lines in which `…` stands for any text. */
  | { readonly kind: 'command'; readonly command: string; readonly output: readonly string[]; readonly stays: boolean }
  /** More output of the last command that still runs. */
  | { readonly kind: 'output'; readonly output: readonly string[] }
  | { readonly kind: 'ctrl-c' }

export const SHOP_DIR: string = join(import.meta.dirname, '..', '..', 'examples', 'orders')

export function tutorialSteps(): Step[] {
  return stepsOf(readFileSync(join(import.meta.dirname, '..', '..', 'docs', 'start', 'tutorial.md'), 'utf8'))
}

/** Throws an error for a block of code that is none of the steps, so that no block stays unchecked. Skips diagrams. */
export function stepsOf(page: string): Step[] {
  return [...page.matchAll(/([\s\S]*?)^```(\w*)\n([\s\S]*?)^```$/gm)].flatMap(([, before, language, text]) => {
    const prose = before!.replace(/\s+/g, ' ').trim()
    const stop: Step[] = /\bstop [^.]* with ctrl-c/i.test(prose) ? [{ kind: 'ctrl-c' }] : []
    if (language === 'console') return [...stop, ...commandsOf(text!, /leave \w+ running:$/.test(prose))]
    if (language === 'text') return stop
    const [, verb, path] = /(save this as|add this to the end of) `([^`]+)`:$/i.exec(prose) ?? []
    if (path === undefined) throw new Error(`the tutorial does not say what to do with this block:\n${text}`)
    return [...stop, { kind: 'file', path, text: text!, isAdded: /^add/i.test(verb!) }]
  })
}

function commandsOf(block: string, lastStays: boolean): Step[] {
  const linesOf = (text: string): string[] => text.split('\n').filter((line) => line !== '')
  if (!block.startsWith('$ ')) return [{ kind: 'output', output: linesOf(block) }]
  const parts = block.split(/^\$ /m).slice(1)
  return parts.map((part, at) => {
    const [command, ...output] = linesOf(part)
    return { kind: 'command', command: command!, output, stays: lastStays && at === parts.length - 1 }
  })
}

/** The expected lines that `printed` does not have. Their order does not matter. */
export function missingLines(expected: readonly string[], printed: string): string[] {
  return expected.filter((line) => {
    const parts = line.split('…').map((part) => RegExp.escape(part))
    return !new RegExp(`^${parts.join('.*')}$`, 'm').test(printed)
  })
}
