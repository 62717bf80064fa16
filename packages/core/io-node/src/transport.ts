import { Socket, type SocketConstructorOpts } from 'node:net'
import { TLSSocket } from 'node:tls'
import { type Address, assert, NetworkError, stripMapped, type Transport, type TransportOwner } from '@ottla/base'
import { reuseReadBuffer } from './decrypted-reads.ts'
import { subjectOf } from './peer-subject.ts'
import { clearTimeout, setImmediate, setTimeout } from './real-timers.ts'

/** The code of the alert after a handshake without a client certificate, in TLS 1.3. */
export const CERTIFICATE_REQUIRED_CODE = 'ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED'

/** Node copies and encrypts a whole batch at once, so one large Fetch response would stall all other connections. */
const MAX_TLS_BATCH_BYTES = 1024 * 1024

/**
 * A TCP connection that reads directly into the buffer of its owner: the one that all connections share, or the frame
 * that is being received. Compared to Node's streams this needs half of the CPU time and a seventh of the reads.
 *
 * Node supports the option `onread` only for outgoing sockets, if it is set before connecting. For all other sockets,
 * this file moves the handle of a paused socket into a new socket with that option. This is not documented by Node, so
 * it is done only if the handle looks as expected. Otherwise, or if `NodeTransport.preferDirect` is false, the bytes
 * are copied from the stream.
 */
export class NodeTransport implements Transport {
  /** Set to false to fall back to Node's streams, in tests or as a workaround. */
  static preferDirect = true

  readonly local: Address
  readonly remote: Address
  #socket: Socket
  #owner: TransportOwner | null = null
  #direct = false
  /** Bytes passed to `write` that are not in the socket yet. The socket gets one batch at a time. */
  #queue: Uint8Array[] = []
  #queueBytes = 0
  #batchBytes = 0
  #batchesSent = 0
  #batchesDone = 0
  #ending = false
  #closed = false
  #error: NetworkError | null = null

  /** With TLS the handle cannot be moved, and does not know how many bytes were sent. */
  readonly #encrypted: boolean
  /** The application has created the socket, and may listen to it or destroy it, so its handle must stay in place. */
  readonly #isShared: boolean

  /** `socket` must be connected and must not have read anything. */
  constructor(socket: Socket, options?: { readonly isShared: boolean }) {
    this.#isShared = options?.isShared ?? false
    this.#socket = socket
    this.#encrypted = socket instanceof TLSSocket
    this.local = { host: stripMapped(socket.localAddress ?? ''), port: socket.localPort ?? 0 }
    this.remote = { host: stripMapped(socket.remoteAddress ?? ''), port: socket.remotePort ?? 0 }
    this.#attachListeners()
  }

  get peerSubject(): string | null {
    const certificate = this.#socket instanceof TLSSocket ? this.#socket.getPeerX509Certificate() : undefined
    return certificate === undefined ? null : subjectOf(certificate)
  }

  start(owner: TransportOwner): void {
    assert(this.#owner === null, 'a transport is started once')
    this.#owner = owner
    if (this.#closed) {
      // The connection broke before the start. The owner still gets `onClose`, but not inside this call.
      void Promise.resolve().then(() => owner.onClose(this.#error))
      return
    }
    this.#direct = this.#readDirectly()
    if (!this.#direct) this.#readStream()
  }

  /** True if reads go directly into the owner's buffer. Valid after the start. */
  get direct(): boolean {
    return this.#direct
  }

  write(chunks: readonly Uint8Array[]): void {
    if (this.#closed || this.#ending) return
    for (const chunk of chunks) {
      if (chunk.length === 0) continue
      this.#queue.push(chunk)
      this.#queueBytes += chunk.length
    }
    if (this.#batchBytes === 0) this.#sendBatch()
  }

  get queuedBytes(): number {
    if (this.#batchBytes === 0) return this.#queueBytes
    // If the handle knows it, omit the bytes of the current batch that the kernel has already taken.
    const unsentBytes = this.#encrypted ? undefined : handleOf(this.#socket)?.writeQueueSize
    return this.#queueBytes + (unsentBytes === undefined ? this.#batchBytes : Math.min(unsentBytes, this.#batchBytes))
  }

  pause(): void {
    this.#socket.pause()
  }

  resume(): void {
    if (!this.#closed) this.#socket.resume()
  }

  end(): void {
    if (this.#closed || this.#ending) return
    this.#ending = true
    if (this.#batchBytes === 0 && this.#queue.length === 0) this.#sendEnd()
  }

  destroy(): void {
    this.#socket.destroy()
  }

  #attachListeners(): void {
    this.#socket.on('error', (error: NodeJS.ErrnoException) => {
      const code = error.code ?? 'EUNKNOWN'
      const message = code === CERTIFICATE_REQUIRED_CODE ? 'the peer requires a client certificate' : error.message
      this.#error ??= new NetworkError(message, code, error)
    })
    this.#socket.on('close', () => {
      this.#closed = true
      this.#queue = []
      this.#queueBytes = 0
      this.#batchBytes = 0
      this.#owner?.onClose(this.#error)
    })
  }

  /** Moves the next batch out of the queue. */
  #takeBatch(): Uint8Array[] {
    const queue = this.#queue
    this.#batchBytes = this.#encrypted ? Math.min(this.#queueBytes, MAX_TLS_BATCH_BYTES) : this.#queueBytes
    this.#queueBytes -= this.#batchBytes
    if (this.#queueBytes === 0) {
      this.#queue = []
      return queue
    }
    let wholeChunks = 0
    let rest = this.#batchBytes
    while (queue[wholeChunks]!.length <= rest) rest -= queue[wholeChunks++]!.length
    const batch = queue.splice(0, wholeChunks)
    if (rest > 0) {
      batch.push(queue[0]!.subarray(0, rest))
      queue[0] = queue[0]!.subarray(rest)
    }
    return batch
  }

  #sendBatch(): void {
    if (this.#queue.length === 0) return
    const batch = this.#takeBatch()
    this.#batchesSent++
    const socket = this.#socket
    if (batch.length > 1) socket.cork()
    for (let i = 0; i < batch.length - 1; i++) socket.write(batch[i]!)
    socket.write(batch.at(-1)!, this.#queueBytes === 0 ? this.#onBatchWritten : this.#onPartialBatchWritten)
    if (batch.length > 1) socket.uncork()
    // Most writes complete synchronously.
    if (!this.#encrypted && handleOf(socket)?.writeQueueSize === 0) this.#batchBytes = 0
  }

  /** Node can complete one write after another without polling for I/O in between. */
  readonly #onPartialBatchWritten = (error?: Error | null): void => {
    setImmediate(this.#onBatchWritten, error)
  }

  readonly #onBatchWritten = (error?: Error | null): void => {
    this.#batchesDone++
    // After an error, `close` follows. A callback for an older batch is ignored.
    if (this.#closed || (error !== null && error !== undefined) || this.#batchesDone < this.#batchesSent) return
    const wasBlocked = this.#batchBytes > 0
    this.#batchBytes = 0
    this.#sendBatch()
    if (this.queuedBytes > 0) return
    if (this.#ending) this.#sendEnd()
    else if (wasBlocked) this.#owner?.onDrain()
  }

  #sendEnd(): void {
    const socket = this.#socket
    if (socket.writableEnded) return
    socket.end()
    // If a socket is closed with unread bytes, the connection is reset and the last response may be lost. So keep
    // reading for a while, until the peer has closed too.
    socket.resume()
    const linger = setTimeout(() => socket.destroy(), LINGER_MS).unref()
    socket.once('close', () => clearTimeout(linger))
  }

  #readDirectly(): boolean {
    if (this.#encrypted || this.#isShared) return false
    const old = this.#socket
    const handle = handleOf(old)
    if (!NodeTransport.preferDirect || handle?.useUserBuffer === undefined || old.writableLength > 0) return false
    old.removeAllListeners('error')
    old.removeAllListeners('close')
    const options = { handle, manualStart: true, onread: { buffer: this.#nextTarget, callback: this.#onRead } }
    this.#socket = new Socket(options as unknown as SocketConstructorOpts)
    ;(old as unknown as { _handle: null })._handle = null
    // Without its handle, this only removes the old socket from its server's count.
    old.destroy()
    this.#attachListeners()
    this.#socket.resume()
    return true
  }

  readonly #nextTarget = (): Uint8Array => {
    return this.#ending || this.#closed ? DISCARD_BUFFER : this.#owner!.readTarget()
  }

  readonly #onRead = (length: number): boolean => {
    if (!this.#ending && !this.#closed) this.#owner!.onRead(length)
    return true
  }

  #readStream(): void {
    const isReused =
      this.#encrypted &&
      !this.#isShared &&
      NodeTransport.preferDirect &&
      reuseReadBuffer(this.#socket, this.#copyToOwner)
    if (!isReused) this.#socket.on('data', this.#copyToOwner)
    this.#socket.resume()
  }

  readonly #copyToOwner = (data: Buffer): void => {
    for (let position = 0; position < data.length;) {
      if (this.#ending || this.#closed || this.#socket.destroyed) return
      const target = this.#owner!.readTarget()
      const length = Math.min(target.length, data.length - position)
      target.set(data.subarray(position, position + length))
      position += length
      this.#owner!.onRead(length)
    }
  }
}

/** The parts of a socket's internal handle that this file uses. */
interface TcpHandle {
  readonly useUserBuffer?: (buffer: Uint8Array) => void
  readonly writeQueueSize?: number
}

function handleOf(socket: Socket): TcpHandle | null {
  return (socket as unknown as { _handle: TcpHandle | null })._handle
}

/** A target for bytes that are ignored. */
const DISCARD_BUFFER = new Uint8Array(16 * 1024)
const LINGER_MS = 2000
