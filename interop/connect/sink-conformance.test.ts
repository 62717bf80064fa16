// Every sink goes through the same accidents with its real server. None may skip or overwrite a record.
import { afterAll, expect, test } from 'vitest'
import { Site } from './sink-conformance/site.ts'
import { duringOutage, MAX_REQUEST_BYTES, type Sink, startSinks, stopServers } from './sink-conformance/targets.ts'

const sinks = await startSinks()
afterAll(stopServers)

/** Reports the failures of all sinks, not only the first one. */
async function forEachSink(check: (sink: Sink) => Promise<void>): Promise<void> {
  const results = await Promise.allSettled(sinks.map(check))
  const errors = results.flatMap((result) => (result.status === 'rejected' ? [result.reason as Error] : []))
  if (errors.length > 0) throw new AggregateError(errors)
}

/** The rounds in `reused` have offsets that the earlier `rounds` had too. */
function expectRounds(site: Site, rounds: readonly string[], reused: readonly string[] = []): Promise<void> {
  return forEachSink(async (sink) => {
    if (reused.length > 0 && sink.reusedOffsetError !== undefined) {
      await site.expectFailure(sink, sink.reusedOffsetError)
      await site.expectStored(sink, rounds)
    } else {
      await site.expectCaughtUp(sink)
      await site.expectStored(sink, [...rounds, ...reused])
    }
  })
}

async function siteWith(topic: string, rounds: readonly string[]): Promise<Site> {
  const site = await Site.start(topic, sinks)
  await site.createTopic()
  for (const round of rounds) await site.produce(round)
  return site
}

async function runningSite(topic: string, rounds: readonly string[]): Promise<Site> {
  const site = await siteWith(topic, rounds)
  await site.startWorker()
  await forEachSink((sink) => site.expectCaughtUp(sink))
  return site
}

/** The servers have the rounds `a` and `b`, but the groups have no offsets. */
async function crashedSite(topic: string): Promise<Site> {
  const site = await siteWith(topic, ['a', 'b'])
  await site.startWorker({ commits: false })
  await forEachSink((sink) => site.expectStored(sink, ['a', 'b']))
  await site.killWorker()
  return site
}

test('the worker crashes before it commits offsets', async () => {
  const site = await crashedSite('crashed')
  await site.produce('c')
  await site.startWorker()
  await expectRounds(site, ['a', 'b', 'c'])
})

test('the topic is recreated while the sinks run', async () => {
  const site = await runningSite('recreated', ['a', 'b'])
  await site.kafka.admin().topics.delete('recreated')
  await site.createTopic()
  await site.produce('c')
  await expectRounds(site, ['a', 'b'], ['c'])
})

test('a restored cluster replays records that the servers have', async () => {
  const restored = await (await crashedSite('replayed')).restoredCopy()
  await restored.produce('c')
  await restored.startWorker()
  await expectRounds(restored, ['a', 'b', 'c'])
})

test('a restored cluster lacks records that the servers have', async () => {
  const original = await runningSite('restored', ['a'])
  const restored = await original.restoredCopy()
  await original.produce('b')
  await forEachSink((sink) => original.expectCaughtUp(sink))
  await original.killWorker()
  await restored.produce('c')
  await restored.startWorker()
  // With equal timestamps, the table cannot tell where the two histories diverge.
  const iceberg = sinks.find(({ name }) => name === 'iceberg')!
  await restored.expectFailure(iceberg, /Set ottla.diverged.log.behavior=append/)
  await restored.reconfigure(iceberg, { 'ottla.diverged.log.behavior': 'append' })
  await expectRounds(restored, ['a', 'b'], ['c'])
})

test('a deleted topic is restored while the sinks run', async () => {
  const site = await runningSite('undeleted', ['a', 'b'])
  const store = await site.backUp()
  await site.kafka.admin().topics.delete('undeleted')
  await expect(site.restoreTopic(store)).rejects.toThrow('is in use, so its offsets were not restored')
  await site.produce('c')
  await expectRounds(site, ['a', 'b', 'c'])
})

test('a second cluster runs the same connectors', async () => {
  await runningSite('regions', ['a', 'b'])
  const second = await siteWith('regions', ['c'])
  await second.startWorker()
  await expectRounds(second, ['a', 'b'], ['c'])
})

test('keys move to an added partition', async () => {
  const site = await runningSite('grown', ['a', 'b'])
  await site.kafka.admin().topics.addPartitions('grown', 3)
  await site.produce('c', { partitions: 3 })
  await expectRounds(site, ['a', 'b', 'c'])
})

test('the servers are unreachable at the start, and again later', async () => {
  const site = await siteWith('outage', ['a'])
  const expectRetries = (): Promise<void> =>
    forEachSink(async (sink) => {
      if (!sink.isLocal) await site.expectRetrying(sink, /ECONNREFUSED/)
    })
  await duringOutage(() => site.startWorker().then(expectRetries))
  await forEachSink((sink) => site.expectCaughtUp(sink))
  await duringOutage(() => site.produce('b').then(expectRetries))
  await expectRounds(site, ['a', 'b'])
})

test('the addresses lead to read-only standbys at the start, and again later', async () => {
  const site = await siteWith('failover', ['a'])
  const duringFailover = async (work: () => Promise<void>): Promise<void> => {
    const failovers = new Set(sinks.flatMap(({ beginFailover }) => beginFailover ?? []))
    const promotions = await Promise.all([...failovers].map((begin) => begin()))
    try {
      await work()
      await forEachSink(async (sink) => {
        if (sink.beginFailover !== undefined) await site.expectRetrying(sink, /read.?only|not primary/i)
      })
    } finally {
      await Promise.all(promotions.map((promote) => promote()))
    }
    await forEachSink((sink) => site.expectCaughtUp(sink))
  }
  await duringFailover(() => site.startWorker())
  await duringFailover(() => site.produce('b'))
  await expectRounds(site, ['a', 'b'])
})

test("a batch exceeds the servers' size limits", async () => {
  const site = await siteWith('large', [])
  await site.produce('a', { recordBytes: MAX_REQUEST_BYTES / 8 })
  await site.startWorker()
  await expectRounds(site, ['a'])
})

test('the targets have a year of commits', async () => {
  const site = await runningSite('aged', ['a'])
  await site.killWorker()
  const checks = await Promise.all(sinks.flatMap(({ age }) => age?.('aged') ?? []))
  await site.produce('b')
  await site.startWorker()
  for (const expectShrunk of checks) await expectShrunk()
  await expectRounds(site, ['a', 'b'])
})
