import { closeSync, openSync, writeSync } from 'node:fs'

/**
 * Asks Linux not to let idle processors sleep, as `cyclictest` does. A sleeping processor of a virtual machine can need milliseconds to wake up, and this noise
 * hides small delays. The request ends with the result, or with this process. Returns null without Linux or without root.
 */
export function keepProcessorsAwake(): Disposable | null {
  try {
    const file = openSync('/dev/cpu_dma_latency', 'r+')
    writeSync(file, new Int32Array([0]))
    return { [Symbol.dispose]: () => closeSync(file) }
  } catch {
    return null
  }
}
