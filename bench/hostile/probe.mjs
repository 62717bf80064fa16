// Runs inside each process under test. Prints the CPU time in ms of each stall of the event loop, which other programs
// on the machine hardly change.
import { writeSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'

const SHORTEST_MS = 10
const INTERVAL_MS = Number(new URL(import.meta.url).searchParams.get('intervalMs') ?? 1)

if (isMainThread) {
  const name = process.argv[2]
  writeSync(1, `started ${name}\n`)
  let last = process.threadCpuUsage()
  setInterval(() => {
    const now = process.threadCpuUsage()
    const ms = (now.user + now.system - last.user - last.system) / 1000
    last = now
    if (ms >= SHORTEST_MS) writeSync(1, `stall ${ms} ${name}\n`)
  }, INTERVAL_MS).unref()
}
