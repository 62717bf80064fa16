// Checks that the types of ottla/kafkajs are the same as in KafkaJS 2.2.4. It writes a program that assigns every
// exported type and value of one library to the other, in both directions, and compiles it.

import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { npmModules, rootDir } from '../harness/cache.ts'
import { runCommand } from '../harness/process.ts'

/** Types that differ, with the reason. */
const KNOWN: Readonly<Record<string, string>> = {
  Cluster: 'has no functions that return a Broker',
  PartitionAssigner: 'has a Cluster as parameter',
  ConsumerConfig: 'contains PartitionAssigner',
}

function checks(declarations: string): { name: string; code: string }[] {
  const types = [...declarations.matchAll(/^(?:export )?(?:type|interface) (\w+)(<[^>]*>)?/gm)].map(
    ([, name, generic]) => {
      const type = `${name}${generic?.replaceAll(/\w+/g, 'null') ?? ''}`
      const code = `(ours: Ours.${type}, theirs: Theirs.${type}) => { to<Theirs.${type}>(ours); to<Ours.${type}>(theirs) }`
      return { name: name!, code }
    },
  )
  const values = [...declarations.matchAll(/^export (?:class|enum|const|var) (\w+)/gm)].map(([, name]) => {
    return { name: name!, code: `(ours: typeof Ours.${name}) => { to<typeof Theirs.${name}>(ours) }` }
  })
  const members = [...declarations.matchAll(/^export enum (\w+) \{([^}]*)/gm)].flatMap(([, name, body]) =>
    Array.from(body!.matchAll(/(\w+) = (\d+)/g), ([, member, value]) => {
      return { name: `${name}_${member}`, code: `(ours: Ours.${name}.${member}) => { to<${value}>(ours) }` }
    }),
  )
  return [...types, ...values, ...members]
}

test('only the known types differ', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'interop-types-'))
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
  const differing = Array.from(
    stdout.matchAll(/check\.ts\((\d+),/g),
    ([, line]) => all[Number(line) - head.length - 1]?.name ?? 'the imports',
  )
  expect(new Set(differing), stdout).toEqual(new Set(Object.keys(KNOWN)))
})
