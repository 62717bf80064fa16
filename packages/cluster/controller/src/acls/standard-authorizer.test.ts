import { OPERATION_CODES, type Operation } from '@ottla/dispatch'
import { SimRandom } from '@ottla/io-sim'
import { MetadataDelta, MetadataImage, type StandardAcl } from '@ottla/metadata'
import {
  AclOperation,
  createAccessControlEntryRecord,
  metadataRecord,
  PatternType,
  PermissionType,
  ResourceType,
} from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { StandardAuthorizer } from './standard-authorizer.ts'

const ALICE = { principal: 'User:alice', clientHost: '::1' }

const acl = (operation: Operation | 'ALL', more: Partial<StandardAcl> = {}): StandardAcl => ({
  resourceType: ResourceType.TOPIC,
  resourceName: 'orders',
  patternType: PatternType.LITERAL,
  principal: 'User:alice',
  host: '*',
  operation: operation === 'ALL' ? AclOperation.ALL : OPERATION_CODES[operation],
  permissionType: PermissionType.ALLOW,
  ...more,
})
const CUSTOM = { topics: new Set(['audit']), groups: new Set(['workers']) }
const DENY = { permissionType: PermissionType.DENY }
const prefix = (resourceName: string): Partial<StandardAcl> => ({ resourceName, patternType: PatternType.PREFIXED })

function imageWith(acls: readonly StandardAcl[], lastContainedOffset = 9): MetadataImage {
  const delta = new MetadataDelta(MetadataImage.EMPTY)
  for (const [at, one] of acls.entries()) {
    const id = Buffer.alloc(16, at + 1).toString('base64url')
    delta.replay(metadataRecord('AccessControlEntryRecord', 0, createAccessControlEntryRecord({ id, ...one })))
  }
  return delta.apply({ ...MetadataImage.EMPTY.provenance, lastContainedOffset })
}

function authorizer(acls: readonly StandardAcl[], more = {}): StandardAuthorizer {
  const image = imageWith(acls)
  return new StandardAuthorizer({
    image: () => image,
    superUsers: new Set(),
    allowsWithoutAcl: false,
    controlResources: CUSTOM,
    ...more,
  })
}

/** The operations on the topic `orders` that alice may do. */
function allowed(acls: readonly StandardAcl[]): string[] {
  const rules = authorizer(acls)
  const all = Object.keys(OPERATION_CODES) as Operation[]
  return all.filter((operation) => rules.authorize(ALICE, operation, 'TOPIC', ['orders']).has('orders'))
}

describe('StandardAuthorizer', () => {
  it.each<[string, StandardAcl[], string[]]>([
    ['nothing without an ACL', [], []],
    ['READ includes DESCRIBE', [acl('READ')], ['READ', 'DESCRIBE']],
    ['ALTER_CONFIGS includes DESCRIBE_CONFIGS', [acl('ALTER_CONFIGS')], ['DESCRIBE_CONFIGS', 'ALTER_CONFIGS']],
    ['an ACL that denies DESCRIBE wins over READ', [acl('READ'), acl('DESCRIBE', DENY)], ['READ']],
    ['an ACL that denies READ leaves DESCRIBE', [acl('DESCRIBE'), acl('READ', DENY)], ['DESCRIBE']],
    [
      'a prefix and all names',
      [acl('READ', prefix('ord')), acl('WRITE', { resourceName: '*' })],
      ['READ', 'WRITE', 'DESCRIBE'],
    ],
    [
      'another prefix, name, user, host and kind',
      [
        acl('READ', prefix('orders-')),
        acl('READ', { resourceName: 'order' }),
        acl('READ', { principal: 'User:bob' }),
        acl('READ', { host: '10.0.0.1' }),
        acl('READ', { resourceType: ResourceType.GROUP }),
      ],
      [],
    ],
    [
      'everybody, from an address as Java writes it',
      [acl('WRITE', { principal: 'User:*', host: '0:0:0:0:0:0:0:1' })],
      ['WRITE', 'DESCRIBE'],
    ],
    [
      'a prefix that is the whole name, but no other case of letters and no other type of principal',
      [acl('WRITE', prefix('orders')), acl('READ', prefix('Ord')), acl('READ', { principal: 'Group:alice' })],
      ['WRITE', 'DESCRIBE'],
    ],
  ])('S14: %s', (_name, acls, expected) => {
    expect(allowed(acls)).toEqual(expected)
  })

  it('allows everything to super users, and a resource without ACLs to everybody if that is configured', () => {
    const may = (rules: StandardAuthorizer, name: string) => rules.authorize(ALICE, 'READ', 'TOPIC', [name]).has(name)
    expect(may(authorizer([acl('READ', DENY)], { superUsers: new Set(['User:alice']) }), 'orders')).toBe(true)
    const open = authorizer([acl('READ', { principal: 'User:bob' })], { allowsWithoutAcl: true })
    expect(may(open, 'orders')).toBe(false)
    expect(may(open, 'other')).toBe(true)
  })

  it('S18: the name of a super user must be exactly the same', () => {
    const rules = authorizer([], { superUsers: new Set(['User:Alice', 'User:*', 'User:ali']) })
    expect(rules.authorize(ALICE, 'READ', 'TOPIC', ['orders']).has('orders')).toBe(false)
  })

  it('S10 S11: agrees with the reference rules on a million decisions about random ACLs', () => {
    const random = new SimRandom(11)
    const any = <T>(list: readonly T[]): T => list[Math.floor(random.float() * list.length)]!
    const operations = Object.keys(OPERATION_CODES) as Operation[]
    const names = ['a', 'A', 'ab', 'abc', 'abd', 'ac', 'b', 'ba', 'bab', 'c']
    const askers = ['User:a', 'User:b'].flatMap((principal) =>
      ['10.0.0.1', '10.0.0.2'].map((clientHost) => ({ principal, clientHost })),
    )
    const implied: Partial<Record<Operation, Operation[]>> = {
      DESCRIBE: ['READ', 'WRITE', 'DELETE', 'ALTER'],
      DESCRIBE_CONFIGS: ['ALTER_CONFIGS'],
    }
    const counts = { allowed: 0, refused: 0, wrong: 0 }
    while (counts.allowed + counts.refused < 1_000_000) {
      const acls = Array.from({ length: any([1, 3, 8, 20]) }, () =>
        acl(any([...operations, 'ALL', 'ALL', 'READ'] as const), {
          ...any([{ resourceName: any([...names, '*', '*']) }, prefix(any(names))]),
          ...any([{}, {}, DENY]),
          principal: any(['User:a', 'User:b', 'User:*']),
          host: any(['*', '10.0.0.1']),
        }),
      )
      const allowsWithoutAcl = any([true, false])
      const rules = authorizer(acls, { allowsWithoutAcl })
      for (const name of names) {
        const named = acls.filter(({ patternType, resourceName: own }) =>
          patternType === PatternType.PREFIXED ? name.startsWith(own) : own === name || own === '*',
        )
        for (const who of askers) {
          const own = named.filter(
            ({ principal, host }) =>
              [who.principal, 'User:*'].includes(principal) && [who.clientHost, '*'].includes(host),
          )
          const has = (type: number, operation: Operation): boolean =>
            own.some(
              (one) =>
                one.permissionType === type &&
                (one.operation === AclOperation.ALL || one.operation === OPERATION_CODES[operation]),
            )
          for (const operation of operations) {
            const isAllowed = [operation, ...(implied[operation] ?? [])].some((one) => has(PermissionType.ALLOW, one))
            const expected = named.length === 0 ? allowsWithoutAcl : isAllowed && !has(PermissionType.DENY, operation)
            counts[expected ? 'allowed' : 'refused']++
            if (rules.authorize(who, operation, 'TOPIC', [name]).has(name) !== expected) counts.wrong++
          }
        }
      }
    }
    expect(counts.wrong).toBe(0)
    expect(Math.min(counts.allowed, counts.refused)).toBeGreaterThan(100_000)
  })

  it('allows nothing before the metadata is loaded', () => {
    const rules = authorizer([], { allowsWithoutAcl: true, image: () => MetadataImage.EMPTY })
    expect(rules.authorize(ALICE, 'READ', 'TOPIC', ['orders']).has('orders')).toBe(false)
    expect(rules.authorizeAny(ALICE, 'READ', 'TOPIC')).toBe(false)
  })

  it.each<[string, StandardAcl[], boolean]>([
    ['one name', [acl('WRITE')], true],
    ['one name that is denied', [acl('WRITE'), acl('WRITE', DENY)], false],
    ['a name below a denied prefix', [acl('WRITE'), acl('ALL', { ...prefix('o'), ...DENY })], false],
    ['a prefix with one denied name', [acl('WRITE', prefix('orders')), acl('WRITE', DENY)], true],
    ['all names are denied', [acl('WRITE'), acl('WRITE', { resourceName: '*', ...DENY })], false],
  ])('any topic: %s', (_name, acls, expected) => {
    expect(authorizer(acls).authorizeAny(ALICE, 'WRITE', 'TOPIC')).toBe(expected)
  })
})

it('stops granting access as soon as an ACL is deleted', () => {
  let image = imageWith([acl('READ')])
  const rules = authorizer([], { image: () => image })
  expect(rules.authorize(ALICE, 'READ', 'TOPIC', ['orders']).has('orders')).toBe(true)
  image = imageWith([])
  expect(rules.authorize(ALICE, 'READ', 'TOPIC', ['orders']).has('orders')).toBe(false)
})

it.each<[string, StandardAcl[], object, boolean]>([
  ['another principal', [acl('WRITE', { principal: 'User:bob' })], {}, false],
  ['another operation', [acl('READ')], {}, false],
  ['a denial of another topic', [acl('WRITE'), acl('WRITE', { ...DENY, resourceName: 'other' })], {}, true],
  ['ACLs that are still loading', [], { image: () => imageWith([acl('WRITE')], -1) }, false],
  ['a super user during loading', [], { image: () => MetadataImage.EMPTY, superUsers: new Set(['User:alice']) }, true],
])('authorizes writing to any topic correctly with %s', (_, acls, options, expected) => {
  expect(authorizer(acls, options).authorizeAny(ALICE, 'WRITE', 'TOPIC')).toBe(expected)
})

it.each([
  ['gateway', 'gateway', true],
  ['gateway', '10.0.0.1', false],
  ['10.0.0.0/24', 'gateway', false],
  ['10.0.0.0/24', '10.0.0.0/8', false],
])('matches the host %s against %s: %s', (host, clientHost, expected) => {
  expect(authorizer([acl('READ', { host })]).authorizeAny({ ...ALICE, clientHost }, 'READ', 'TOPIC')).toBe(expected)
})

describe('control resources', () => {
  const ANY = { resourceName: '*' }
  const CLUSTER = { resourceType: ResourceType.CLUSTER, resourceName: 'kafka-cluster' }
  const OPERATIONS = [
    'READ',
    'WRITE',
    'CREATE',
    'DELETE',
    'ALTER',
    'ALTER_CONFIGS',
    'DESCRIBE',
    'DESCRIBE_CONFIGS',
  ] as const
  const METADATA = ['DESCRIBE', 'DESCRIBE_CONFIGS']

  it.each([
    ['TOPIC', '_schemas', ['READ', ...METADATA]],
    ['TOPIC', '_dek_registry_keys_other', ['READ', ...METADATA]],
    ['TOPIC', '__remote_log_metadata', ['READ', ...METADATA]],
    ['TOPIC', '__consumer_offsets', ['READ', ...METADATA]],
    ['TOPIC', 'connect-configs', METADATA],
    ['TOPIC', '_sql-commands', METADATA],
    ['TOPIC', 'audit', METADATA],
    ['GROUP', 'schema-registry', METADATA],
    ['GROUP', 'connect-cluster', METADATA],
    ['GROUP', 'workers', METADATA],
    ['TOPIC', '_orders', OPERATIONS],
    ['GROUP', 'audit', OPERATIONS],
    ['TRANSACTIONAL_ID', '_schemas', OPERATIONS],
  ] as const)('patterns that match %s %s grant %j', (kind, name, expected) => {
    for (const pattern of [ANY, prefix(name[0]!), prefix(name)]) {
      const rules = authorizer([acl('ALL', { resourceType: ResourceType[kind], ...pattern })])
      expect(OPERATIONS.filter((operation) => rules.authorize(ALICE, operation, kind, [name]).has(name))).toEqual(
        expected,
      )
    }
  })

  it.each<[string, StandardAcl[], object, boolean]>([
    ['a literal grant', [acl('WRITE', { resourceName: '_schemas' })], {}, true],
    ['a literal grant of another operation', [acl('READ', { resourceName: '_schemas' })], {}, false],
    [
      'a prefixed denial',
      [acl('WRITE', { resourceName: '_schemas' }), acl('ALL', { ...prefix('_'), ...DENY })],
      {},
      false,
    ],
    ['an administrator', [acl('ALTER', CLUSTER)], {}, true],
    ['a node', [acl('CLUSTER_ACTION', CLUSTER)], {}, true],
    ['other cluster permissions', [acl('CREATE', CLUSTER), acl('DESCRIBE', CLUSTER)], {}, false],
    ["Apache Kafka's behaviour", [], { controlResources: null }, true],
  ])('WRITE for * with %s', (_title, acls, settings, expected) => {
    const rules = authorizer([acl('WRITE', ANY), ...acls], settings)
    expect(rules.authorize(ALICE, 'WRITE', 'TOPIC', ['_schemas']).has('_schemas')).toBe(expected)
  })
})

it('knows control topics only if they are protected', () => {
  const names = ['_schemas', 'audit', 'orders']
  const controlTopicsOf = (rules: StandardAuthorizer): string[] => names.filter((name) => rules.isControlTopic(name))
  expect(controlTopicsOf(authorizer([]))).toEqual(['_schemas', 'audit'])
  expect(controlTopicsOf(authorizer([], { controlResources: null }))).toEqual([])
})

it('reports only the denials that Apache Kafka would have allowed', () => {
  const ignored: string[] = []
  const onPatternIgnored = (_principal: string, _operation: Operation, _kind: string, name: string) =>
    ignored.push(name)
  const rules = authorizer([acl('WRITE', prefix('a'))], { onPatternIgnored })
  expect(rules.authorize(ALICE, 'WRITE', 'TOPIC', ['accounts', 'audit', 'orders'])).toEqual(new Set(['accounts']))
  expect(ignored).toEqual(['audit'])
})
