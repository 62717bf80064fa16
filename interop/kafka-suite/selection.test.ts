// The part of Kafka's integration tests that runs in CI: quick classes from every module.
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { isExcluded, loadCatalog, methodIds, select } from './catalog.ts'
import { EXCLUDED_CLASSES } from './excluded-classes.ts'
import { EXPECTED_FAILURES } from './expected-failures.ts'
import { ResultStore, type TestResult } from './results.ts'
import { runTests } from './run.ts'
import { type ExpectedFailure, surprisesOf } from './verdict.ts'

const SELECTION = [
  'core/AlterUserScramCredentialsRequestTest',
  'core/ApiVersionsRequestTest',
  'core/AuthorizerIntegrationTest#testAuthorizationWithTopicExisting',
  'core/AuthorizerIntegrationTest#testAuthorizationWithTopicNotExisting',
  'core/DeleteGroupsRequestTest',
  'core/DeleteRecordsRequestTest',
  'core/DescribeClusterRequestTest',
  'core/DescribeQuorumRequestTest',
  'core/EdgeCaseRequestTest',
  'core/FetchRequestMaxBytesTest',
  'core/ListOffsetsRequestTest',
  'core/OffsetCommitRequestTest',
  'core/OffsetsForLeaderEpochRequestTest',
  'core/SaslApiVersionsRequestTest',
  'core/SaslOAuthBearerSslEndToEndAuthorizationTest#testProduceConsumeViaAssign',
  'core/TxnOffsetCommitRequestTest',
  'core/WriteTxnMarkersRequestTest',
  'server/BrokerRegistrationRequestTest',
  'server/ClientQuotasRequestTest',
  'server/ProduceRequestTest',
  'server/ReconfigurableQuorumIntegrationTest',
  'storage/LogAppendTimeTest',
  'storage/TransactionsWithMaxInFlightOneTest',
  'tools/AclCommandTest',
  'tools/FeatureCommandTest',
  'tools/LogDirsCommandTest',
  'tools/MetadataQuorumCommandTest',
  'clients/AdminFenceProducersTest',
  'clients/AutoTopicCreationTest',
  'clients/DynamicGroupConfigIntegrationTest',
  'streams/GlobalKTableEOSIntegrationTest',
]

const catalog = loadCatalog()

test('the lists name only tests that exist, and no two selected tests share an id', () => {
  const known = new Set(catalog.flatMap((testClass) => [testClass.id, ...methodIds(testClass)]))
  const listed = EXPECTED_FAILURES.flatMap(({ tests }) => Object.entries(tests)).flatMap(([id, methods]) =>
    methods === 'all' ? [id] : methods.map((method) => `${id}#${method}`),
  )
  const excluded = EXCLUDED_CLASSES.flatMap(({ classes }) => classes)
  expect([...listed, ...excluded].filter((id) => !known.has(id))).toEqual([])
  const ids = catalog.filter((testClass) => !isExcluded(testClass)).map(({ id }) => id)
  expect(ids).toEqual([...new Set(ids)])
})

test.for<[string, Partial<ExpectedFailure>, TestResult['outcome'], number]>([
  ['accepts a listed failure', {}, 'failed', 0],
  ['rejects the failure of another method', { tests: { 'core/A': ['other'] } }, 'failed', 1],
  ['rejects the failure of another variant', { variant: /consumer/ }, 'failed', 1],
  ['rejects a listed failure with another error', { error: /not bridged/ }, 'failed', 1],
  ['rejects the pass of a listed test', {}, 'passed', 1],
  ['accepts the pass of a test that depends on timing', { category: 'timing' }, 'passed', 0],
])('the verdict %s', ([, overrides, outcome, surprises]) => {
  const entry: ExpectedFailure = {
    category: 'fault',
    reason: '',
    error: /timed out/,
    tests: { 'core/A': ['b'] },
    ...overrides,
  }
  const tests = [{ name: 'classic', outcome, durationMs: 0, error: 'timed out' }]
  expect(surprisesOf([entry], { id: 'core/A#b', commit: '', finishedAtMs: 0, tests })).toHaveLength(surprises)
})

describe("Kafka's tests", () => {
  const classes = select(catalog, SELECTION)
  const store = new ResultStore(join(tmpdir(), 'kafka-suite-results'))
  beforeAll(() => runTests(classes, { server: 'ottla', concurrency: 2, store }))

  test.for(classes)('$id', (testClass) => {
    const results = methodIds(testClass).map((id) => store.get(id)!)
    expect(results.flatMap((result) => surprisesOf(EXPECTED_FAILURES, result))).toEqual([])
    // Without the patches, the tests would pass on Kafka's own brokers, with the outcome `no cluster`.
    expect(results.flatMap(({ tests }) => tests.map(({ outcome }) => outcome))).toContain('passed')
  })
})
