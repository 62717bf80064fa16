import { globSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { createInterface } from 'node:readline'
import { jars } from '../harness/cache.ts'
import { bridgeDir } from '../harness/install.ts'
import { cannotMakeNetworks, IN_OWN_NETWORK } from '../harness/own-network.ts'
import { type Child, killChild, startChild } from '../harness/process.ts'
import type { TestClass, TestsVersion } from './catalog.ts'
import type { TestResult } from './results.ts'

export type Server = 'ottla' | 'kafka'

export interface WorkerResult extends TestResult {
  /** null if the result applies to the whole job, such as a failure to start the shared cluster. */
  readonly method: string | null
  readonly log?: string
}

/** What Runner.java writes. */
type RunnerEvent = ({ kind: 'result' } & Omit<WorkerResult, 'durationMs'>) | { kind: 'done'; hasLeaks: boolean }

/** A guard for tests that have no timeout of their own. */
const HANG_TIMEOUT_MS = 400_000
const MAX_ERROR_LENGTH = 2000
const BRIDGE_DIRS = { '4.4.0': bridgeDir('tests-4.4.0'), '4.3.1': bridgeDir('tests-4.3.1') }

function javaCommand(server: Server, version: TestsVersion, scratch: string): string[] {
  const bridge = BRIDGE_DIRS[version]
  const patches = server === 'ottla' ? ['common-patches', 'ottla-patches'] : ['common-patches']
  return [
    'java',
    '-ea',
    // Mockito cannot attach its agent to a JVM in a namespace.
    `-javaagent:${globSync(`${jars(`tests-${version}`)}byte-buddy-agent*`)[0]!}`,
    // The tests are short, so a quick start matters more than peak speed.
    '-Xmx1500m',
    '-Xmn200m',
    '-XX:+UseSerialGC',
    '-XX:TieredStopAtLevel=1',
    '-XX:-UsePerfData',
    '-XX:+UnlockDiagnosticVMOptions',
    '-XX:-BytecodeVerificationRemote',
    ...['lang', 'util', 'io', 'time'].map((name) => `--add-opens=java.base/java.${name}=ALL-UNNAMED`),
    `-Djava.io.tmpdir=${scratch}`,
    `-Dottla.kafka.version=${version}`,
    `-Dlog4j2.configurationFile=${join(import.meta.dirname, 'bridge', 'log4j2.properties')}`,
    '-cp',
    [...patches.map((name) => join(bridge, name)), bridge, jars(`tests-${version}`)].join(delimiter),
    'ottla.Runner',
    ...(server === 'ottla' ? [process.execPath, join(import.meta.dirname, 'bridge', 'host.ts')] : []),
  ]
}

/** A JVM that runs one job at a time. */
export class Worker {
  readonly #version: TestsVersion
  readonly #scratch = mkdtempSync(join(tmpdir(), 'kafka-suite-'))
  readonly #jvm: Child
  readonly #lines: AsyncIterator<string, undefined>
  #isReusable = true

  constructor(server: Server, version: TestsVersion) {
    this.#version = version
    // In a shared network, another worker could take the port of a broker while it restarts.
    const isolation = cannotMakeNetworks() === null ? IN_OWN_NETWORK : []
    const [command, ...args] = [...isolation, ...javaCommand(server, version, this.#scratch)]
    // Some tests create log directories with relative paths.
    this.#jvm = startChild(command!, args, {}, this.#scratch)
    this.#lines = createInterface({ input: this.#jvm.process.stdout })[Symbol.asyncIterator]()
    if (process.env['KAFKA_SUITE_LOG'] !== undefined) this.#jvm.process.stderr.pipe(process.stderr)
  }

  canRun({ version }: TestClass): boolean {
    return this.#isReusable && version === this.#version
  }

  /** A crash or hang is returned as a failure of the whole job. */
  async run({ className, methods }: TestClass): Promise<WorkerResult[]> {
    this.#jvm.process.stdin.write(`${JSON.stringify({ className, methods })}\n`)
    const results: WorkerResult[] = []
    for (;;) {
      const startMs = Date.now()
      const event = await this.#nextEvent()
      const durationMs = Date.now() - startMs
      if (event === null) {
        this.#isReusable = false
        const error = durationMs < HANG_TIMEOUT_MS ? 'the JVM or the nodes exited' : 'the test hung'
        return [
          ...results,
          { method: null, name: className, outcome: 'failed', durationMs, error, log: this.#jvm.output() },
        ]
      }
      if (event.kind === 'done') {
        this.#isReusable = !event.hasLeaks
        return results
      }
      results.push({ ...event, durationMs, error: event.error?.slice(0, MAX_ERROR_LENGTH) })
    }
  }

  /** null if the JVM has exited, or was killed because it hung. */
  async #nextEvent(): Promise<RunnerEvent | null> {
    const watchdog = setTimeout(() => void killChild(this.#jvm), HANG_TIMEOUT_MS)
    try {
      for (;;) {
        const { value: line } = await this.#lines.next()
        if (line === undefined) return null
        // The JVM itself may print warnings.
        if (line.startsWith('{"kind":')) return JSON.parse(line) as RunnerEvent
      }
    } finally {
      clearTimeout(watchdog)
    }
  }

  async close(): Promise<void> {
    await killChild(this.#jvm)
    rmSync(this.#scratch, { recursive: true, force: true, maxRetries: 5 })
  }
}
