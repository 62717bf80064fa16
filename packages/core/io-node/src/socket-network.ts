import type { Socket } from 'node:net'
import { type Address, formatAddress, type Listener, type Network, NetworkError, type Transport } from '@ottla/base'
import { NodeTransport } from './transport.ts'

/** Creates a socket, for example through a proxy, and calls `onConnect` once it is connected. */
export type SocketFactory = (address: Address, onConnect: () => void) => Socket

/** An outbound-only network that uses the application's socket factory. */
export class SocketNetwork implements Network {
  readonly #create: SocketFactory

  constructor(create: SocketFactory) {
    this.#create = create
  }

  connect(address: Address): Promise<Transport> {
    return new Promise((resolve, reject) => {
      const fail = (error: NodeJS.ErrnoException): void => {
        socket.destroy()
        const message = `connect ${formatAddress(address)}: ${error.message}`
        reject(new NetworkError(message, error.code ?? 'EUNKNOWN', error))
      }
      const socket = this.#create(address, () => {
        // A factory may call back before it returns.
        void Promise.resolve().then(() => {
          socket.off('error', fail)
          resolve(new NodeTransport(socket))
        })
      })
      // Pause, so that nothing is read before the transport starts.
      socket.pause()
      socket.once('error', fail)
    })
  }

  listen(): Promise<Listener> {
    return Promise.reject(new NetworkError('this network cannot accept connections', 'EOPNOTSUPP'))
  }
}
