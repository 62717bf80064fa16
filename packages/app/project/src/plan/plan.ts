import { messageOf, ProjectError } from '../error.ts'
import type { Project } from '../read/project.ts'
import { planAcls } from './acls.ts'
import { planCatalog } from './catalog.ts'
import { planConnectors } from './connectors.ts'
import { planSchemas } from './schemas.ts'
import { planTopics } from './topics.ts'
import type { Change, Draft, Plan, PlanOptions, Target } from './types.ts'

/**
 * Compares a project with a cluster, and lets the cluster validate each change. Changes nothing. Rejects with a
 * ProjectError that has all problems, or with the error of a client.
 */
export async function planProject(project: Project, target: Target, options: PlanOptions = {}): Promise<Plan> {
  const draft: Draft = { ...target, ...options, changes: [], notes: [], problems: [] }
  const hasSql = project.statements.length > 0 || (options.prune === true && project.sections.has('sql'))
  const sqlDraft: Draft = { ...draft, changes: [] }
  const ended = hasSql ? await (await import('./statements.ts')).planStatements(project, sqlDraft) : []
  const keptTopics = await planTopics(project, draft, ended)
  await planSchemas(project, draft, keptTopics)
  await planAcls(project, draft)
  await planCatalog(project.topics, draft)
  await planConnectors(project, draft, sqlDraft.changes)
  const { notes, problems } = draft
  const changes = [...draft.changes, ...sqlDraft.changes]
  if (problems.length > 0) throw new ProjectError(problems)
  // Deletions come last, connectors before topics, so a failed apply leaves extra resources, not missing ones.
  const isDeletion = ({ action }: Change): boolean => action === 'delete'
  const { first = [], last = [] } = Object.groupBy(
    changes.filter((change) => !isDeletion(change)),
    (change) => (readsResults(change, project) ? 'last' : 'first'),
  )
  return {
    changes: [...first, ...last, ...changes.filter(isDeletion).reverse()],
    notes,
  }
}

/** A sink must follow the query that it reads, or its consumer could create the topic with other settings. */
function readsResults({ kind, name }: Change, { connectors, statements }: Project): boolean {
  const connector = connectors.find((candidate) => kind === 'connector' && candidate.name === name)
  // Such a sink takes its format from the source or the query that writes its topic.
  if (connector?.address?.topics.length) return true
  const names =
    connector?.configs
      .get('topics')
      ?.value.split(',')
      .map((topic) => topic.trim()) ?? []
  return statements.some(({ topic, create }) => create.select !== null && names.includes(topic))
}

/**
 * Stops at the first change that fails, and rejects with ProjectError. A new plan has the remaining changes. Also
 * rejects if a query that had failed fails again.
 */
export async function applyPlan({ changes }: Plan): Promise<void> {
  for (const [done, { action, kind, name, apply }] of changes.entries()) {
    await apply().catch((cause: unknown) => {
      const progress = `${done} of ${changes.length} changes were made. The next apply continues from there.`
      throw new ProjectError([`cannot ${action} ${kind} ${name}: ${messageOf(cause)}`, progress], { cause })
    })
  }
  const problems = (await Promise.all(changes.map(async ({ verify }) => (await verify?.()) ?? []))).flat()
  if (problems.length > 0) throw new ProjectError([...problems, 'All changes were made.'])
}
