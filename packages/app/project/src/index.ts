export { ProjectError } from './error.ts'
export { applyPlan, planProject } from './plan/plan.ts'
export type { Change, Plan } from './plan/types.ts'
export { type Project, readProject } from './read/project.ts'
