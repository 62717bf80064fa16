// Runs inside the broker. Prints the processor time in ms of each long stretch of the event loop. Other programs on
// the machine do not change this time much.
import { writeSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'

const SHORTEST_MS = 10

if (isMainThread) {
  let last = process.threadCpuUsage()
  setInterval(() => {
    const now = process.threadCpuUsage()
    const ms = (now.user + now.system - last.user - last.system) / 1000
    last = now
    if (ms >= SHORTEST_MS) writeSync(1, `stretch ${ms}\n`)
  }, 1).unref()
}
