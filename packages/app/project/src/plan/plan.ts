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
  const keptTopics = await planTopics(project, draft)
  await planSchemas(project, draft, keptTopics)
  await planAcls(project, draft)
  await planCatalog(project.topics, draft)
  await planConnectors(project, draft)
  const { changes, notes, problems } = draft
  if (problems.length > 0) throw new ProjectError(problems)
  // Deletions come last, connectors before topics, so a failed apply leaves extra resources, not missing ones.
  const isDeletion = ({ action }: Change): boolean => action === 'delete'
  return {
    changes: [...changes.filter((change) => !isDeletion(change)), ...changes.filter(isDeletion).reverse()],
    notes,
  }
}

/** Stops at the first change that fails, and rejects with ProjectError. A new plan has the remaining changes. */
export async function applyPlan({ changes }: Plan): Promise<void> {
  for (const [done, { action, kind, name, apply }] of changes.entries()) {
    await apply().catch((cause: unknown) => {
      const progress = `${done} of ${changes.length} changes were made. The next apply continues from there.`
      throw new ProjectError([`cannot ${action} ${kind} ${name}: ${messageOf(cause)}`, progress], { cause })
    })
  }
}
