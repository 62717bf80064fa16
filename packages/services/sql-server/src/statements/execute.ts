import { insertValues, MAX_TOKENS, parseScript, type Statement, withQuota, withSetting } from '@ottla/sql'
import type { Entity, EntityBody } from '@ottla/sql/client'
import type { Call } from '../call.ts'
import { ServerError, serverError } from '../errors.ts'
import { executeChange } from './changes.ts'
import { inspectionResponse } from './inspection.ts'
import { catalogFor, namesIn } from './names.ts'

const MAX_STATEMENTS = 1000

/** Rejects with ServerError. */
export async function parseStatements(
  script: string,
  variables: Map<string, string>,
  call: Call,
): Promise<Statement[]> {
  try {
    const statements = await withQuota(call.environment.cpu, () => parseScript(script, variables, MAX_TOKENS))
    if (statements.length > 0 && statements.length <= MAX_STATEMENTS) return statements
    throw new ServerError(40_001, `a request must have between 1 and ${MAX_STATEMENTS} statements`)
  } catch (error) {
    throw serverError(error, script)
  }
}

/** Runs the statements of `POST /ksql`. An error includes the results of the preceding statements. */
export async function execute(
  script: string,
  variables: Map<string, string>,
  given: Call,
  requestWarnings: readonly string[],
): Promise<Entity[]> {
  const statements = await parseStatements(script, variables, given)
  const select = statements.find(({ type }) => type === 'select')
  if (select !== undefined) {
    throw serverError(
      new ServerError(40_002, 'this endpoint does not run SELECT statements. Send them to /query or /query-stream'),
      select.text,
    )
  }
  const entities: Entity[] = []
  // `set` has no response of its own, so its warning accompanies the next one.
  const pendingWarnings = requestWarnings.map((message) => ({ message }))
  const onWarning = (message: string): void => void pendingWarnings.push({ message })
  let call = given
  for (const statement of statements) {
    try {
      call.signal.throwIfAborted()
      if (statement.type === 'set') call = { ...call, environment: withSetting(call.environment, statement, onWarning) }
      const body = await executeStatement(statement, call)
      if (body === null) continue
      const warnings = [...pendingWarnings.splice(0), ...(body.warnings ?? [])]
      entities.push({ ...body, warnings, statementText: `${statement.text};` })
    } catch (error) {
      throw serverError(error, `${statement.text};`, entities)
    }
  }
  return entities
}

async function executeStatement(
  statement: Statement,
  call: Call,
): Promise<(EntityBody & Partial<Pick<Entity, 'warnings'>>) | null> {
  switch (statement.type) {
    case 'set':
    case 'select':
      return null
    case 'insert values':
      await insertValues(statement, await catalogFor(namesIn(statement), call), call.environment)
      return null
    case 'show':
    case 'describe':
    case 'describe function':
    case 'explain':
      return await inspectionResponse(statement, call)
    case 'create':
    case 'insert select':
    case 'drop':
    case 'pause':
    case 'resume':
    case 'terminate':
      return await executeChange(statement, call)
  }
}
