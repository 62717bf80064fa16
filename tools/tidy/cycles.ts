/** Checks that some files are in no import cycle. Imports of types count, because they tie the parts together, too. */
import { posix } from 'node:path'
import type { Finding, SourceFile } from './files.ts'
import { IMPORT } from './layering.ts'

/** These files put parts together. A part gets what it uses, and never the whole. */
const ROOTS: readonly string[] = [
  'packages/cluster/broker/src/broker.ts',
  'packages/clients/client/src/kafka.ts',
  'packages/clients/client/src/admin/admin.ts',
  'packages/clients/client/src/consumer/consumer.ts',
  'packages/clients/client/src/producer/producer.ts',
]

export function cycles(files: readonly SourceFile[], roots: readonly string[] = ROOTS): Finding[] {
  const texts = new Map(files.map(({ path, text }) => [path, text]))
  return roots.flatMap((path) => {
    if (!texts.has(path)) return { path, line: 0, message: 'is missing: change the path in tools/tidy/cycles.ts' }
    const cycle = shortestCycle(path, texts)?.map((one) => posix.relative(posix.dirname(path), one))
    return cycle === undefined ? [] : { path, line: 0, message: `is in an import cycle: ${cycle.join(' -> ')}` }
  })
}

function shortestCycle(root: string, texts: ReadonlyMap<string, string>): string[] | null {
  // The loop also visits the entries that it adds, so this is a breadth-first search.
  const routes = new Map([[root, [root]]])
  for (const [path, route] of routes) {
    for (const match of (texts.get(path) ?? '').matchAll(IMPORT)) {
      const specifier = match[1] ?? match[2]!
      if (!specifier.startsWith('.')) continue
      const target = posix.join(posix.dirname(path), specifier)
      if (target === root) return [...route, root]
      if (!routes.has(target)) routes.set(target, [...route, target])
    }
  }
  return null
}
