/**
 * Checks that imports between packages follow the layer table and use only package names, and that package.json
 * matches.
 */
import { type Layer, layers, serviceFrontEnds, testOnlyImports } from '../layers.ts'
import { type Finding, isTest, lineOf, packageOf, type SourceFile } from './files.ts'

export const IMPORT: RegExp =
  /(?:^|\n)\s*(?:import|export)\b[^'"\n]*(?:\n[^'"]*?)?from\s*['"]([^'"]+)['"]|import\(\s*['"]([^'"]+)['"]\s*\)/g

/** The folders of `packages`, from the bottom up. */
const GROUPS: readonly string[] = ['core', 'clients', 'cluster', 'services', 'app']

export function layering(files: readonly SourceFile[], table: Readonly<Record<string, Layer>> = layers): Finding[] {
  const findings = groupOrder(files, table)
  for (const file of files) {
    const from = packageOf(file.path)
    if (from === null) continue
    const layer = table[from]
    if (layer === undefined) {
      findings.push({ path: file.path, line: 0, message: `package ${from} is not in the layer table` })
      continue
    }
    if (file.path.endsWith('/package.json')) findings.push(...manifest(file, layer))
    if (!file.path.endsWith('.ts')) continue
    for (const match of file.text.matchAll(IMPORT)) {
      const target = match[1] ?? match[2] ?? ''
      const problem = importProblem(target, file.path, from, table)
      if (problem !== null) {
        findings.push({ path: file.path, line: lineOf(file.text, match.index + 1), message: problem })
      }
    }
  }
  return findings
}

/** The table must not allow an import from a higher group, or between services. */
function groupOrder(files: readonly SourceFile[], table: Readonly<Record<string, Layer>>): Finding[] {
  const ranks = new Map(files.map(({ path }) => [packageOf(path), GROUPS.indexOf(path.split('/')[1] ?? '')]))
  const isService = (name: string): boolean => ranks.get(name) === GROUPS.indexOf('services')
  const problems = (from: string, to: string): string[] => {
    if ((ranks.get(to) ?? -1) > (ranks.get(from) ?? Infinity)) {
      return [`${from} imports ${to}, which is in a higher group`]
    }
    if (!isService(from) || !isService(to) || serviceFrontEnds[from] === to) return []
    return [`${from} imports the service ${to}: move the shared code to http or service-kit`]
  }
  return Object.entries(table)
    .flatMap(([from, { imports }]) => imports.flatMap((to) => problems(from, to)))
    .map((message) => ({ path: 'tools/layers.ts', line: 0, message }))
}

function importProblem(
  target: string,
  path: string,
  from: string,
  table: Readonly<Record<string, Layer>>,
): string | null {
  const layer = table[from]!
  if (target.startsWith('.')) {
    const depth = path.split('/').length - 4
    const ups = target.split('/').filter((part) => part === '..').length
    return ups >= depth + 1 ? `reaches outside its package: import ${target} by package name` : null
  }
  const match = /^@ottla\/([^/]+)(\/.*)?$/.exec(target)
  if (match === null) return null
  const to = match[1]!
  if (match[2] !== undefined && table[to]?.entryPoints?.includes(match[2]) !== true) {
    return `imports a file inside ${to}: import from @ottla/${to} instead`
  }
  if (match[2] === '/test-support' && !isTest(path)) return `only tests may import ${target}`
  if (layer.imports.includes(to) || to === from) return null
  if (isTest(path) && (testOnlyImports.includes(to) || layer.tests?.includes(to) === true)) return null
  return `${from} may not import ${to} (tools/layers.ts)`
}

function manifest(file: SourceFile, layer: Layer): Finding[] {
  const json = JSON.parse(file.text) as { dependencies?: Record<string, string> }
  const findings: Finding[] = []
  for (const name of Object.keys(json.dependencies ?? {})) {
    const to = /^@ottla\/(.+)$/.exec(name)?.[1]
    if (to !== undefined && !layer.imports.includes(to)) {
      findings.push({ path: file.path, line: 0, message: `depends on ${name}, which the layer table does not allow` })
    }
  }
  return findings
}
