/** The connection to the worker. */
import { type Signal, signal } from '@preact/signals'
import type { Snapshot, ToWorker } from '../src/messages.ts'

const WATCHDOG_TIMEOUT_MS = 5000

export const snapshot: Signal<Snapshot | null> = signal(null)
/** The error to display if the worker has failed or is unresponsive. */
export const workerError: Signal<string | null> = signal(null)

let worker: Worker | undefined
let watchdog = 0

/** Starts a new cluster with empty disks. */
export function reset(): void {
  worker?.terminate()
  clearTimeout(watchdog)
  snapshot.value = null
  workerError.value = null
  worker = new Worker('worker.js')
  worker.onerror = (event) => {
    workerError.value = `The cluster failed: ${event.message || 'worker.js cannot be loaded'}`
  }
  worker.onmessage = ({ data }: MessageEvent<Snapshot>) => {
    snapshot.value = data
    workerError.value = null
    clearTimeout(watchdog)
    watchdog = setTimeout(() => {
      workerError.value =
        'The cluster does not respond. If your code has an endless loop without await, fix it and press Reset.'
    }, WATCHDOG_TIMEOUT_MS)
  }
}

export function postToWorker(message: ToWorker): void {
  worker!.postMessage(message)
}
