import type { Socket } from 'node:net'

/** The maximum size of a TLS record. */
const MAX_TLS_RECORD_BYTES = 16 * 1024

/**
 * Lets a TLS socket decrypt all records into the same buffer. Otherwise Node allocates a buffer for each record, and
 * collecting them takes more time than the decryption. The bytes are valid only during the call of `onData`. A few
 * calls may come after a pause.
 *
 * This is Node's option `onread`, which its TLS server does not pass on to its sockets. So this function sets the
 * fields of that option itself. Node does not document them. It returns false and changes nothing if they are not
 * there, or if the socket has already read something.
 */
export function reuseReadBuffer(socket: Socket, onData: (data: Buffer) => void): boolean {
  const fields = socket as unknown as Record<symbol, unknown> & {
    _handle: { useUserBuffer?(buffer: Buffer): void } | null
  }
  const symbols = Object.getOwnPropertySymbols(socket)
  const [bufferKey, callbackKey] = ['kBuffer', 'kBufferCb'].map((name) =>
    symbols.find((symbol) => symbol.description === name && fields[symbol] === null),
  )
  if (bufferKey === undefined || callbackKey === undefined) return false
  if (fields._handle?.useUserBuffer === undefined || socket.readableLength > 0) return false
  const buffer = Buffer.allocUnsafeSlow(MAX_TLS_RECORD_BYTES)
  fields[bufferKey] = buffer
  fields[callbackKey] = (length: number): void => onData(buffer.subarray(0, length))
  fields._handle.useUserBuffer(buffer)
  return true
}
