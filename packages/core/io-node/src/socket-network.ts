import type { Socket } from 'node:net'
import { type Address, formatAddress, type Listener, type Network, NetworkError, type Transport } from '@ottla/base'
import { NodeTransport } from './transport.ts'

/** Makes the socket to an address and calls `onConnect` when it is connected, for example through a proxy. */
export type SocketFactory = (address: Address, onConnect: () => void) => Socket

/** A network whose connections a function of the program makes. It does not listen. */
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
      // Paused, it does not read before the transport is started.
      socket.pause()
      socket.once('error', fail)
    })
  }

  listen(): Promise<Listener> {
    return Promise.reject(new NetworkError('this network makes connections, and takes none', 'EOPNOTSUPP'))
  }
}
