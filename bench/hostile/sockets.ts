/** Connections that send any bytes. */
import { connect } from 'node:net'

/** A sender gives up after this many ms. Many requests may wait for as long as they ask to. */
export const TIMEOUT_MS = 400

/** Sends `bytes`, and closes at the first byte of a response or after `ms`. `address` is `host:port`. Never rejects. */
export function sendBytes(
  address: string,
  bytes: Buffer,
  ms: number = TIMEOUT_MS,
  localAddress?: string,
): Promise<void> {
  return send(address, bytes, ms, true, localAddress)
}

/** Like `sendBytes`, but it stays and reads the responses. */
export function sendAll(address: string, bytes: Buffer): Promise<void> {
  return send(address, bytes, TIMEOUT_MS, false)
}

function send(
  address: string,
  bytes: Buffer,
  ms: number,
  endsAtResponse: boolean,
  localAddress?: string,
): Promise<void> {
  const { hostname, port } = new URL(address.includes('//') ? address : `tcp://${address}`)
  return new Promise((resolve) => {
    const socket = connect({ host: hostname, port: Number(port), localAddress })
    const timer = setTimeout(() => socket.destroy(), ms)
    socket.on('data', () => endsAtResponse && socket.destroy())
    // A reset is a legal response to hostile input.
    socket.on('error', () => {})
    socket.on('close', () => {
      clearTimeout(timer)
      resolve()
    })
    socket.write(bytes)
  })
}
