/** Rebuilds a table of captured rows as part of its replacement, so that it never mixes two definitions. */
import type { Kafka } from '@ottla/client'
import { executeRebuild, ManifestStore, planRebuild, type RebuildPlan, subjectOf } from '@ottla/platform'
import { type Catalog, type Command, needsRecomputation, SqlError } from '@ottla/sql'
import type { Call } from '../call.ts'
import { ServerError, serverError } from '../errors.ts'

export interface Recomputation {
  /** Call before appending the command. If the server dies after that, the query waits instead of running on. */
  readonly hold: () => Promise<void>
  /** Call if the command was not appended. */
  readonly release: () => Promise<void>
  /** Resolves to a notice for the user once the new version may start from empty state. Rejects with ServerError. */
  readonly start: () => Promise<string>
}

/** Changes nothing. null if the command needs no rebuild. Rejects with SqlError if its results would be inexact. */
export async function planRecomputation(
  command: Command,
  catalog: Catalog,
  { server, caller }: Call,
): Promise<Recomputation | null> {
  const { kafka } = server.options
  if (command.type !== 'create' || command.query === null) return null
  if (!(await needsRecomputation(command.query, catalog, kafka))) return null
  const { id, applicationId, sink } = command.query
  const store = new ManifestStore(kafka, applicationId)
  const { inexact, rebuild } = await store.read()
  // Such a query already waits for a user's rebuild, which may have to reach further than this one.
  if (inexact !== null || (rebuild !== null && (rebuild.root !== applicationId || rebuild.clearsOutputs))) return null
  const manualRebuild = `ottla streams rebuild ${applicationId}`
  const problems = (await planOf(kafka, applicationId))?.problems ?? []
  if (problems.length > 0) {
    // The problems can name applications that the caller may not see.
    const reasons = caller.id === '' ? problems.join(', and ') : `\`${manualRebuild} --dry-run\` shows why`
    throw new SqlError(
      `${id} cannot be replaced in place, because its rows cannot be recomputed exactly: ${reasons}. Use another name`,
    )
  }
  const start = async (): Promise<string> => {
    try {
      const plan = await planOf(kafka, applicationId)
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
async function planOf(kafka: Kafka, applicationId: string): Promise<RebuildPlan | null> {
  const { manifest } = await new ManifestStore(kafka, applicationId).read()
  if (manifest === null) return null
  return await planRebuild(kafka, subjectOf(applicationId, manifest), { from: { to: 'start' }, clearsOutputs: false })
}
