// Checks that the types of ottla/kafkajs are the same as in KafkaJS 2.2.4. It writes a program that assigns every exported type and value of
// one library to the other, in both directions, and compiles it.
// node_modules/.bin/node interop/clients/kafkajs-types.ts
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { npmModules, rootDir } from '../harness/cache.ts'
import { runCommand } from '../harness/process.ts'

const INSIDE = 'is for requests to single brokers, which ottla/kafkajs does not offer'
/** Types that differ, with the reason. */
const KNOWN: Readonly<Record<string, string>> = {
  ApiVersions: INSIDE,
  Broker: INSIDE,
  ConsumerGroup: INSIDE,
  CoordinatorMetadata: INSIDE,
  Cluster: 'has no functions that return a Broker',
  PartitionAssigner: 'has a Cluster as parameter',
  ConsumerConfig: 'contains PartitionAssigner',
}

function checks(declarations: string): { name: string; code: string }[] {
  const types = [...declarations.matchAll(/^export (?:type|interface) (\w+)(<)?/gm)].map(([, name, generic]) => {
    const type = `${name}${generic === undefined ? '' : '<null>'}`
    const code = `(ours: Ours.${type}, theirs: Theirs.${type}) => { to<Theirs.${type}>(ours); to<Ours.${type}>(theirs) }`
    return { name: name!, code }
  })
  const values = [...declarations.matchAll(/^export (?:class|enum|const|var) (\w+)/gm)].map(([, name]) => {
    return { name: name!, code: `(ours: typeof Ours.${name}) => { to<typeof Theirs.${name}>(ours) }` }
  })
  return [...types, ...values]
}

const dir = mkdtempSync(join(tmpdir(), 'interop-types-'))
try {
  const all = checks(readFileSync(join(npmModules, 'kafkajs', 'types', 'index.d.ts'), 'utf8'))
  const ours = join(rootDir, 'packages', 'clients', 'client', 'src', 'kafkajs.ts')
  const lines = all.map(({ name, code }) => `export const of${name} = ${code}`)
  const head = [
    "import type * as Theirs from 'kafkajs'",
    `import type * as Ours from '${ours}'`,
    'declare function to<T>(value: T): void',
  ]
  const compilerOptions = {
    strict: true,
    noEmit: true,
    target: 'ES2024',
    lib: ['ES2024', 'ESNext.Disposable'],
    module: 'NodeNext',
    allowImportingTsExtensions: true,
    skipLibCheck: true,
    types: ['node'],
  }
  writeFileSync(join(dir, 'check.ts'), [...head, ...lines, ''].join('\n'))
  writeFileSync(join(dir, 'package.json'), '{"type":"module"}')
  writeFileSync(join(dir, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: ['check.ts'] }))
  mkdirSync(join(dir, 'node_modules'))
  symlinkSync(join(npmModules, 'kafkajs'), join(dir, 'node_modules', 'kafkajs'))
  symlinkSync(join(rootDir, 'node_modules', '@types'), join(dir, 'node_modules', '@types'))
  const { stdout } = await runCommand(join(rootDir, 'node_modules', '.bin', 'tsc'), ['-p', dir, '--pretty', 'false'])
  const differing = new Set<string>()
  for (const [text, line] of stdout.matchAll(/check\.ts\((\d+),.*/g)) {
    const name = all[Number(line) - head.length - 1]?.name ?? 'the imports'
    if (!differing.has(name) && KNOWN[name] === undefined) console.log(`FAIL   ${name}: ${text}`)
    differing.add(name)
  }
  const unexpected = [...differing].filter((name) => KNOWN[name] === undefined)
  const outdated = Object.keys(KNOWN).filter((name) => !differing.has(name))
  for (const name of outdated) console.log(`FAIL   ${name} is no longer different: remove it from the list`)
  if (unexpected.length + outdated.length > 0) process.exitCode = 1
  console.log(`${all.length - differing.size} of ${all.length} types and values are the same, ${differing.size} differ`)
} finally {
  rmSync(dir, { recursive: true, force: true })
}
