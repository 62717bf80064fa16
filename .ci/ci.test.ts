import { existsSync, globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, sep } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { NEEDS, testFiles } from '../interop/harness/needs.ts'
import { OutsideProgramError } from '../interop/harness/process.ts'
import { documentationTests, readsMarkdown } from '../tools/test-files.ts'
import { changedPaths, git } from './changes.ts'
import { costOf, isProse, select, selectShard } from './select.ts'
import { type Stage, stages } from './stages.ts'
import { failIfSkipped, lineOf, type Report, reportIn, verdictOf } from './verdict.ts'

const names = (list: readonly Stage[]): string[] => list.map(({ name }) => name).sort()
const selectedFor = (paths: string[] | null): string[] => names(select(stages, paths).selected)
const ROOT = join(import.meta.dirname, '..')
const exists = (path: string): boolean => existsSync(join(ROOT, path))

/** The paths of code that a stage lists, without its own test and that test's optional folder. */
function testedPaths({ name, requiredBy = [], covers = [] }: Stage): string[] {
  const ownTest = [`interop/${name}.test.ts`, `interop/${name}/`]
  return [...(typeof requiredBy === 'string' ? [] : requiredBy), ...covers].filter((path) => !ownTest.includes(path))
}

describe('the stages', () => {
  test('each test file in interop has a stage and a list of needs', () => {
    const files = stages.filter(({ command }) => command === undefined).map(({ name, testFile = name }) => testFile)
    expect([...new Set(files)].sort()).toEqual(testFiles())
    expect(Object.keys(NEEDS).sort()).toEqual(testFiles())
  })

  test('no shell command runs a test file in interop, whose output lacks the line with the counts', () => {
    expect(names(stages.filter(({ command = '' }) => /interop\/main|run interop/.test(command)))).toEqual([])
  })

  test('every trigger names a path that exists and can match', () => {
    const code = stages.flatMap(testedPaths)
    expect(code.filter((path) => !exists(path) || isProse(path))).toEqual([])
    const prose = stages.flatMap(({ reads = [] }) => reads).filter((path) => path !== '*.md')
    expect(prose.filter((path) => !exists(path) || !isProse(path))).toEqual([])
  })

  test('every stage lists the code that it tests', () => {
    const conditional = stages.filter(({ requiredBy }) => typeof requiredBy !== 'string')
    expect(names(conditional.filter((stage) => testedPaths(stage).length === 0))).toEqual([])
  })

  test('every stage whose test names a document lists what it reads', () => {
    const readers = stages.filter(({ name }) => readsMarkdown(join(ROOT, 'interop', `${name}.test.ts`)))
    expect(names(readers)).toContain('project/disaster-drill')
    expect(names(readers.filter(({ reads }) => reads === undefined))).toEqual([])
  })

  test('the documentation checks include quick, long and indirect readers of Markdown', () => {
    const tests = documentationTests(ROOT)
    expect(tests).toContain('packages/app/ottla/src/readme.test.ts')
    expect(tests).toContain('packages/app/cli/src/runbook.long.test.ts')
    expect(tests).toContain('tools/tutorial/steps.test.ts')
    expect(tests).not.toContain('packages/cluster/log/src/recovery/damage.long.test.ts')
  })
})

describe('the selection', () => {
  const DURABILITY = [
    'storage/campaign',
    'storage/kill',
    'storage/disk-faults',
    'cluster/failover',
    'cluster/controller-failover',
  ]
  const SECURITY = ['security/authentication', 'security/acls', 'security/tokens', 'security/ottla-client']
  const SCHEMAS = ['registry/confluent-python', 'registry/confluent-node', 'registry/contracts']
  const CONNECT = ['connect/runtime', 'connect/databases', 'connect/sinks', 'connect/transforms']
  const SQL = ['sql/clients', 'sql/kills']

  test.each([
    ['packages/cluster/log/src/append/log-writer.ts', DURABILITY],
    ['packages/cluster/broker/src/broker.ts', DURABILITY],
    ['packages/cluster/broker/src/replication/', DURABILITY],
    ['packages/cluster/raft/src/', DURABILITY],
    ['packages/core/io-node/src/disk/disk.ts', DURABILITY],
    ['packages/core/net/src/sasl/', SECURITY],
    ['packages/cluster/dispatch/src/', SECURITY],
    ['packages/cluster/server/src/security/', SECURITY],
    ['packages/app/host/src/login/', SECURITY],
    ['packages/clients/schema/src/avro/', [...SCHEMAS, ...CONNECT, ...SQL]],
    ['packages/services/registry/src/', SCHEMAS],
    ['packages/services/connect/src/', CONNECT],
    ['packages/clients/sql/src/', SQL],
    ['packages/services/sql-server/src/', SQL],
    ['packages/clients/streams/src/', ['streams/dsl', ...SQL]],
    ['packages/services/backup/src/', ['cluster/backup']],
    ['packages/app/cli/src/node/', DURABILITY],
    ['tools/bootstrap.mjs', ['npm-start', 'packages']],
    ['package-lock.json', [...DURABILITY, ...SECURITY, ...SCHEMAS, ...CONNECT, ...SQL]],
  ])('%s runs its required stages', (path, required) => {
    expect(exists(path)).toBe(true)
    expect(selectedFor([path])).toEqual(expect.arrayContaining(required))
    expect(selectedFor(null)).toEqual(expect.arrayContaining(required))
  })

  test.each([
    ['README.md', ['packages']],
    ['packages/cluster/log/FORMAT.md', []],
    ['docs/images/performance.svg', []],
    ['docs/operate/runbook.md', ['project/disaster-drill']],
    ['docs/start/getting-started.md', ['packages']],
  ])('%s runs only the documentation checks and the stages that read it', (path, readers) => {
    expect(selectedFor([path])).toEqual(['docs/checks', 'docs/examples', 'docs/site', ...readers])
  })

  test.each([[null], [['README.md', 'tsconfig.json']]])('the change %j runs both test suites', (paths) => {
    expect(selectedFor(paths)).toEqual(expect.arrayContaining(['check', 'test', 'long-tests', 'docs/site']))
    expect(selectedFor(paths)).not.toContain('docs/checks')
  })

  test('every package has an outside judge that runs before a change lands', () => {
    const judges = stages.filter(({ command, isNightly }) => command === undefined && isNightly !== true)
    const folders = globSync('packages/*/*', { cwd: ROOT }).map((folder) => `${folder.replaceAll(sep, '/')}/src/`)
    const unjudged = folders.filter((folder) => select(judges, [folder]).selected.length === 0)
    // The simulator is a judge itself.
    expect(unjudged).toEqual(['packages/app/simulator/src/'])
  })

  test('a stylesheet runs only the quick suite, the static checks and the layout test', () => {
    expect(selectedFor(['packages/services/console/app/styles/base.css'])).toEqual(['check', 'console/layout', 'test'])
  })

  test('the long suite runs only the packages that the change can affect', () => {
    const commandFor = (path: string): string | undefined =>
      select(stages, [path]).selected.find(({ name }) => name === 'long-tests')?.command
    const command = commandFor('packages/services/sql-server/src/index.ts')
    expect(command).toMatch(/packages\/app\/cli\/.*packages\/services\/sql-server\//)
    expect(command).not.toMatch(/packages\/cluster|packages\/clients\/sql\//)
    expect(commandFor('vitest.config.ts')).toBe('npm run test:long')
    expect(commandFor('deploy/helm/values.yaml')).toBeUndefined()
  })

  test('only an unknown change omits the heavy tests', () => {
    const commandsFor = (paths: string[] | null): string =>
      select(stages, paths)
        .selected.map(({ command }) => command)
        .join()
    expect(commandsFor(null)).toContain('!heavy')
    expect(commandsFor(['packages/cluster/log/src/index.ts'])).not.toContain('heavy')
  })

  test('a nightly stage is listed instead of run', () => {
    const { selected, nightly } = select(stages, ['deploy/helm/values.yaml'])
    expect(names(nightly)).toContain('operations/kubernetes')
    expect(names(selected)).toEqual(['check', 'operations/chart', 'test'])
  })

  test('shards have similar costs, and run each stage once', () => {
    const shards = ['1/3', '2/3', '3/3'].map((shard) => selectShard(stages, shard))
    expect(names(shards.flat())).toEqual(names(stages))
    expect(Math.max(...shards.map(costOf))).toBeLessThan(0.35 * costOf(stages))
    for (const shard of ['0/3', '4/3', '3']) expect(() => selectShard(stages, shard)).toThrow('invalid shard')
  })

  test('a narrow change runs the stages that cover it and no others', () => {
    const selected = selectedFor(['packages/services/console/src/index.ts'])
    expect(selected).toContain('console/console')
    expect(selected).not.toContain('cluster/failover')
  })

  test.each([
    ['interop/protocol/scenarios.test.ts', 'protocol/scenarios'],
    ['packages/services/connect/src/connectors/debezium/', 'connect/debezium'],
    ['packages/services/console/', 'console/console'],
    ['packages/clients/streams/', 'streams/kills'],
    ['packages/services/connect/src/worker/source-task.ts', 'pipelines/capture'],
    ['packages/clients/sql/src/plan/join-table.ts', 'pipelines/transactions'],
    ['packages/cluster/log/src/segment/format.ts', 'storage/directories'],
    ['packages/clients/platform/src/mirrors/reverse.ts', 'cluster/mirror'],
    ['packages/core/http-client/src/', 'connect/opensearch'],
    ['CHANGELOG.md', 'docs/site'],
  ])('a wide change that includes %s still runs %s', (path, stage) => {
    expect(exists(path)).toBe(true)
    expect(selectedFor([path])).toContain(stage)
    expect(selectedFor(['package-lock.json', path])).toContain(stage)
  })
})

test('a change consists of all commits since the base and the working tree', () => {
  const repository = mkdtempSync(join(tmpdir(), 'ottla-changes-'))
  onTestFinished(() => rmSync(repository, { recursive: true, force: true }))
  const config = ['user.name=test', 'user.email=test@example.com', 'commit.gpgsign=false'].flatMap((one) => ['-c', one])
  const run = (...args: string[]): void => expect(git(repository, ...config, ...args)).not.toBeNull()
  const commit = (file: string): void => {
    writeFileSync(join(repository, file), file)
    run('add', file)
    run('commit', '--no-verify', '-m', file)
  }
  run('init')
  commit('old')
  run('branch', 'base')
  writeFileSync(join(repository, 'untracked'), '')
  expect(changedPaths(repository, 'base')).toBeNull()

  commit('first')
  commit('größe')
  run('mv', 'old', 'renamed')
  expect(changedPaths(repository, 'base')).toEqual(['first', 'größe', 'old', 'renamed', 'untracked'])
  expect(changedPaths(repository, '0'.repeat(40))).toBeNull()
})

describe('the verdict', () => {
  const report = (more: Partial<Report>): Report => ({
    passed: 0,
    failed: 0,
    skipped: 0,
    skipReasons: [],
    errors: [],
    ...more,
  })
  const outside = { name: new OutsideProgramError().name, where: 'start', message: 'no JVM' }
  const lost = { name: 'AssertionError', where: 'failover', message: 'a record is lost' }

  test('the last line with counts is the result', () => {
    expect(reportIn('1 passed, 1 failed\nseed 3 passed, 9 failed\n7 passed, 0 failed, 2 skipped\n')).toMatchObject({
      passed: 7,
      failed: 0,
      skipped: 2,
    })
  })

  test('a stage without counts or with a bad status has failed', () => {
    expect(verdictOf(reportIn('hello'), 0)).toMatchObject({ state: 'failed', failed: 1, mayRetry: false })
    expect(verdictOf(report({ passed: 3 }), 'SIGKILL')).toMatchObject({ state: 'failed', failed: 1, mayRetry: false })
    expect(verdictOf(report({ passed: 3, failed: 2 }), 0)).toMatchObject({ state: 'failed', failed: 2 })
  })

  test('a stage that checked nothing is skipped, with the reason', () => {
    expect(verdictOf(report({ skipped: 2, skipReasons: ['it needs root'] }), 0)).toMatchObject({
      state: 'skipped',
      notes: ['it needs root'],
    })
    expect(verdictOf(report({}), 0)).toMatchObject({ state: 'skipped', skipped: 1 })
  })

  test('with --no-skips, a skipped stage fails, but a stage with one skipped test passes', () => {
    expect(failIfSkipped(verdictOf(report({ skipped: 1 }), 0))).toMatchObject({ state: 'failed', failed: 1 })
    expect(failIfSkipped(verdictOf(report({ passed: 1, skipped: 1 }), 0))).toMatchObject({ state: 'passed' })
  })

  test('only failures of outside programs allow a retry', () => {
    expect(verdictOf(report({ failed: 1, errors: [outside] }), 1).mayRetry).toBe(true)
    expect(verdictOf(report({ failed: 2, errors: [outside, lost] }), 1).mayRetry).toBe(false)
  })

  test('the last line names skipped tests only if there are any', () => {
    expect(lineOf([report({ passed: 2 }), report({ passed: 1, failed: 1 })])).toBe('3 passed, 1 failed')
    expect(lineOf([report({ passed: 2, skipped: 1 })])).toBe('2 passed, 0 failed, 1 skipped')
  })
})
