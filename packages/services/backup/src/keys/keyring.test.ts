import { createHash } from 'node:crypto'
import { type Cryptography, crc32c } from '@ottla/base'
import { SimBucket, SimClock, SimRandom } from '@ottla/io-sim'
import { BatchBuilder } from '@ottla/protocol'
import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { Archive } from '../archive.ts'
import { fingerprintOf, type KeyPartition, selectKeys, withoutKeys } from './keyring.ts'
import { backUpKeys, eraseBackupKeys } from './operations.ts'
import { readKeyring, updateKeyring } from './storage.ts'

const TOPIC = { name: '_dek_registry_keys', id: 'first', replicas: 1, configs: {} }
const EXPECTED = { clusterId: 'production', keys: 0 }
const cryptography = { hash: (algorithm, bytes) => createHash(algorithm).update(bytes).digest() } as Cryptography

const fingerprint = (key: string, value: string): string =>
  fingerprintOf({ topic: TOPIC.name, partition: 0, key, value }, cryptography)

/** A key topic in memory, and its backup in a simulated bucket. */
class Fixture {
  readonly clock = new SimClock()
  readonly bucket = new SimBucket()
  readonly store = this.bucket.connect(this.clock)
  readonly archive = new Archive(this.store, this.clock)
  topicId = TOPIC.id
  log: KeyPartition = { start: 0, end: 0, records: [] }

  write(key: string, value: string | null): void {
    const { start, end, records } = this.log
    this.log = {
      start,
      end: end + 1,
      records: [...records.filter((one) => one.key !== key), { offset: end, key, value }],
    }
  }

  compact(): void {
    this.log = { ...this.log, records: this.log.records.filter(({ value }) => value !== null) }
  }

  purge(): void {
    this.log = { ...this.log, start: this.log.end, records: [] }
  }

  truncate(): void {
    this.log = { ...this.log, end: this.log.start, records: [] }
  }

  recreate(): void {
    this.topicId += '+'
    this.log = { start: 0, end: 0, records: [] }
  }

  /** `meanwhile` runs once, after the cluster was read and before the keyring is written. */
  run(meanwhile?: () => Promise<unknown>): ReturnType<typeof backUpKeys> {
    let attempts = 0
    const readCluster = async () => {
      const topics = [{ ...TOPIC, id: this.topicId, partitions: [this.log] }]
      if (attempts++ === 0) await meanwhile?.()
      return { topics, hiddenTopics: [] }
    }
    return backUpKeys(this.archive, EXPECTED, readCluster, cryptography)
  }

  erase(...fingerprints: string[]): Promise<void> {
    return eraseBackupKeys(this.store, { clock: this.clock, cryptography }, fingerprints)
  }

  async states(): Promise<Record<string, string>> {
    const { keys } = await readKeyring(this.archive, EXPECTED)
    return Object.fromEntries(keys.map(({ value, state }) => [value, state]))
  }

  async selected(generation: number, undelete = false): Promise<string[]> {
    return selectKeys(await readKeyring(this.archive, EXPECTED), generation, undelete).map(({ value }) => value)
  }
}

async function backedUp(key = 'a', value = 'old'): Promise<Fixture> {
  const fixture = new Fixture()
  fixture.write(key, value)
  await fixture.run()
  return fixture
}

describe('a run', () => {
  it.for(['recreate', 'purge', 'truncate'] as const)('keeps both keys of one name after a %s', async (accident) => {
    const fixture = await backedUp()
    fixture[accident]()
    fixture.write('a', 'new')
    expect((await fixture.run()).warnings).toEqual([expect.stringContaining('has lost 1 encryption key')])
    expect(await fixture.states()).toEqual({ old: 'lost', new: 'current' })
    expect([await fixture.selected(1), await fixture.selected(2)]).toEqual([['old'], ['new']])
  })

  it.for([false, true])(
    'keeps a deleted key, which is restored only on request (compacted: %s)',
    async (isCompacted) => {
      const fixture = await backedUp()
      fixture.write('a', null)
      if (isCompacted) fixture.compact()
      expect((await fixture.run()).warnings).toEqual([expect.stringContaining('still holds 1 encryption key')])
      fixture.recreate()
      await fixture.run()
      expect(await fixture.selected(1)).toEqual([])
      expect(await fixture.selected(1, true)).toEqual(['old'])
      expect(await fixture.selected(2, true)).toEqual([])
    },
  )

  it('does not fall back to a lost key after its successor is deleted and compacted away', async () => {
    const fixture = await backedUp()
    fixture.recreate()
    fixture.write('a', 'new')
    await fixture.run()
    fixture.write('a', null)
    fixture.compact()
    await fixture.run()
    expect(await fixture.selected(3)).toEqual([])
    expect(await fixture.selected(1, true)).toEqual(['old'])
  })

  it('treats a soft deletion as the same key', async () => {
    const fixture = await backedUp('a', '{"encryptedKeyMaterial":"x","ts":1,"deleted":false}')
    const softDeleted = '{"encryptedKeyMaterial":"x","ts":2,"deleted":true}'
    fixture.write('a', softDeleted)
    await fixture.run()
    expect(await fixture.states()).toEqual({ [softDeleted]: 'current' })
  })

  it('keeps binary and deeply nested values unchanged', async () => {
    const nested = '['.repeat(50_000) + ']'.repeat(50_000)
    const fixture = await backedUp('a', nested)
    fixture.write('b', '\xff\n\x00')
    await fixture.run()
    expect(await fixture.selected(2)).toEqual([nested, '\xff\n\x00'])
  })

  it('does not replace a damaged keyring', async () => {
    const fixture = await backedUp()
    fixture.bucket.objects.get('keys/0000000001')![80]! ^= 1
    await expect(fixture.run()).rejects.toThrow('is damaged')
    expect([...fixture.bucket.objects.keys()]).toEqual(['keys/0000000001'])
  })

  it('keeps the previous generation if the new one cannot be read back', async () => {
    const fixture = await backedUp()
    vi.spyOn(fixture.store, 'put').mockImplementation(async (key) => {
      fixture.bucket.objects.set(key, Buffer.alloc(0))
    })
    await expect(fixture.run()).rejects.toThrow('is damaged')
    expect(fixture.bucket.objects.has('keys/0000000001')).toBe(true)
  })

  it('refuses the keyring of another cluster', async () => {
    const { archive } = await backedUp()
    await expect(readKeyring(archive, { clusterId: 'spare', keys: 0 })).rejects.toThrow('Use another prefix')
  })

  it('takes over the keys of format 1', async () => {
    const builder = new BatchBuilder({ baseOffset: 0 })
    builder.append(0, Buffer.from('a'), Buffer.from('old'))
    builder.append(0, Buffer.from('b'), null)
    const batch = builder.build()
    const header = { clusterId: 'production', topics: [{ ...TOPIC, partitions: [{ end: 2, size: batch.length }] }] }
    const body = Buffer.concat([Buffer.from(`${JSON.stringify(header)}\n`), batch])
    const fixture = new Fixture()
    await fixture.store.put(
      'keys/0000000007',
      Buffer.concat([Buffer.from(`{"ottlaBackup":1,"crc32c":${crc32c(body)}}\n`), body]),
    )
    fixture.recreate()
    fixture.write('a', 'new')
    await fixture.run()
    expect([await fixture.selected(3), await fixture.selected(8)]).toEqual([['old'], ['new']])
  })
})

describe('an erasure', () => {
  it('holds while the cluster still has the key', async () => {
    const fixture = await backedUp()
    await fixture.erase(fingerprint('a', 'old'))
    expect((await fixture.run()).warnings).toEqual([expect.stringContaining('not copied again')])
    expect(await fixture.states()).toEqual({})
  })

  it('does not ban a KEK that is registered again', async () => {
    const fixture = await backedUp('{"type":"KEK"}', 'kek')
    await fixture.erase(fingerprint('{"type":"KEK"}', 'kek'))
    await fixture.run()
    expect(await fixture.states()).toEqual({ kek: 'current' })
  })

  it('changes nothing if a fingerprint is unknown', async () => {
    const fixture = await backedUp()
    await expect(fixture.erase(fingerprint('a', 'old'), 'typo')).rejects.toThrow('no key with the fingerprint typo')
    expect(await fixture.states()).toEqual({ old: 'current' })
  })

  it('stops a concurrent run from storing a key that the backup never had', async () => {
    const fixture = await backedUp()
    fixture.write('b', 'fresh')
    await fixture.run(() => {
      fixture.write('b', null)
      return fixture.erase()
    })
    expect(await fixture.states()).toEqual({ old: 'current' })
  })

  it('takes effect when two runs overtake it', async () => {
    const fixture = await backedUp()
    await updateKeyring(fixture.archive, EXPECTED, async (keyring) => {
      if (keyring.generation === 1) {
        for (const _ of [1, 2]) await fixture.run()
      }
      return withoutKeys(keyring, () => true, cryptography)
    })
    expect(await fixture.states()).toEqual({})
  })
})

it('a key stays restorable until it is erased and never returns, despite accidents, races and crashes', async () => {
  const round = fc.record({
    accident: fc.option(fc.constantFrom('compact', 'purge', 'truncate', 'recreate'), { freq: 2 }),
    writes: fc.array(fc.tuple(fc.constantFrom('a', 'b', 'c'), fc.option(fc.nat(3))), { maxLength: 3 }),
    runs: fc.nat(3),
    erasures: fc.array(fc.nat(), { maxLength: 2 }),
    crashAfterCalls: fc.option(fc.nat(30), { freq: 2 }),
  })
  const property = fc.property(fc.nat(), fc.array(round, { minLength: 4 }), async (seed, rounds) => {
    const fixture = new Fixture()
    const random = new SimRandom(seed)
    const saved: { key: string; value: string; generation: number }[] = []
    const requested = new Set<string>()
    const erased = new Set<string>()
    const run = async (): Promise<void> => {
      const { generation } = (await fixture.run()).keyring
      for (const { key, value } of fixture.log.records) {
        if (value !== null) saved.push({ key, value, generation })
      }
    }
    const erase = async (index: number): Promise<void> => {
      if (saved.length === 0) return
      const { key, value } = saved[index % saved.length]!
      requested.add(value)
      await fixture.erase(fingerprint(key, value))
      erased.add(value)
    }
    for (const { accident, writes, runs, erasures, crashAfterCalls } of rounds) {
      if (accident !== null) fixture[accident]()
      for (const [key, version] of writes) fixture.write(key, version === null ? null : `secret-${key}${version}`)
      fixture.bucket.misbehave(random, 0.1, 50)
      let calls = 0
      if (crashAfterCalls !== null) fixture.bucket.fault = () => (calls++ < crashAfterCalls ? undefined : 'fail')
      await fixture.clock.drive(Promise.allSettled([...Array.from({ length: runs }, run), ...erasures.map(erase)]))
      fixture.bucket.heal()
      for (const { value, generation } of saved.filter((one) => !requested.has(one.value))) {
        expect(await fixture.selected(generation, true)).toContain(value)
      }
      expect(Object.keys(await fixture.states()).filter((value) => erased.has(value))).toEqual([])
    }
    await fixture.run()
    const stored = Buffer.concat([...fixture.bucket.objects.values()])
    expect([...erased].filter((value) => stored.includes(value))).toEqual([])
  })
  await fc.assert(property, { numRuns: 100 })
})
