// The other threads of a process. Functions cannot move between threads, so each thread loads the module of the
// application and builds its own topology.
import { pathToFileURL } from 'node:url'
import { parentPort, Worker, workerData } from 'node:worker_threads'
import { StreamsError } from '../errors.ts'
import type { QueryResponse, StoreQuery } from '../queries/messages.ts'
import type { StreamsMetrics } from '../runtime/task.ts'

/** The data that the main stream thread passes to a worker. */
interface WorkerSetup {
  readonly module: string
  readonly applicationId: string
  readonly processId: string
  /** The first thread has the number 1. */
  readonly number: number
  /** Shared memory. */
  readonly counters: Float64Array
  /** Set by the worker's bootstrap code before it calls `run`. */
  readonly isLoaded?: true
}

type Request = 'close' | { readonly id: number; readonly storeQuery: StoreQuery }

interface Reply {
  readonly id: number
  readonly response: QueryResponse | undefined
}

/** Inlined as a string so that it survives bundling. `process.exit` ends only the thread. */
const BOOTSTRAP_CODE = `
import('node:worker_threads').then(async ({ workerData: { streamsThread: setup } }) => {
  const { default: create } = await import(setup.module)
  const streams = typeof create === 'function' ? await create() : null
  if (typeof streams?.run !== 'function') throw new Error('its default export must be a function that returns the KafkaStreams')
  setup.isLoaded = true
  await streams.run().finally(() => streams.close())
  process.exit()
}).catch((error) => process.nextTick(() => { throw error }))`

/** The main stream thread's handle for starting, querying and stopping a worker thread. */
export class StreamWorker {
  readonly metrics: Readonly<StreamsMetrics>
  /** Resolves to the error of the thread, or to null after `close`. */
  readonly ended: Promise<Error | null>
  readonly #worker: Worker
  readonly #pendingQueries = new Map<number, (response: QueryResponse | undefined) => void>()
  #nextId = 0
  /** False while the thread loads its module, and after its end. */
  #isListening = false
  #isClosed = false

  constructor(module: string | URL, identity: Pick<WorkerSetup, 'applicationId' | 'processId' | 'number'>) {
    const url = String(module).startsWith('file:') ? String(module) : pathToFileURL(String(module)).href
    const counters = new Float64Array(new SharedArrayBuffer(4 * Float64Array.BYTES_PER_ELEMENT))
    const streamsThread: WorkerSetup = { ...identity, module: url, counters }
    this.metrics = sharedMetrics(counters)
    this.#worker = new Worker(BOOTSTRAP_CODE, {
      eval: true,
      argv: process.argv.slice(2),
      workerData: { streamsThread },
    })
    this.#worker.on('message', (reply: Reply | 'listening') => {
      if (reply === 'listening') this.#isListening = true
      else this.#handleReply(reply)
    })
    let cause: unknown = null
    this.#worker.on('error', (error) => {
      cause = error
    })
    this.ended = new Promise((resolve) => {
      this.#worker.on('exit', () => {
        this.#isListening = false
        for (const id of this.#pendingQueries.keys()) this.#handleReply({ id, response: undefined })
        const reason = cause instanceof Error ? cause.message : 'it exited unexpectedly'
        const message = `thread ${identity.number} with the \`threadModule\` ${url} failed: ${reason}`
        resolve(cause === null && this.#isClosed ? null : new StreamsError('THREAD_FAILED', message, { cause }))
      })
    })
  }

  /** Resolves to undefined if the thread does not have the partition. */
  async query(storeQuery: StoreQuery): Promise<QueryResponse | undefined> {
    if (!this.#isListening) return undefined
    const id = this.#nextId++
    this.#send({ id, storeQuery })
    return await new Promise((resolve) => this.#pendingQueries.set(id, resolve))
  }

  /** The thread commits, leaves the group, and ends. */
  close(): void {
    this.#isClosed = true
    this.#send('close')
  }

  #send(request: Request): void {
    this.#worker.postMessage(request)
  }

  #handleReply({ id, response }: Reply): void {
    this.#pendingQueries.get(id)!(response)
    this.#pendingQueries.delete(id)
  }
}

interface WorkerApplication {
  readonly applicationId: string
  readonly query: (storeQuery: StoreQuery) => QueryResponse | undefined
  readonly close: () => void
}

export interface ThreadRole extends Pick<WorkerSetup, 'processId' | 'number'> {
  readonly metrics: StreamsMetrics
}

/** In a thread started by `StreamWorker`, begins serving its requests. Returns null in any other thread. */
export function connectToMainThread({ applicationId, query, close }: WorkerApplication): ThreadRole | null {
  const setup = (workerData as { readonly streamsThread?: WorkerSetup } | null)?.streamsThread
  if (setup === undefined) return null
  if (!setup.isLoaded) {
    throw new StreamsError('INVALID_CONFIG', 'it must not call `run`: move this call to another file')
  }
  if (applicationId !== setup.applicationId) {
    throw new StreamsError(
      'INVALID_CONFIG',
      `it returns the application "${applicationId}", but it must return "${setup.applicationId}"`,
    )
  }
  const port = parentPort!
  port.on('message', (request: Request) => {
    if (request === 'close') close()
    else port.postMessage({ id: request.id, response: query(request.storeQuery) } satisfies Reply)
  })
  port.postMessage('listening')
  return { processId: setup.processId, number: setup.number, metrics: sharedMetrics(setup.counters) }
}

function sharedMetrics(counters: Float64Array): StreamsMetrics {
  return {
    get droppedRecords() {
      return counters[0]!
    },
    set droppedRecords(count) {
      counters[0] = count
    },
    get restoredRecords() {
      return counters[1]!
    },
    set restoredRecords(count) {
      counters[1] = count
    },
    get lateRecords() {
      return counters[2]!
    },
    set lateRecords(count) {
      counters[2] = count
    },
    get unmatchedRecords() {
      return counters[3]!
    },
    set unmatchedRecords(count) {
      counters[3] = count
    },
  }
}
