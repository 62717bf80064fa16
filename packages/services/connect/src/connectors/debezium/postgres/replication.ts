/** Follows the log of PostgreSQL through a replication slot. */
import type pg from 'pg'
import { RetriableError } from '../../../errors.ts'
import { quoteIdentifier } from '../../jdbc/database.ts'
import { wrapError } from '../../jdbc/postgres-errors.ts'
import { EventQueue, type FlowControl } from '../event-queue.ts'
import { type LogMessage, readMessage } from './pgoutput.ts'

/** 2000-01-01 in epoch milliseconds. */
const POSTGRES_EPOCH_MS = 946_684_800_000
/** The type byte of a replication message. */
const XLOG_DATA = 0x77

export interface LogEntry {
  /** The position of the message in the log. */
  readonly lsn: bigint
  readonly message: LogMessage
}

/** The connection that `pg` passes to a custom query. */
interface DriverConnection {
  query(text: string): void
  sendCopyFromChunk(chunk: Buffer): void
  readonly stream: FlowControl
}

export type PluginOptions = Readonly<Record<string, string>>

/** `hasMessages` requests logical decoding messages. */
export function pluginOptions(publication: string, hasMessages: boolean): PluginOptions {
  return {
    proto_version: '1',
    publication_names: quoteIdentifier(publication),
    ...(hasMessages && { messages: 'true' }),
  }
}

export class ReplicationStream {
  readonly #queue = new EventQueue<LogEntry>()
  #connection: DriverConnection | null = null
  /** The server has sent everything before this position. */
  #receivedLsn = 0n
  readonly #command: string
  readonly #storedLsn: () => bigint

  /** The server may discard WAL up to `storedLsn`, unless it is 0. */
  constructor(slot: string, options: PluginOptions, start: bigint, storedLsn: () => bigint) {
    this.#storedLsn = storedLsn
    const list = Object.entries(options).map(([name, value]) => `${name} '${value.replaceAll("'", "''")}'`)
    this.#command = `START_REPLICATION SLOT "${slot}" LOGICAL ${formatLsn(start)} (${list.join(', ')})`
  }

  /** Sends a standby status update every `intervalMs`, because the server closes silent connections. */
  async *entries(client: pg.Client, intervalMs: number, signal: AbortSignal): AsyncIterable<readonly LogEntry[]> {
    client.query(this as unknown as pg.Submittable)
    client.on('end', () => this.#queue.fail(new RetriableError('the database closed the connection')))
    const timer = setInterval(() => this.#sendStatusUpdate(), intervalMs)
    const flow: FlowControl = {
      pause: () => this.#connection?.stream.pause(),
      resume: () => this.#connection?.stream.resume(),
    }
    try {
      yield* this.#queue.batches(flow, signal)
    } finally {
      clearInterval(timer)
      this.#sendStatusUpdate()
    }
  }

  /** When a batch is yielded, it completes the messages before this position. */
  get receivedLsn(): bigint {
    return this.#receivedLsn
  }

  /** Only a stored offset is ever confirmed, so a slot that is ahead of it proves that changes are missing. */
  #sendStatusUpdate(flushedLsn: bigint = this.#storedLsn()): void {
    const status = Buffer.alloc(34)
    status.write('r')
    status.writeBigInt64BE(this.#receivedLsn, 1)
    status.writeBigInt64BE(flushedLsn, 9)
    status.writeBigInt64BE(flushedLsn, 17)
    status.writeBigInt64BE(BigInt(Date.now() - POSTGRES_EPOCH_MS) * 1000n, 25)
    this.#connection?.sendCopyFromChunk(status)
  }

  // `pg` calls the following methods.

  submit(wire: DriverConnection): void {
    this.#connection = wire
    wire.query(this.#command)
  }

  handleCopyData({ chunk }: { readonly chunk: Buffer }): void {
    const lsn = chunk.readBigInt64BE(1)
    if (chunk[0] === XLOG_DATA) {
      // `pg` reuses the buffer after this call.
      const message = readMessage(chunk.subarray(25))
      if (message !== null) this.#queue.push({ lsn, message }, this.#connection!.stream)
      return
    }
    // A keepalive. Its last byte requests a reply. A server that shuts down waits until the flushed position reaches
    // the end of its log, or the received one if the reply has no other.
    this.#receivedLsn = lsn
    if (chunk[17] === 1) this.#sendStatusUpdate(0n)
  }

  handleError(error: Error): void {
    this.#queue.fail(wrapError(error) as Error)
  }

  handleReadyForQuery(): void {
    this.#queue.fail(new RetriableError('the database closed the replication stream'))
  }

  handleCommandComplete(): void {}
}

/** Formats an LSN like `0/16B3748`. */
export function formatLsn(lsn: bigint): string {
  return `${(lsn >> 32n).toString(16)}/${(lsn & 0xffff_ffffn).toString(16)}`.toUpperCase()
}

export function parseLsn(text: string): bigint {
  const [high, low] = text.split('/').map((part) => BigInt(`0x${part}`)) as [bigint, bigint]
  return (high << 32n) | low
}
