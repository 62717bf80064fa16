/** MQTT framing. The parser library has no limits, so it receives only complete, length-checked packets. */
import type { Socket } from 'node:net'
import type { Clock } from '@ottla/base'
import { generate, type Packet, parser } from 'mqtt-packet'
import { MqttError, ReasonCode } from './errors.ts'

/** A device that does not read its responses loses its connection. */
const MAX_UNSENT_BYTES = 64 * 1024
/** How long a device has to read the final packet. */
const LINGER_MS = 5000

export class PacketStream {
  /** 3, 4 or 5. null before CONNECT. */
  version: number | null = null
  readonly #socket: Socket
  readonly #clock: Clock
  readonly #parser = parser()
  #parsed: Packet | Error | null = null
  #buffered: Buffer = Buffer.alloc(0)
  #wake: () => void = () => {}
  #isClosed = false

  constructor(socket: Socket, clock: Clock) {
    this.#socket = socket
    this.#clock = clock
    this.#parser.on('packet', (packet) => (this.#parsed ??= packet))
    this.#parser.on('error', (error: Error) => (this.#parsed ??= error))
    for (const event of ['readable', 'end', 'error', 'close']) socket.on(event, () => this.#wake())
  }

  /**
   * Resolves to the next packet's size, including its header. Reads reject with `ConnectionClosedError` after the
   * close.
   */
  async nextSize(): Promise<number> {
    let length = 0
    for (let at = 1; at <= 4; at++) {
      while (this.#buffered.length <= at) this.#buffered = Buffer.concat([this.#buffered, await this.#readChunk()])
      length += (this.#buffered[at]! & 0x7f) * 128 ** (at - 1)
      if (this.#buffered[at]! < 0x80) return 1 + at + length
    }
    throw new MqttError(ReasonCode.malformed, "The packet's remaining length field exceeds four bytes")
  }

  /** `size` is the result of `nextSize`. The packet has its own memory, so it keeps no larger buffer alive. */
  async packet(size: number): Promise<Packet> {
    const bytes = Buffer.allocUnsafeSlow(size)
    for (let filled = 0; filled < size;) {
      if (this.#buffered.length === 0) this.#buffered = await this.#readChunk()
      const copied = this.#buffered.copy(bytes, filled)
      this.#buffered = this.#buffered.subarray(copied)
      filled += copied
    }
    const packet = this.#parse(bytes)
    if (packet === null || packet instanceof Error) {
      throw new MqttError(ReasonCode.malformed, packet?.message ?? 'No packet')
    }
    return packet
  }

  send(packet: Packet): void {
    if (!this.#socket.writable) return
    if (this.#socket.writableLength > MAX_UNSENT_BYTES) this.#socket.destroy()
    else this.#socket.write(generate(packet, { protocolVersion: this.version ?? 4 }))
  }

  /** Unread bytes would make the system reset the connection, and the device could miss the last packets. */
  close(): void {
    this.#isClosed = true
    this.#wake()
    if (this.#socket.destroyed) return
    const timer = this.#clock.schedule(LINGER_MS, () => this.#socket.destroy())
    this.#socket.once('close', () => timer.cancel())
    this.#socket.removeAllListeners('readable').end().resume()
  }

  #parse(bytes: Buffer): Packet | Error | null {
    try {
      this.#parser.parse(bytes)
      return this.#parsed
    } catch (error) {
      return error as Error
    } finally {
      this.#parsed = null
    }
  }

  async #readChunk(): Promise<Buffer> {
    while (!this.#isClosed) {
      const chunk = this.#socket.read() as Buffer | null
      if (chunk !== null) return chunk
      if (!this.#socket.readable) break
      await new Promise<void>((resolve) => (this.#wake = resolve))
    }
    throw new ConnectionClosedError()
  }
}

export class ConnectionClosedError extends Error {}
