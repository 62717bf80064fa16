import type { CpuQuota } from '@ottla/base'

/** Converts the evaluation steps of expressions to CPU time. */
export const STEPS_PER_MS = 50_000

export async function withQuota<T>(quota: CpuQuota | undefined, work: () => T | Promise<T>): Promise<T> {
  return await (quota === undefined ? work() : quota.run(work))
}
