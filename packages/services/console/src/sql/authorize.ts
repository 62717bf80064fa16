/** Applies roles and the read-only mode to SQL. This module loads the SQL engine, so import it on demand. */
import { type Statement, sourceNamesOf } from '@ottla/sql'
import { authorize, authorizeTopic } from '../http/authorize.ts'
import { denialOf } from '../http/permissions.ts'
import type { Call } from '../http/route.ts'

/** Every other statement counts as a change, including those of future versions. */
const READING_STATEMENTS: ReadonlySet<Statement['type']> = new Set([
  'select',
  'show',
  'describe',
  'describe function',
  'explain',
  'set',
])

export function isChange({ type }: Statement): boolean {
  return !READING_STATEMENTS.has(type)
}

/** Lists the streams and tables that exist on the SQL server. */
type ListSources = () => Promise<readonly { readonly name: string; readonly topic: string }[]>

interface Script {
  readonly statements: readonly Statement[]
  readonly unmask: boolean
  /** For the audit log. Resolves to the error code, or to null after the last change. */
  readonly outcome: Promise<string | null>
}

/** Checks a whole script before its first statement runs. Rejects with ApiError 403. */
export async function authorizeScript(call: Call, script: Script, listSources: ListSources): Promise<void> {
  const { statements, unmask, outcome } = script
  const changes = statements.filter(isChange)
  if (changes.length > 0) {
    // The text is not audited, because it may contain record values.
    const names = changes.map((change) => ('name' in change && change.type !== 'set' ? change.name.text : ''))
    call.onChange(`SQL ${summarize(changes.map(({ type }) => type))}`, 'SQL', summarize(names) || undefined, outcome)
    authorize(call, 'write', `${changes[0]!.type.split(' ')[0]!.toUpperCase()} is a change`)
  }
  const isUnmasked =
    unmask || statements.some((statement) => statement.type === 'set' && /unmask/i.test(statement.name))
  if (isUnmasked) authorize(call, 'read-sensitive', 'Unmasking reveals tagged fields')
  const sources = statements.flatMap(namesIn)
  await authorizeSources(call, sources, listSources)
  if (isUnmasked) call.logger.log('info', 'console: SQL unmasking requested', { sources: summarize(sources) })
}

/**
 * A name can denote a topic, or a stream or table over any topic. An unquoted name matches in any case, and a query
 * writes to its upper-case form by default.
 */
export async function authorizeSources(call: Call, names: readonly string[], listSources: ListSources): Promise<void> {
  if (names.length === 0 || denialOf('read-sensitive', call.access) === null) return
  const folded = new Set(names.map((name) => name.toLowerCase()))
  const spellings = new Set([...names, ...folded, ...names.map((name) => name.toUpperCase())])
  for (const topic of spellings) await authorizeTopic(call, topic, 'read')
  for (const { name, topic } of await listSources()) {
    if (folded.has(name.toLowerCase())) await authorizeTopic(call, topic, 'read')
  }
}

/** The names by which a statement can reach a topic. */
function namesIn(statement: Statement): string[] {
  if (statement.type === 'explain') return 'type' in statement.subject ? namesIn(statement.subject) : []
  if (statement.type === 'set' || statement.type === 'describe function') return []
  const sources = 'select' in statement && statement.select !== null ? sourceNamesOf(statement.select) : []
  const names = 'name' in statement ? [statement.name, ...sources] : sources
  const topic = 'properties' in statement ? statement.properties['KAFKA_TOPIC'] : undefined
  return [...names.map(({ text }) => text), ...(topic === undefined ? [] : [topic])]
}

const MAX_SUMMARY_LENGTH = 500

function summarize(texts: readonly string[]): string {
  return [...new Set(texts.filter((text) => text !== ''))].join(', ').slice(0, MAX_SUMMARY_LENGTH)
}
