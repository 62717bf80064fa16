/** Rebuilds a table of captured rows as part of its replacement, so that it never mixes two definitions. */
import { partial } from '@ottla/client'
import {
  describeRepeatingGroups,
  executeRebuild,
  findHarmedGroups,
  ManifestStore,
  planRebuild,
  type RebuildPlan,
  subjectOf,
} from '@ottla/platform'
import { type Catalog, type Command, needsRecomputation, type PersistentQuery, SqlError } from '@ottla/sql'
import type { Call } from '../call.ts'
import { FORBIDDEN, ServerError, serverError } from '../errors.ts'
import { Rights } from './rights.ts'

export interface Recomputation {
  /** Call before appending the command. If the server dies after that, the query waits instead of running on. */
  readonly hold: () => Promise<void>
  /** Call if the command was not appended. */
  readonly release: () => Promise<void>
  /** Resolves to a notice for the user once the new version may start from empty state. Rejects with ServerError. */
  readonly start: () => Promise<string>
}

/**
 * Changes nothing. null if the command needs no rebuild. Rejects with SqlError if its results would be inexact, or harm
 * a reader. The command must be authorized: the rebuild only reads the query's sources and writes its sink.
 */
export async function planRecomputation(command: Command, catalog: Catalog, call: Call): Promise<Recomputation | null> {
  const { kafka } = call.server.options
  if (command.type !== 'create' || command.query === null) return null
  const { query } = command
  if (!(await needsRecomputation(query, catalog, kafka))) return null
  const { id, applicationId, sink } = query
  // The author of a query from another cluster is unknown, so it counts as another user's.
  if (!catalog.queries.has(id) && !(await Rights.of(call.caller.kafka, [sink.topic])).owns(sink.topic)) {
    throw new ServerError(FORBIDDEN, `recomputing ${sink.name} requires ALTER_CONFIGS on topic ${sink.topic}`)
  }
  const store = new ManifestStore(kafka, applicationId)
  const { inexact, rebuild } = await store.read()
  // Such a query already waits for a user's rebuild, which may have to reach further than this one.
  if (inexact !== null || (rebuild !== null && (rebuild.root !== applicationId || rebuild.clearsOutputs))) return null
  const manualRebuild = `ottla streams rebuild ${applicationId}`
  const draft = await planOf(applicationId, call)
  const problem = draft && findProblem(draft, query, call)
  if (problem !== null) throw new SqlError(`${id} cannot be replaced in place, because ${problem}. Use another name`)
  if (draft !== null) await checkReaders(draft, query, call)
  const start = async (): Promise<string> => {
    try {
      const plan = await planOf(applicationId, call)
      const problem = plan && findProblem(plan, query, call)
      if (problem !== null) throw new SqlError(problem)
      await (plan === null ? store.write('rebuild', null) : executeRebuild(kafka, plan, async () => {}))
      return `the rows of ${sink.name} are being recomputed, and are final when ${id} has caught up`
    } catch (error) {
      const { code, message } = serverError(error)
      throw new ServerError(code, `${id} was replaced, but its rebuild failed: ${message}. Run \`${manualRebuild}\``)
    }
  }
  return {
    hold: () => store.write('rebuild', { root: applicationId, clearsOutputs: false }),
    release: () => store.write('rebuild', rebuild),
    start,
  }
}

/** null if the query has never started. */
async function planOf(applicationId: string, { server, caller }: Call): Promise<RebuildPlan | null> {
  const { kafka } = server.options
  const { manifest } = await new ManifestStore(kafka, applicationId).read()
  if (manifest === null) return null
  const options = { from: { to: 'start' }, clearsOutputs: false, user: caller.kafka } as const
  return await planRebuild(kafka, subjectOf(applicationId, manifest), options)
}

function findProblem(plan: RebuildPlan, { applicationId, sink }: PersistentQuery, { caller }: Call): string | null {
  if (plan.problems.length > 0) {
    // The problems can name applications that the caller may not see.
    const reasons =
      caller.id === '' ? plan.problems.join(', and ') : `\`ottla streams rebuild ${applicationId} --dry-run\` shows why`
    return `its rows cannot be recomputed exactly: ${reasons}`
  }
  if (plan.reconciled.includes(sink.topic)) return null
  return `topic ${sink.topic} is not compacted or has other writers, so it would keep the rows that have no new result`
}

async function checkReaders(plan: RebuildPlan, { id }: PersistentQuery, { caller, environment }: Call): Promise<void> {
  if (environment.allowsReprocessing === true) return
  const harmed = await findHarmedGroups(caller.kafka, plan.repeatingGroups, false)
  if (harmed.length === 0) return
  // The server's account may see groups that the caller may not.
  const { failed } = await partial(caller.kafka.admin().groups.describe(harmed.map(({ group }) => group)))
  const shown = harmed.map((reader) => ({ ...reader, isHidden: reader.isHidden || failed.has(reader.group) }))
  throw new SqlError(
    `${id} was not replaced, because ${describeRepeatingGroups(shown)}. If they tolerate that, put \`set 'ottla.allow.reprocessing' = 'true';\` before the statement. Otherwise, use another name`,
  )
}
