/** Browser shims for the Node APIs that NodeClock and NodeRandom use. */
import { Buffer } from './buffer.ts'

const channel = new MessageChannel()
const pendingCallbacks: (() => void)[] = []
channel.port1.addEventListener('message', () => pendingCallbacks.shift()!())
channel.port1.start()

export const shims: Readonly<Record<string, unknown>> = {
  performance,
  setTimeout: setTimeout.bind(globalThis),
  clearTimeout: clearTimeout.bind(globalThis),
  // Browsers clamp a nested `setTimeout(0)` to 4 ms.
  setImmediate: (run: () => void): void => {
    pendingCallbacks.push(run)
    channel.port2.postMessage(null)
  },
  randomFillSync: (array: Uint32Array<ArrayBuffer>) => crypto.getRandomValues(array),
  randomBytes: (length: number) => Buffer.from(crypto.getRandomValues(new Uint8Array(length))),
  constants: {},
}

/** Replaces a Node module in the bundle. Functions without a shim throw when called. */
export function nodeModule(module: string): object {
  const missing = (name: string) =>
    function (): never {
      throw new Error(`${name} from ${module} is not available in the playground`)
    }
  // The bundler copies the own properties of a module, and keeps its prototype.
  const all = new Proxy(
    {},
    { get: (_, name) => (name === '__esModule' ? false : (shims[String(name)] ?? missing(String(name)))) },
  )
  return Object.create(all) as object
}
