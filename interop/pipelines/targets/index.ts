import { startPostgresTarget } from './postgres.ts'
import type { Target } from './target.ts'

/** By the name that `PIPELINE_TARGETS` selects. */
export const TARGETS: Readonly<Record<string, () => Promise<Target>>> = {
  postgres: startPostgresTarget,
}
