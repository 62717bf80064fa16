/** Measures both servers in alternation, so that a change in the speed of the machine hits both. */
import { type Row, rounded } from './report.ts'
import type { ServerKind } from './servers.ts'

/** Takes numbers from the figures of each run, and returns them as the two columns of a row. */
export type Both<T> = (pick: (figures: T) => number | readonly number[]) => Pick<Row, ServerKind>

/**
 * Calls `measure` for both servers, `pairs` times. Its second argument is a name for this run, which can be the name of
 * a directory.
 */
export async function inTurn<T>(
  name: string,
  pairs: number,
  measure: (kind: ServerKind, run: string) => Promise<T>,
): Promise<Both<T>> {
  const results: Record<ServerKind, T[]> = { kafka: [], ottla: [] }
  for (let pair = 0; pair < pairs; pair++) {
    for (const kind of pair % 2 === 0 ? (['kafka', 'ottla'] as const) : (['ottla', 'kafka'] as const)) {
      const figures = await measure(kind, `${name}-${kind}-${pair}`)
      results[kind].push(figures)
      console.log(`${name} ${pair + 1}/${pairs} ${kind}: ${JSON.stringify(figures, rounded)}`)
    }
  }
  return (pick) => ({ kafka: results.kafka.flatMap(pick), ottla: results.ottla.flatMap(pick) })
}
