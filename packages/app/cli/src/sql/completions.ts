/** Tab completion for the `ottla sql` prompt. */

import { type Catalog, type Environment, type InspectionResult, inspectCatalog, parse } from '@ottla/sql'

export interface CompletionSource {
  /** Streams, tables and topics. */
  readonly sources: () => Promise<readonly string[]>
  readonly columns: (source: string) => Promise<readonly string[]>
  readonly functions: () => Promise<readonly string[]>
}

export function createCompletionSource(catalog: () => Promise<Catalog>, environment: Environment): CompletionSource {
  const inspect = async <T extends InspectionResult['type']>(text: string): Promise<InspectionResult & { type: T }> =>
    (await inspectCatalog(
      parse(text) as Parameters<typeof inspectCatalog>[0],
      await catalog(),
      environment,
    )) as InspectionResult & {
      type: T
    }
  return {
    sources: async () => [
      ...Array.from((await catalog()).sources.values(), ({ name }) => name),
      ...(await inspect<'topics'>('show topics')).topics.map(({ name }) => name),
    ],
    columns: async (source) => (await inspect<'source'>(`describe ${source}`)).source.columns.map(({ name }) => name),
    functions: async () => (await inspect<'functions'>('show functions')).functions.map(({ name }) => name),
  }
}

const STATEMENTS = 'select show describe explain create insert drop pause resume terminate set help exit'.split(' ')
const NEXT_KEYWORDS: Readonly<Record<string, string>> = {
  show: 'topics streams tables queries functions',
  create: 'stream table',
  drop: 'stream table',
  insert: 'into',
  emit: 'changes final',
  window: 'tumbling hopping session',
  group: 'by',
  order: 'by',
  partition: 'by',
}
const KEYWORDS =
  `from where group order having limit emit window join left full within on as and or not like between is null
  case when then else end distinct with values partition size grace period advance desc seconds minutes hours days`.split(
    /\s+/,
  )
const BEFORE_SOURCE = /\b(from|join|into|describe|drop\s+(stream|table))\s+$/i
const SOURCE_PATTERN = /\b(?:from|join|into)\s+(?:table\s+)?([\w.-]+)/gi

/**
 * `before` and `after` are the text on both sides of the cursor. Resolves to the candidates, and to the part that they
 * replace. If the cluster does not respond, only keywords are left: the next statement gives the reason.
 */
export async function completionsOf(
  before: string,
  after: string,
  names: CompletionSource,
): Promise<[string[], string]> {
  const statement = before.slice(before.lastIndexOf(';') + 1)
  const name = /[\w.-]*$/.exec(statement)![0]
  const orNone = (list: Promise<readonly string[]>): Promise<readonly string[]> => list.catch(() => [])
  if (BEFORE_SOURCE.test(statement.slice(0, statement.length - name.length))) {
    return matchingCompletions(await orNone(names.sources()), name)
  }
  const word = /\w*$/.exec(statement)![0]
  const head = statement.slice(0, statement.length - word.length)
  if (head.trim() === '') return matchingCompletions(STATEMENTS, word)
  const previous = /(\w+)\s+$/.exec(head)?.[1]?.toLowerCase() ?? ''
  if (Object.hasOwn(NEXT_KEYWORDS, previous)) return matchingCompletions(NEXT_KEYWORDS[previous]!.split(' '), word)
  const sources = new Set(Array.from((statement + after).matchAll(SOURCE_PATTERN), ([, source]) => source!))
  const columns = (await Promise.all([...sources].map((source) => orNone(names.columns(source))))).flat()
  // All keywords and functions together would fill the screen.
  if (word === '') return matchingCompletions(columns, word)
  const functions = (await orNone(names.functions())).map((name) => `${name.toLowerCase()}(`)
  const found = matchingCompletions(columns, word)
  return found[0].length > 0 ? found : matchingCompletions([...KEYWORDS, ...functions], word)
}

/** A name that has only capitals was declared without quotes, so the user may write it in lower case. */
function matchingCompletions(all: readonly string[], prefix: string): [string[], string] {
  const isUpper = /[A-Z]/.test(prefix) && prefix === prefix.toUpperCase()
  const found = all.flatMap((candidate) => {
    if (candidate.startsWith(prefix)) return candidate
    const other = isUpper
      ? candidate.toUpperCase()
      : candidate === candidate.toUpperCase()
        ? candidate.toLowerCase()
        : candidate
    return other.startsWith(prefix) ? other : []
  })
  return [[...new Set(found)].sort(), prefix]
}
