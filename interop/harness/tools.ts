// Runs the main classes of Kafka's command line tools one after another in one JVM (harness/java/Tools), which takes a
// fraction of a second each.
import { join } from 'node:path'
import { classes, interopDir, jars } from './cache.ts'
import { type Child, killChild, startChild, stopChild } from './process.ts'

export const TOPICS = 'org.apache.kafka.tools.TopicCommand'
export const CONFIGS = 'org.apache.kafka.tools.ConfigCommand'
export const CLUSTER = 'org.apache.kafka.tools.ClusterTool'
export const FEATURES = 'org.apache.kafka.tools.FeatureCommand'
export const QUORUM = 'org.apache.kafka.tools.MetadataQuorumCommand'
export const METADATA_SHELL = 'org.apache.kafka.shell.MetadataShell'

/** What a tool has printed, and its exit status. */
export interface Done {
  readonly id: number
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

export const TOOL_JVM: readonly string[] = [
  '-Xmx256m',
  '-XX:+UseSerialGC',
  '-XX:TieredStopAtLevel=1',
  '-Xshare:auto',
  `-Dlog4j2.configurationFile=${join(interopDir, 'harness', 'java', 'log4j2.properties')}`,
]

export class Tools {
  /** It starts with the first tool. */
  #jvm: Child | null = null
  readonly #waiting = new Map<number, (done: Done | Error) => void>()
  #next = 1
  #rest = ''

  /** `main` is the class of the tool. */
  run(main: string, args: readonly string[], stdin = ''): Promise<Done> {
    const jvm = (this.#jvm ??= this.#start())
    const id = this.#next++
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, (done) => (done instanceof Error ? reject(done) : resolve(done)))
      jvm.process.stdin.write(`${JSON.stringify({ id, main, args, stdin })}\n`)
    })
  }

  async close(): Promise<void> {
    if (this.#jvm === null) return
    this.#jvm.process.stdin.end()
    await stopChild(this.#jvm, 3_000)
  }

  async kill(): Promise<void> {
    if (this.#jvm !== null) await killChild(this.#jvm)
  }

  #start(): Child {
    const path = [classes('server-4.4.0'), jars('server-4.4.0')].join(':')
    const jvm = startChild('java', [...TOOL_JVM, '-cp', path, 'Tools'])
    jvm.process.stdout.setEncoding('utf8')
    jvm.process.stdout.on('data', (text: string) => this.#take(text))
    // Some tools end the JVM if they do not understand their arguments.
    void jvm.exited.then((code) => {
      this.#jvm = null
      for (const waiting of this.#waiting.values()) {
        waiting(new Error(`the tool ended its JVM with status ${code}: ${jvm.output().slice(-2000)}`))
      }
      this.#waiting.clear()
    })
    return jvm
  }

  #take(text: string): void {
    const parts = (this.#rest + text).split('\n')
    this.#rest = parts.pop() ?? ''
    for (const part of parts) {
      if (!part.startsWith('{"id":')) continue
      const done = JSON.parse(part) as Done
      this.#waiting.get(done.id)?.(done)
      this.#waiting.delete(done.id)
    }
  }
}
