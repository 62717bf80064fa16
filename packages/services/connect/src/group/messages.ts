/** The Connect group protocol, embedded in JoinGroup and SyncGroup as bytes that are opaque to the broker. */

/** A connector, or one of its tasks. */
export interface WorkUnit {
  readonly connector: string
  /** null for the connector itself, whose worker generates the task configs. */
  readonly task: number | null
}

export interface WorkerState {
  /** The worker's REST URL. */
  readonly url: string
  /** The worker's position in the config topic. */
  readonly configOffset: number
  /** The connectors and tasks that the worker runs. */
  readonly units: readonly WorkUnit[]
}

export interface WorkerAssignment {
  readonly leader: string
  readonly leaderUrl: string
  readonly configOffset: number
  /** Incremental: in addition to the units that the worker already owns. */
  readonly assigned: readonly WorkUnit[]
  readonly revoked: readonly WorkUnit[]
}

/**
 * Incremental cooperative rebalancing (KIP-415), under a name of its own, so that the coordinator keeps Apache Kafka's
 * workers out of the group. Their leader assumes that every member has the same plugins.
 */
export const PROTOCOL = 'ottla-cooperative'
const VERSION = 1
const CONNECTOR_TASK_ID = -1

export function encodeState({ url, configOffset, units }: WorkerState): Buffer {
  const writer = new Writer().int16(VERSION).string(url).int64(configOffset)
  if (units.length === 0) return writer.int32(-1).done()
  const assignment = encodeAssignment({ leader: '', leaderUrl: url, configOffset, assigned: units, revoked: [] })
  return writer.int32(assignment.length).bytes(assignment).done()
}

export function decodeState(bytes: Buffer): WorkerState {
  const reader = new Reader(bytes)
  reader.int16()
  const url = reader.string()
  const configOffset = reader.int64()
  const size = reader.isAtEnd ? -1 : reader.int32()
  const units = size < 0 ? [] : decodeAssignment(reader.bytes(size)).assigned
  return { url, configOffset, units }
}

export function encodeAssignment(assignment: WorkerAssignment): Buffer {
  const { leader, leaderUrl, configOffset, assigned, revoked } = assignment
  const writer = new Writer().int16(VERSION).int16(0).string(leader).string(leaderUrl).int64(configOffset)
  for (const units of [assigned, revoked]) writeUnits(writer, units)
  return writer.int32(0).done()
}

/** Throws an Error if the leader has refused the assignment. */
export function decodeAssignment(bytes: Buffer): WorkerAssignment {
  const reader = new Reader(bytes)
  reader.int16()
  if (reader.int16() !== 0) {
    throw new Error('cannot apply the assignment: the group leader has not caught up with the config topic')
  }
  const leader = reader.string()
  const leaderUrl = reader.string()
  const configOffset = reader.int64()
  return { leader, leaderUrl, configOffset, assigned: readUnits(reader), revoked: readUnits(reader) }
}

function writeUnits(writer: Writer, units: readonly WorkUnit[]): void {
  const connectors = Map.groupBy(units, ({ connector }) => connector)
  writer.int32(connectors.size)
  for (const [connector, own] of connectors) {
    writer.string(connector).int32(own.length)
    for (const { task } of own) writer.int32(task ?? CONNECTOR_TASK_ID)
  }
}

function readUnits(reader: Reader): WorkUnit[] {
  const units: WorkUnit[] = []
  for (let left = reader.isAtEnd ? -1 : reader.int32(); left > 0; left--) {
    const connector = reader.string()
    for (let tasks = reader.int32(); tasks > 0; tasks--) {
      const task = reader.int32()
      units.push({ connector, task: task === CONNECTOR_TASK_ID ? null : task })
    }
  }
  return units
}

class Writer {
  readonly #chunks: Buffer[] = []

  int16(value: number): this {
    return this.#add(2, (bytes) => bytes.writeInt16BE(value))
  }

  int32(value: number): this {
    return this.#add(4, (bytes) => bytes.writeInt32BE(value))
  }

  int64(value: number): this {
    return this.#add(8, (bytes) => bytes.writeBigInt64BE(BigInt(value)))
  }

  string(value: string): this {
    const bytes = Buffer.from(value)
    return this.int16(bytes.length).bytes(bytes)
  }

  bytes(value: Buffer): this {
    this.#chunks.push(value)
    return this
  }

  done(): Buffer {
    return Buffer.concat(this.#chunks)
  }

  #add(size: number, write: (bytes: Buffer) => void): this {
    const bytes = Buffer.alloc(size)
    write(bytes)
    return this.bytes(bytes)
  }
}

/** Throws a RangeError if the message is too short. */
class Reader {
  readonly #bytes: Buffer
  #position = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  get isAtEnd(): boolean {
    return this.#position >= this.#bytes.length
  }

  int16(): number {
    return this.#bytes.readInt16BE(this.#skip(2))
  }

  int32(): number {
    return this.#bytes.readInt32BE(this.#skip(4))
  }

  int64(): number {
    return Number(this.#bytes.readBigInt64BE(this.#skip(8)))
  }

  string(): string {
    return this.bytes(this.int16()).toString()
  }

  bytes(size: number): Buffer {
    const begin = this.#skip(size)
    if (size < 0 || this.#position > this.#bytes.length) throw new RangeError('the group protocol message is truncated')
    return this.#bytes.subarray(begin, this.#position)
  }

  #skip(size: number): number {
    this.#position += size
    return this.#position - size
  }
}
