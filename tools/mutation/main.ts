/** `npm run test:mutation -- [AREA...]` runs Stryker on the areas of `areas.ts`. See the README in this folder. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { installDependencies, packageScript } from '../npm.mjs'
import { AREAS, type Area } from './areas.ts'

const HERE = import.meta.dirname
const ROOT = join(HERE, '..', '..')
const OUTPUT = join(ROOT, 'coverage', 'mutation')

/** Every mutator but `ConditionalExpression`, which replaces a condition with `true` or `false`. */
const EXCLUDED_MUTATORS = [
  'ArithmeticOperator',
  'ArrayDeclaration',
  'ArrowFunction',
  'AssignmentOperator',
  'BlockStatement',
  'BooleanLiteral',
  'CallExpression',
  'EqualityOperator',
  'LogicalOperator',
  'MethodExpression',
  'ObjectLiteral',
  'OptionalChaining',
  'Regex',
  'StringLiteral',
  'UnaryOperator',
  'UpdateOperator',
]

function strykerOptions(name: string, area: Area): object {
  return {
    mutate: area.modules,
    mutator: { excludedMutations: EXCLUDED_MUTATORS },
    testRunner: 'vitest',
    vitest: { configFile: join(HERE, 'vitest.config.ts'), related: false, pool: 'forks' },
    // In a sandbox, the workspace links in node_modules would still lead to the original packages.
    inPlace: true,
    ignorePatterns: ['/coverage'],
    disableTypeChecks: false,
    tempDirName: 'coverage/mutation/originals',
    timeoutMS: 30_000,
    reporters: ['progress-append-only', 'clear-text', 'html', 'json'],
    clearTextReporter: { logTests: false, reportTests: false },
    htmlReporter: { fileName: join(OUTPUT, `${name}.html`) },
    jsonReporter: { fileName: join(OUTPUT, `${name}.json`) },
    thresholds: { break: area.minScore },
  }
}

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(AREAS)
const unknown = names.find((name) => !Object.hasOwn(AREAS, name))
if (unknown !== undefined) throw new Error(`Unknown area ${unknown}. Choose from ${Object.keys(AREAS).join(', ')}.`)

installDependencies(HERE)
mkdirSync(OUTPUT, { recursive: true })
for (const name of names) {
  const configFile = join(OUTPUT, `${name}.config.json`)
  writeFileSync(configFile, JSON.stringify(strykerOptions(name, AREAS[name]!)))
  const { status } = spawnSync(
    process.execPath,
    [packageScript(HERE, '@stryker-mutator/core', 'stryker'), 'run', configFile],
    {
      cwd: ROOT,
      env: { ...process.env, OTTLA_MUTATION_AREA: name, NODE_COMPILE_CACHE: join(OUTPUT, 'compile-cache') },
      stdio: 'inherit',
    },
  )
  if (status !== 0) process.exitCode = 1
}
