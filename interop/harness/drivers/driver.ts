// The calls that a scenario can make, and the two kinds of drivers: a program that reads and writes JSON lines, and an
// object in this process for clients that are commands.
import { type Child, killChild, startChild, stopChild } from '../process.ts'

/** A record in a scenario. */
export interface RecordIn {
  readonly key: string | null
  readonly value: string | null
  readonly headers?: readonly (readonly [name: string, value: string | null])[]
  readonly timestamp?: number
  readonly partition?: number
}

/** A record that a client has read. `value` is `sha1:...` if it has more than 10,000 characters. */
export interface RecordOut {
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
  readonly key: string | null
  readonly value: string | null
  readonly headers: readonly (readonly [name: string, value: string | null])[]
}

/** The position where a consumer begins. */
export interface Position {
  readonly at: 'start' | 'end' | 'offset' | 'time'
  readonly offset?: number
  readonly timestamp?: number
}

/** Records that the driver generates: `prefix0`, `prefix1` ... filled with `x` up to `size` characters. */
interface Generate {
  readonly count: number
  readonly prefix: string
  readonly size?: number
  /** The pause between records in ms, for tests that need a producer to run for a while. */
  readonly paceMs?: number
}

/** Every call with its parameters and result. Each driver does the same for the same call. */
export interface Calls {
  createTopic: [{ topic: string; partitions: number; configs?: Record<string, string> }, Record<string, never>]
  deleteTopic: [{ topic: string }, Record<string, never>]
  listTopics: [Record<string, never>, { topics: string[] }]
  describeTopic: [{ topic: string }, { partitions: number }]
  addPartitions: [{ topic: string; total: number }, Record<string, never>]
  alterConfigs: [{ topic: string; configs: Record<string, string> }, Record<string, never>]
  describeConfigs: [{ topic: string; names: readonly string[] }, { configs: Record<string, string> }]
  produce: [
    {
      topic: string
      records?: readonly RecordIn[]
      generate?: Generate
      partition?: number
      acks?: 0 | 1 | -1
      compression?: string
      idempotent?: boolean
      /** The time limit for the whole send. Without it, a silent server would not give an error. */
      timeoutMs?: number
      maxRequestSize?: number
    },
    { offsets: (readonly [partition: number, offset: number])[]; count: number },
  ]
  consume: [
    {
      topic: string
      partition: number
      from: Position
      count: number
      reset?: 'earliest' | 'latest' | 'none'
      /** The driver produces these records when the consumer has reached its position. */
      later?: readonly RecordIn[]
      timeoutMs?: number
      maxBytes?: number
      /** The client's default if it is left out. */
      isolation?: 'read_committed' | 'read_uncommitted'
    },
    { records: RecordOut[] },
  ]
  /** Begins a transaction and sends the records. The first call with a new `producer` starts this producer. */
  begin: [
    { producer: string; transactionalId: string; topic: string; records: readonly RecordIn[] },
    Record<string, never>,
  ]
  /** Ends the open transaction. The offset, if there is one, is for partition 0 and belongs to the transaction. */
  end: [
    { producer: string; commit: boolean; offset?: { group: string; topic: string; offset: number } },
    Record<string, never>,
  ]
  closeProducer: [{ producer: string }, Record<string, never>]
  offsetAt: [{ topic: string; partition: number; at: 'earliest' | 'latest' | number }, { offset: number }]
  join: [
    {
      member: string
      group: string
      topic: string
      sessionTimeoutMs: number
      commit: boolean
      /** Default: that of the client. KafkaJS has no `cooperative-sticky`. */
      assignor?: 'range' | 'cooperative-sticky'
      /** `consumer` is the protocol of KIP-848. There the broker sets the session timeout. */
      protocol?: 'classic' | 'consumer'
    },
    Record<string, never>,
  ]
  status: [{ member: string }, { assigned: number[]; values: string[] }]
  leave: [{ member: string }, Record<string, never>]
  committed: [{ group: string; topic: string; partitions: number }, { offsets: Record<string, number> }]
  listGroups: [Record<string, never>, { groups: string[] }]
  describeGroup: [{ group: string }, { state: string; members: number }]
  deleteGroup: [{ group: string }, Record<string, never>]
}

/** The name of a call. */
export type CallName = keyof Calls

/** The error of a call: Kafka's error code if the client reports it, and the client's name for the error. */
export class CallError extends Error {
  readonly code: number | null
  readonly label: string

  constructor(call: string, code: number | null, label: string, text: string) {
    super(`${call}: ${label}${code === null ? '' : ` (${code})`}: ${text}`)
    this.code = code
    this.label = label
  }
}

/** A running client. */
export interface Driver {
  call<C extends CallName>(name: C, params: Calls[C][0], limitMs?: number): Promise<Calls[C][1]>
  /** Ends the client cleanly. */
  close(): Promise<void>
  /** Ends the client like `kill -9`. */
  kill(): Promise<void>
}

interface Answer {
  readonly id: number
  readonly result?: unknown
  readonly error?: { readonly code: number | null; readonly name: string; readonly message: string }
}

const DEFAULT_LIMIT_MS = 60_000

/** A driver in its own process. It reads JSON lines `{id, call, params}` and writes `{id, result}` or `{id, error}`. */
export class ProcessDriver implements Driver {
  readonly #child: Child
  readonly #calls = new Map<number, { readonly call: string; readonly done: (response: Answer | Error) => void }>()
  #next = 1
  #rest = ''

  constructor(command: string, args: readonly string[], env: Record<string, string> = {}) {
    this.#child = startChild(command, args, env)
    this.#child.process.stdout.setEncoding('utf8')
    this.#child.process.stdout.on('data', (text: string) => this.#take(text))
    void this.#child.exited.then((how) => {
      const gone = new Error(`the driver ended (${how}): ${this.#child.output().slice(-4000)}`)
      for (const waiting of this.#calls.values()) waiting.done(gone)
      this.#calls.clear()
    })
  }

  async call<C extends CallName>(
    name: C,
    params: Calls[C][0],
    limitMs: number = DEFAULT_LIMIT_MS,
  ): Promise<Calls[C][1]> {
    const id = this.#next++
    if (this.#child.ended()) throw new Error(`the driver ended before ${name}: ${this.#child.output().slice(-4000)}`)
    const response = await new Promise<Answer>((resolve, reject) => {
      const timer = setTimeout(() => {
        this.#calls.delete(id)
        reject(new Error(`${name}: no response of the driver in ${limitMs} ms: ${this.#child.output().slice(-2000)}`))
      }, limitMs)
      this.#calls.set(id, {
        call: name,
        done: (got) => {
          clearTimeout(timer)
          if (got instanceof Error) reject(got)
          else resolve(got)
        },
      })
      this.#child.process.stdin.write(`${JSON.stringify({ id, call: name, params })}\n`)
    })
    if (response.error !== undefined) {
      throw new CallError(name, response.error.code, response.error.name, response.error.message)
    }
    return response.result as Calls[C][1]
  }

  async close(): Promise<void> {
    this.#child.process.stdin.end()
    await Promise.race([this.#child.exited, new Promise((resolve) => setTimeout(resolve, 5_000))])
    await stopChild(this.#child, 2_000)
  }

  async kill(): Promise<void> {
    await killChild(this.#child)
  }

  #take(text: string): void {
    const lines = (this.#rest + text).split('\n')
    this.#rest = lines.pop() ?? ''
    for (const line of lines) {
      // A client library may also write to standard output. Only the driver's own lines begin like this.
      if (!line.startsWith('{"id":')) continue
      const response = JSON.parse(line) as Answer
      this.#calls.get(response.id)?.done(response)
      this.#calls.delete(response.id)
    }
  }
}
