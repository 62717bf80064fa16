/** Keeps the internals of the client from becoming a second API. Tests may use them freely. */
import { clientInternalImporters } from '../layers.ts'
import { type Finding, isTest, lineOf, packageOf, type SourceFile } from './files.ts'

const ENGINE_WORLD = /\bengine\.world\b|\bworld\b[\w, ]*\} = .*\bengine\b/

/** Service files that need more of their client's world than its clock and logger. */
const WORLD_USERS: Readonly<Record<string, string>> = {
  'packages/services/connect/src/worker/task-clients.ts': "a task's client shares the network of the worker",
  'packages/services/connect/src/worker/worker.ts': "the allowlist must recognize the worker's own network",
}

export function clientInternals(
  files: readonly SourceFile[],
  limits: Readonly<Record<string, number>> = clientInternalImporters,
): Finding[] {
  const sources = files.filter(({ path }) => /\.tsx?$/.test(path) && packageOf(path) !== null && !isTest(path))
  const importers = sources.filter(({ text }) => text.includes("'@ottla/client/internal'"))
  const findings = sources.flatMap(engineWorld)
  for (const [name, { length }] of Map.groupBy(importers, ({ path }) => packageOf(path)!)) {
    const limit = limits[name] ?? 0
    if (length <= limit) continue
    const message = `${name} may import client/internal in ${limit} files, not ${length}: use the public API`
    findings.push({ path: 'tools/layers.ts', line: 0, message })
  }
  return findings
}

function engineWorld({ path, text }: SourceFile): Finding[] {
  if (!path.startsWith('packages/services/') || path in WORLD_USERS) return []
  const index = text.search(ENGINE_WORLD)
  const message = "uses engine.world: take the clock and logger from the service's context"
  return index < 0 ? [] : [{ path, line: lineOf(text, index), message }]
}
