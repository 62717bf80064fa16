import { isDeepStrictEqual } from 'node:util'
import type { Acl, Admin } from '@ottla/client'
import { expect, it, vi } from 'vitest'
import { AclSync } from './acls.ts'
import type { SyncPass } from './sync-pass.ts'

const acl = (name: string, fields: Partial<Acl> = {}): Acl => ({
  resource: 'topic',
  name,
  pattern: 'literal',
  principal: 'User:eve',
  host: '*',
  operation: 'read',
  permission: 'allow',
  ...fields,
})
const PREFIXED = { pattern: 'prefixed' } as const
const DENY = { permission: 'deny' } as const
const GROUP = { resource: 'group' } as const

function target(topics: string[], stored: Acl[] = [], localGroups: Record<string, [string, string?]> = {}) {
  const acls = {
    list: async () => [...stored],
    create: vi.fn(async (created: Acl[]) => void stored.push(...created)),
    delete: async (deleted: Acl) => void (stored = stored.filter((other) => !isDeepStrictEqual(other, deleted))),
  }
  const world = { controlResources: { topics: new Set(['team-configs']), groups: new Set(['workers']) } }
  const groups = {
    list: async () => Object.entries(localGroups).map(([groupId, [state]]) => ({ groupId, state })),
    committed: async (groupId: string) => localGroups[groupId]!.slice(1).map((topic) => ({ topic })),
  }
  const pass = {
    world,
    warnings: [],
    leftBehind: {},
    local: { acls, groups },
    isFromSource: (topic: string) => topics.includes(topic),
    topics: () => topics.map((name) => ({ topic: { name } })),
  } as unknown as SyncPass
  const run = async (sync: AclSync, source: Acl[], groups: string[] = []): Promise<Acl[]> => {
    await sync.run(pass, { acls: { list: async () => source } } as unknown as Admin, groups)
    return stored
  }
  return { acls, run, pass }
}

it.each<[Acl, Acl[]]>([
  [acl('*'), [acl('orders')]],
  [acl('ord', PREFIXED), [acl('orders')]],
  [acl('ord'), []],
  [acl('_', PREFIXED), []],
  [acl('_schemas'), [acl('_schemas')]],
  [acl('*', DENY), [acl('orders', DENY), acl('_schemas', DENY)]],
  [acl('*', GROUP), [acl('billing', GROUP)]],
  [acl('kafka-cluster', { resource: 'cluster' }), []],
])('narrows %j to the mirrored resources', async (source, expected) => {
  const { run } = target(['orders', '_schemas'])
  expect(await run(new AclSync([]), [source], ['billing', '*', '', 'schema-registry'])).toEqual(expected)
})

it('copies the grants of the prefix sql- to the state of queries, but not wider ones', async () => {
  const group = 'sql-SALES-0123abcd'
  const topic = `${group}-results-changelog`
  const grantsOf = (prefix: string): Acl[] => [acl(prefix, PREFIXED), acl(prefix, { ...PREFIXED, ...GROUP })]
  const { run } = target([topic])
  expect.soft(await run(new AclSync([]), grantsOf('s'), [group])).toEqual([])
  expect(await run(new AclSync([]), grantsOf('sql-'), [group])).toEqual([acl(topic), acl(group, GROUP)])
})

it('revokes only what it has copied, also after a restart', async () => {
  const { run } = target(['a', 'b', 'c'], [acl('a')])
  const sync = new AclSync([])
  await run(sync, [acl('*'), acl('c', DENY)])
  expect(await run(new AclSync(sync.report), [acl('b')])).toEqual([acl('a'), acl('b')])
})

it('replaces a wildcard that the first release has copied', async () => {
  const { run } = target(['orders'], [acl('*')])
  expect(await run(new AclSync([JSON.stringify(acl('*'))]), [acl('*')])).toEqual([acl('orders')])
})

it('grants nothing if the denials fail, and remembers that they may exist', async () => {
  const { run, acls } = target(['orders'])
  const sync = new AclSync([])
  acls.create.mockRejectedValueOnce(new Error('timeout'))
  await expect(run(sync, [acl('*'), acl('orders', DENY)])).rejects.toThrow('timeout')
  expect(acls.create).toHaveBeenCalledExactlyOnceWith([acl('orders', DENY)], undefined)
  expect(sync.report).toHaveLength(1)
})

it.each([5, 60])('refuses to expand %i wildcards beyond what it can record', async (users) => {
  const { run, acls } = target(Array.from({ length: 1000 }, (_, n) => `${n}`.padEnd(users === 5 ? 200 : 0, 'x')))
  const source = Array.from({ length: users }, (_, n) => acl('*', { principal: `User:${n}` }))
  await expect(run(new AclSync([]), source)).rejects.toThrow('too many literal ACLs')
  expect(acls.create).not.toHaveBeenCalled()
})

it('opens no control resource with a custom name', async () => {
  const { run } = target(['team-configs'])
  expect(await run(new AclSync([]), [acl('*', { operation: 'all' }), acl('*', GROUP)], ['workers'])).toEqual([])
})

it('does not let the name of a source topic grant the permission to unmask', async () => {
  const { run } = target(['_unmask.payroll'])
  const source = ['*', '_unmask.payroll'].map((name) => acl(name, { operation: 'alter-configs' }))
  expect(await run(new AclSync([]), source)).toEqual([])
})

it('still revokes and denies after a user has flooded the source with groups', async () => {
  const { run, acls } = target(['a', 'b'])
  const sync = new AclSync([])
  await run(sync, [acl('a'), acl('b')])
  const groups = Array.from({ length: 50_001 }, (_, n) => `${n}`)
  await expect(run(sync, [acl('b'), acl('b', DENY), acl('*', GROUP)], groups)).rejects.toThrow('too many literal ACLs')
  expect(await acls.list()).toEqual([acl('b'), acl('b', DENY)])
})

it('keeps topics and known groups up to date during a flood of groups', async () => {
  const { run, acls } = target(['a', 'b'])
  const sync = new AclSync([])
  await run(sync, [acl('*', GROUP)], ['0'])
  const groups = Array.from({ length: 50_001 }, (_, n) => `${n}`)
  const source = [acl('a'), acl('b', DENY), acl('*', GROUP), acl('*', { ...GROUP, ...DENY })]
  await expect(run(sync, source, groups)).rejects.toThrow('too many literal ACLs')
  expect(await acls.list()).toEqual([acl('0', GROUP), acl('b', DENY), acl('0', { ...GROUP, ...DENY }), acl('a')])
})

it("does not give a source user the target's own group of the same name", async () => {
  const { run, pass } = target(['orders'], [], {
    payroll: ['Empty', 'salaries'],
    reports: ['Stable', 'orders'],
    billing: ['Empty', 'orders'],
  })
  const sync = new AclSync([])
  const source = [acl('*', GROUP), acl('payroll', { ...GROUP, ...DENY, principal: 'User:bob' })]
  for (const _pass of [1, 2]) {
    expect(await run(sync, source, ['payroll', 'reports', 'billing'])).toEqual([acl('billing', GROUP)])
  }
  expect(pass.warnings[0]).toContain('group payroll')
})

it('keeps the ACLs of a group that has moved to the target', async () => {
  const localGroups = {}
  const { run } = target(['orders'], [], localGroups)
  const sync = new AclSync([])
  await run(sync, [acl('*', GROUP)], ['billing'])
  Object.assign(localGroups, { billing: ['Stable', 'invoices'] })
  expect(await run(sync, [acl('*', GROUP)], ['billing'])).toEqual([acl('billing', GROUP)])
})

it('names each ACL that it leaves out or narrows, unless the target already has it', async () => {
  const { run, pass } = target(['orders'], [acl('manual')])
  const omitted = [
    acl('ord', PREFIXED),
    acl('orders-secret', DENY),
    acl('later', GROUP),
    acl('tx', { resource: 'transactional-id' }),
  ]
  await run(new AclSync([]), [acl('orders'), acl('manual'), ...omitted])
  expect(pass.leftBehind.acls).toEqual(
    omitted.map(({ resource, name }): unknown => expect.stringContaining(`${resource} ${name}`)),
  )
})

it('does not copy the narrowed form of a local pattern back in a failback', async () => {
  const patterns = [acl('*'), acl('bill', { ...GROUP, ...PREFIXED })]
  const { run } = target(['orders', '_schemas'], [...patterns])
  const needed = [acl('orders', { operation: 'write' }), acl('_schemas')]
  const source = [acl('orders'), acl('billing', GROUP), ...needed]
  expect(await run(new AclSync([]), source, ['billing'])).toEqual([...patterns, ...needed])
})

it.each(['operation', 'permission'])('never deletes with a filter that lacks the %s', async (field) => {
  // The client has no name for an unknown code, and JSON omits such a field.
  const unknown = acl('orders', { [field]: undefined })
  const { acls, run, pass } = target(['orders'])
  const deletion = vi.spyOn(acls, 'delete')
  expect.soft(await run(new AclSync([]), [unknown])).toEqual([])
  expect.soft(pass.leftBehind.acls).toEqual([expect.stringContaining('unknown')])
  await run(new AclSync([JSON.stringify({ ...unknown, name: [unknown.name] })]), [])
  expect(deletion).not.toHaveBeenCalled()
})

it('does not treat a local group as mirrored because a mirrored topic has its name', async () => {
  const { run } = target(['payroll'], [], { payroll: ['Stable'] })
  const sync = new AclSync([])
  await run(sync, [acl('payroll')])
  expect(await run(sync, [acl('payroll'), acl('*', GROUP)], ['payroll'])).toEqual([acl('payroll')])
})

it('replaces a copied grant with a narrower one in a single pass', async () => {
  const { run } = target(['orders'])
  const sync = new AclSync([])
  await run(sync, [acl('orders', { operation: 'all' })])
  expect(await run(sync, [acl('orders')])).toEqual([acl('orders')])
})

it('reports that patterns do not extend to future topics, and does not warn about unrelated local groups', async () => {
  const { run, pass } = target(['orders'], [], { payroll: ['Stable'] })
  await run(new AclSync([]), [acl('*'), acl('orders', PREFIXED), acl('billing', GROUP)], ['billing'])
  expect(pass.leftBehind.acls).toEqual(Array(2).fill(expect.stringContaining('not for future ones')))
  expect(pass.warnings).toEqual([])
})
