/** What a row of the interface benchmark is, and the means with which it runs and checks its programs. */
import { strictEqual } from 'node:assert'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Kafka } from '@ottla/client'
import { digestOf, type Input, linesOf } from './orders.ts'

const PARTITIONS = 6

export interface Timing {
  readonly seconds: number
  /** The peak resident memory of the process that was timed. */
  readonly megabytes?: number
}

export interface Case {
  readonly name: string
  /** The fastest other tool that does the same, or a baseline that does less. */
  readonly peer: string
  /** The highest acceptable ratio of wall times at the largest size. */
  readonly goal?: number
  /** Larger inputs are skipped. */
  readonly maxRecords?: number
  /** Each side throws if its result is wrong. */
  ottla(stage: Stage): Promise<Timing>
  theirs(stage: Stage): Promise<Timing>
}

/** The addresses that `ottla dev` has printed. */
export type Banner = Readonly<Record<'kafka' | 'http' | 'registry' | 'gateway' | 'connect' | 'sql', string>>

export interface Platform {
  readonly dir: string
  readonly banner: Banner
  readonly kafka: Kafka
  /** The `ottla` command. */
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
  /** Starts another `ottla dev`. */
  startCluster(): Promise<Cluster>
}

export interface Cluster extends AsyncDisposable {
  readonly banner: Banner
}

/** A running `ottla dev` and one input. */
export class Stage {
  readonly platform: Platform
  readonly input: Input
  /** Holds the JSON Lines of the input. */
  readonly topic: string
  /** Holds the standard output of the last command. */
  readonly output: string

  constructor(platform: Platform, input: Input) {
    this.platform = platform
    this.input = input
    this.topic = `orders${input.orders.length}`
    this.output = join(platform.dir, 'output')
  }

  async fill(): Promise<void> {
    await this.platform.kafka.admin().topics.create({ name: this.topic, partitions: PARTITIONS })
    await this.kcatProduce(this.topic)
  }

  /** Times a whole process. Rejects if it fails. */
  async time(command: readonly string[], stdin = '/dev/null'): Promise<Timing> {
    const usage = join(this.platform.dir, 'usage')
    const files = [openSync(stdin, 'r'), openSync(this.output, 'w')]
    const startedAt = performance.now()
    const child = spawn('/usr/bin/time', ['-f', '%M', '-o', usage, ...command], {
      stdio: [...files, 'pipe'],
      env: { ...process.env, ...this.platform.env },
    })
    const errors = child.stderr!.toArray()
    const [code] = (await once(child, 'exit')) as [number | null]
    const seconds = (performance.now() - startedAt) / 1000
    for (const file of files) closeSync(file)
    if (code !== 0) throw new Error(`${command.join(' ')} ended with ${code}: ${(await errors).join('')}`)
    return { seconds, megabytes: Number(readFileSync(usage, 'utf8')) / 1024 }
  }

  async ottla(args: readonly string[], stdin?: string): Promise<Timing> {
    return await this.time([...this.platform.command, ...args], stdin)
  }

  async kcat(args: readonly string[], stdin?: string): Promise<Timing> {
    return await this.time(['kcat', '-q', '-b', this.platform.banner.kafka, ...args], stdin)
  }

  async kcatProduce(topic: string): Promise<Timing> {
    return await this.kcat(['-P', '-t', topic], this.input.files.jsonl)
  }

  /** Without the short wait, kcat would spend half a second on finding the end of the partitions. */
  async kcatConsume(topic: string, ...args: readonly string[]): Promise<Timing> {
    return await this.kcat(['-C', '-e', '-X', 'fetch.wait.max.ms=10', '-t', topic, ...args])
  }

  /** Throws unless the output has one line for each order. `valueOf` finds the order's JSON in a line. */
  checkOutput(timing: Timing, valueOf: (line: string) => string = (line) => line): Timing {
    strictEqual(digestOf(linesOf(this.output).map(valueOf)), this.input.digest)
    return timing
  }

  /** Runs `write` on a new topic, and throws unless the topic then holds every order once. */
  async checkWrite(
    write: (topic: string) => Promise<Timing>,
    { createsTopic }: { readonly createsTopic?: true } = {},
  ): Promise<Timing> {
    const { topics } = this.platform.kafka.admin()
    const name = `written-${crypto.randomUUID()}`
    if (createsTopic !== true) await topics.create({ name, partitions: PARTITIONS })
    const timing = await write(name)
    this.checkOutput(await this.kcatConsume(name))
    await topics.delete(name)
    return timing
  }
}
