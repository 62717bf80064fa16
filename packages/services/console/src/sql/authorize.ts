/** Applies roles and the read-only mode to SQL. This module loads the SQL engine, so import it on demand. */
import { type Statement, sourceNamesOf } from '@ottla/sql'
import { authorize, authorizeTopic } from '../http/authorize.ts'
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

/** Checks a whole script before its first statement runs. Rejects with ApiError 403. */
export async function authorizeScript(call: Call, statements: readonly Statement[], unmask: boolean): Promise<void> {
  const changes = statements.filter(({ type }) => !READING_STATEMENTS.has(type))
  if (changes.length > 0) {
    // The text is not audited, because it may contain record values.
    const names = changes.map((change) => ('name' in change && change.type !== 'set' ? change.name.text : ''))
    call.onChange(`SQL ${summarize(changes.map(({ type }) => type))}`, 'SQL', summarize(names) || undefined)
    authorize(call, 'write', `${changes[0]!.type.split(' ')[0]!.toUpperCase()} is a change`)
  }
  if (unmask || statements.some((statement) => statement.type === 'set' && /unmask/i.test(statement.name))) {
    authorize(call, 'read-sensitive', 'Unmasking reveals tagged fields')
  }
  for (const name of new Set(statements.flatMap(namesIn))) await authorizeSource(call, name)
}

/** An unquoted name matches a topic in any case. */
export async function authorizeSource(call: Call, name: string): Promise<void> {
  for (const topic of new Set([name, name.toLowerCase()])) await authorizeTopic(call, topic, 'read')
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
