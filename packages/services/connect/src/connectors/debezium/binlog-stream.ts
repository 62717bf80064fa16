/** Follows the binary log of MySQL or MariaDB. */
import type { Socket } from 'node:net'
import type { Connection } from 'mysql2'
import { RetriableError } from '../../errors.ts'
import { type BinlogEvent, BinlogReader } from './binlog.ts'
import { Gtids } from './gtids.ts'
import { type Flow, Inbox } from './inbox.ts'

const BINLOG_DUMP = 0x12
const BINLOG_DUMP_GTID = 0x1e
const THROUGH_GTID = 4
const END = 0xfe

export interface BinlogPosition {
  readonly file: string
  readonly position: number
  /** If it is not empty, MySQL sends all other transactions, and the file does not count. */
  readonly gtids: string
}

/** What `mysql2` gives to a command that reads the messages of the server itself. */
interface Wire extends Flow {
  readonly stream: Socket
  addCommand(command: object): void
  writePacket(packet: object): void
  _resetSequenceId(): void
}

interface Packet {
  readonly buffer: Buffer
  readonly offset: number
  readonly end: number
  isError(): boolean
  asError(encoding: string): Error
}

export class BinlogStream {
  readonly #inbox = new Inbox<BinlogEvent>()
  readonly #reader: BinlogReader
  readonly #start: BinlogPosition
  readonly #server: number
  #isSent = false

  /** The server must not know another client with the number `server`. */
  constructor(start: BinlogPosition, server: number, hasChecksums: boolean) {
    this.#start = start
    this.#reader = new BinlogReader(hasChecksums)
    this.#server = server
  }

  async *events(connection: Connection, signal: AbortSignal): AsyncIterable<readonly BinlogEvent[]> {
    const wire = connection as unknown as Wire
    connection.on('error', (error: Error) => this.#inbox.fail(new RetriableError(error.message, { cause: error })))
    connection.on('end', () => this.#inbox.fail(new RetriableError('the database has closed the connection')))
    wire.addCommand(this)
    try {
      yield* this.#inbox.batches(wire, signal)
    } finally {
      // The server does not listen while it sends its log, so it must lose the connection.
      wire.stream.destroy()
      connection.destroy()
    }
  }

  /** `mysql2` calls this first without a packet, and then with each packet. The command ends when it returns true. */
  execute(packet: Packet | undefined, wire: Wire): boolean {
    if (!this.#isSent) {
      this.#isSent = true
      wire._resetSequenceId()
      wire.writePacket(this.#request())
      return false
    }
    if (packet === undefined) return false
    if (packet.isError()) {
      this.#inbox.fail(packet.asError('utf8'))
      return true
    }
    if (packet.buffer[packet.offset] === END) {
      this.#inbox.fail(new RetriableError('the database has ended its log'))
      return true
    }
    try {
      // `mysql2` uses the buffer again after this call.
      this.#inbox.push(this.#reader.read(packet.buffer.subarray(packet.offset + 1, packet.end)), wire)
    } catch (error) {
      this.#inbox.fail(error as Error)
    }
    return false
  }

  #request(): object {
    const buffer = this.#start.gtids === '' ? this.#fromFile() : this.#afterGtids()
    return {
      buffer,
      length: () => buffer.length,
      writeHeader: (sequence: number) => {
        buffer.writeUIntLE(buffer.length - 4, 0, 3)
        buffer.writeUInt8(sequence, 3)
      },
    }
  }

  #fromFile(): Buffer {
    const head = Buffer.alloc(15)
    head.writeUInt8(BINLOG_DUMP, 4)
    head.writeUInt32LE(this.#start.position, 5)
    head.writeUInt32LE(this.#server, 11)
    return Buffer.concat([head, Buffer.from(this.#start.file)])
  }

  /** The request has no file, and the first position. */
  #afterGtids(): Buffer {
    const { bytes } = new Gtids(this.#start.gtids)
    const head = Buffer.alloc(27)
    head.writeUInt8(BINLOG_DUMP_GTID, 4)
    head.writeUInt16LE(THROUGH_GTID, 5)
    head.writeUInt32LE(this.#server, 7)
    head.writeUInt32LE(4, 15)
    head.writeUInt32LE(bytes.length, 23)
    return Buffer.concat([head, bytes])
  }
}
