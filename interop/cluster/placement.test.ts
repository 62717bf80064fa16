// Kafka's tools put replicas into chosen log directories, brokers and racks, and remove a broker. Each step runs with
// three brokers of Apache Kafka and with three of Ottla, and must lead to the same result. Each broker has two log
// directories.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { ConsoleTools } from '../harness/drivers/console-tools.ts'
import { runCommand, until } from '../harness/process.ts'
import { JVM, serverJars } from '../harness/targets/kafka.ts'
import { apacheKafka, type LocalNode, localNodes, OTTLA, type Program } from '../harness/targets/local-nodes.ts'
import { CLUSTER, CONFIGS, TOPICS } from '../harness/tools.ts'

const REASSIGN = 'org.apache.kafka.tools.reassign.ReassignPartitionsCommand'
const LOG_DIRS = 'org.apache.kafka.tools.LogDirsCommand'
/** A limit for a program that hangs, many times longer than the work takes. */
const LIMIT_MS = 120_000
const TOPIC = 'orders'

interface DescribedDir {
  readonly logDir: string
  readonly error: string | null
  readonly partitions: readonly { readonly partition: string; readonly isFuture: boolean }[]
}

/** One cluster and the tools that change it. */
class Stage {
  readonly #dir = mkdtempSync(join(tmpdir(), 'interop-placement-'))
  readonly #program: Program
  #nodes: LocalNode[] = []
  #tools: ConsoleTools | null = null
  #kafka: Kafka | null = null

  constructor(program: Program) {
    this.#program = program
  }

  async start(): Promise<void> {
    this.#nodes = await localNodes(this.#dir, { program: this.#program })
    for (const node of this.#nodes) {
      // Brokers 1 and 2 are in rack a, broker 3 is in rack b.
      const text = readFileSync(node.properties, 'utf8').replace(
        /^log\.dirs=.*$/m,
        `log.dirs=${this.#paths(node).join()}`,
      )
      writeFileSync(node.properties, `${text}broker.rack=${node.id === 3 ? 'b' : 'a'}\n`)
      await node.format(this.#program, ['--ignore-formatted'])
    }
    await Promise.all(this.#nodes.map((node) => node.start(this.#program)))
    const bootstrap = this.#nodes.map(({ address }) => address)
    this.#kafka = new Kafka({ brokers: bootstrap, logger: 'error' })
    this.#tools = new ConsoleTools(bootstrap.join())
    await until('all brokers are there', LIMIT_MS, async () =>
      (await this.#kafka!.admin().cluster.describe()).brokers.filter(({ isFenced }) => !isFenced).length === 3
        ? true
        : undefined,
    )
  }

  async end(): Promise<void> {
    await this.#tools?.close()
    await this.#kafka?.close()
    for (const node of this.#nodes) await node.kill()
    rmSync(this.#dir, { recursive: true })
  }

  #paths({ logDir }: Pick<LocalNode, 'logDir'>): [string, string] {
    return [logDir, `${logDir}-second`]
  }

  /** Returns the path of a directory. `3a` and `3b` are the directories of broker 3. Returns `any` unchanged. */
  #path(name: string): string {
    const node = this.#nodes.find(({ id }) => id === Number(name[0]))
    return node === undefined ? name : this.#paths(node)[name[1] === 'a' ? 0 : 1]
  }

  /** `orders-0 is in 3a 2b`. */
  async where(partition: string): Promise<string[]> {
    const found: string[] = []
    const printed = await this.#tools!.print(LOG_DIRS, ['--describe'])
    const { brokers } = JSON.parse(printed.slice(printed.indexOf('{'))) as {
      brokers: { broker: number; logDirs: DescribedDir[] }[]
    }
    for (const { broker, logDirs } of brokers) {
      for (const { logDir, partitions } of logDirs) {
        const one = partitions.find((described) => described.partition === partition)
        if (one === undefined) continue
        found.push(`${broker}${logDir.endsWith('-second') ? 'b' : 'a'}${one.isFuture ? ' future' : ''}`)
      }
    }
    return found.sort()
  }

  /**
   * Runs `kafka-reassign-partitions`, and waits until `--verify` says that everything is complete. `to` names
   * directories like `3a`.
   */
  async reassign(partition: number, to: readonly string[], brokers = to.map((name) => Number(name[0]))): Promise<void> {
    const move = { topic: TOPIC, partition, replicas: brokers, log_dirs: to.map((name) => this.#path(name)) }
    const file = join(this.#dir, 'moves.json')
    writeFileSync(file, JSON.stringify({ version: 1, partitions: [move] }))
    const args = ['--reassignment-json-file', file]
    await this.#tools!.print(REASSIGN, [...args, '--execute'])
    let printed = ''
    await until(
      'the reassignment is complete',
      LIMIT_MS,
      async () => {
        printed = await this.#tools!.print(REASSIGN, [...args, '--verify'])
        return /still in progress|is being moved|not found/.test(printed) ? undefined : true
      },
      () => printed,
    )
  }

  async cordon(broker: number, names: readonly string[]): Promise<void> {
    const value = `cordoned.log.dirs=[${names.map((name) => this.#path(name)).join()}]`
    const entity = ['--entity-type', 'brokers', '--entity-name', String(broker)]
    await this.#tools!.print(CONFIGS, ['--alter', ...entity, '--add-config', value])
    // The tool ends when the controller has stored the change. If a broker of Apache Kafka reads it together with a new
    // topic, it creates the replicas first.
    await until(`broker ${broker} has cordoned ${names.join()}`, LIMIT_MS, async () => {
      const dirs = await this.#kafka!.admin().cluster.logDirectories(broker)
      return dirs.filter(({ isCordoned }) => isCordoned).length === names.length ? true : undefined
    })
  }

  async create(topic: string, partitions: number, copies: number): Promise<void> {
    const sizes = ['--partitions', String(partitions), '--replication-factor', String(copies)]
    await this.#tools!.print(TOPICS, ['--create', '--topic', topic, ...sizes])
  }

  async replicas(topic: string): Promise<(readonly number[])[]> {
    // Not every broker knows a new topic at once.
    return await until(`${topic} is there`, LIMIT_MS, async () => {
      const found = (await this.#kafka!.admin().topics.list()).find(({ name }) => name === topic)
      return found?.partitions.map(({ replicas }) => replicas)
    })
  }

  async write(): Promise<void> {
    const records = Array.from({ length: 2000 }, (_, at) => ({ value: `${at}`.padEnd(1000), partition: 0 }))
    await this.#kafka!.producer().sendBatch(TOPIC, records)
  }

  /** The number of readable records in partition 0. */
  async read(): Promise<number> {
    let count = 0
    await using consumer = this.#kafka!.consumer({ topics: [TOPIC], autoOffsetReset: 'earliest' })
    for await (const record of consumer) {
      if (record.value !== null && ++count === 2000) break
    }
    return count
  }

  /** Runs `kafka-cluster unregister`. Returns its exit code. */
  async unregister(id: number): Promise<number | string> {
    const address = ['--bootstrap-server', this.#nodes[0]!.address]
    const command = [...JVM, '-cp', serverJars('4.4.0'), CLUSTER, 'unregister', ...address, '--id', String(id)]
    return (await runCommand('java', command)).code
  }

  async stop(id: number): Promise<void> {
    await this.#nodes.find((node) => node.id === id)!.stop()
  }

  async brokers(): Promise<number[]> {
    return (await this.#kafka!.admin().cluster.describe()).brokers.map(({ id }) => id)
  }
}

/** Each step returns a value that must be the same for both servers. */
const STEPS: Readonly<Record<string, (stage: Stage) => Promise<unknown>>> = {
  'replicas of a partition are in different racks': async (stage) => {
    await stage.create('spread', 6, 2)
    return (await stage.replicas('spread')).map((replicas) => replicas.includes(3))
  },
  'a partition moves to chosen directories of other brokers': async (stage) => {
    await stage.create(TOPIC, 1, 2)
    await stage.write()
    await stage.reassign(0, ['1a', '2a'])
    await stage.reassign(0, ['3b', '2b'])
    return await stage.where(`${TOPIC}-0`)
  },
  'a partition moves between directories of one broker': async (stage) => {
    await stage.reassign(0, ['3a', '2b'])
    return [await stage.where(`${TOPIC}-0`), await stage.read()]
  },
  'a cordoned directory gets no new replicas': async (stage) => {
    await stage.cordon(3, ['3a'])
    await stage.create('beside', 4, 3)
    return await until('all replicas have a directory', LIMIT_MS, async () => {
      const places = await Promise.all([0, 1, 2, 3].map((partition) => stage.where(`beside-${partition}`)))
      return places.every((names) => names.length === 3)
        ? places.map((names) => names.filter((name) => name.startsWith('3')))
        : undefined
    })
  },
  'a broker whose directories are all cordoned gets no new replicas': async (stage) => {
    await stage.cordon(3, ['3a', '3b'])
    return await until('the controller knows it', LIMIT_MS, async () => {
      const topic = `without-${Date.now()}`
      await stage.create(topic, 3, 2)
      const replicas = await stage.replicas(topic)
      return replicas.every((ids) => !ids.includes(3)) ? 'only brokers 1 and 2' : undefined
    })
  },
  'a broker that has stopped can be unregistered': async (stage) => {
    await stage.stop(3)
    const code = await stage.unregister(3)
    await until('it is gone', LIMIT_MS, async () => ((await stage.brokers()).includes(3) ? undefined : true))
    return [code, await stage.unregister(3)]
  },
}

const ofKafka = new Map<string, unknown>()

describe.each([apacheKafka('4.4.0'), OTTLA])('$name', (program) => {
  let stage: Stage
  beforeAll(async () => {
    stage = new Stage(program)
    await stage.start()
  })
  afterAll(() => stage.end())
  for (const [what, run] of Object.entries(STEPS)) {
    test(what, async ({ skip }) => {
      const found = await run(stage)
      if (program !== OTTLA) ofKafka.set(what, found)
      else if (ofKafka.has(what)) expect(found).toEqual(ofKafka.get(what))
      else skip('there is no result of Apache Kafka to compare with')
    })
  }
})
