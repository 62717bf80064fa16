// The integration tests of franz-go for transactions, KIP-848 and share groups, unchanged. They run against Apache
// Kafka first, and then against Ottla.

import { join } from 'node:path'
import { testBothServers } from '../harness/both-servers.ts'
import { cacheDir } from '../harness/cache.ts'
import { sized } from '../harness/options.ts'
import { runCommand } from '../harness/process.ts'
import type { Target } from '../harness/targets/target.ts'

const TESTS = [
  'TestTxnEtl',
  'TestGroupETL',
  // The second test needs the first one, which asks for the features of the server.
  'TestClient_Produce|TestGroupSimple',
  'Test848RegexBrokerResolves',
  'TestShareGroup',
  'TestShareGroupETL',
  'TestShareGroupAckOnClose',
  'TestShareGroupOffsetsAdmin',
  'TestConsumeRegexShareSkipsInternal',
]
/** The tests expect the limit that franz-go's own CI sets. */
const SETTINGS = { 'group.share.delivery.count.limit': '10' }
const RECORDS = sized('25000', '500000')
const LIMIT_MS = 600_000

const program = join(cacheDir, 'go', 'kgo.test')

async function runTest(name: string, { bootstrap }: Target): Promise<void> {
  const { code, stdout, stderr } = await runCommand(program, ['-test.v', `-test.run=^(${name})$`], {
    env: { KGO_SEEDS: bootstrap, KGO_TEST_RF: '1', KGO_TEST_RECORDS: RECORDS },
    timeoutMs: LIMIT_MS,
  })
  // A test skips itself if the server does not announce a feature. That is a failure here.
  const havePassed = name.split('|').every((test) => stdout.includes(`--- PASS: ${test} `))
  if (code === 0 && havePassed && !stdout.includes('--- SKIP')) return
  // A failed test repeats its error many times.
  const lines = [...new Set(stdout.split('\n'))]
  throw new Error(`ended with ${code}\n${lines.slice(-60).join('\n')}\n${stderr.slice(-2000)}`)
}

testBothServers(Object.fromEntries(TESTS.map((name) => [name, (target) => runTest(name, target)])), SETTINGS)
