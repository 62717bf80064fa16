/**
 * Sends small inputs with a large effect to one node, while a quiet client writes and reads:
 * `npm run fuzz:hostile -- [--seed N] [--inputs N] [--only TEXT]`. An input depends only on its seed, but its effect
 * may depend on what earlier inputs have stored. Fails if the broker or the gateway ends, or the quiet client gets an
 * error. Linux only.
 */
import { parseArgs } from 'node:util'
import { SimRandom } from '@ottla/io-sim'
import { sleep } from '../interop/harness/process.ts'
import { compressedBatch, readOfStoredBatches } from './hostile/batches.ts'
import { hostileFilter, hostileQuery, hostileRule, hostileToolCall } from './hostile/computation.ts'
import { gatewayRead, gatewayWrite } from './hostile/gateway.ts'
import { hostileDocument, hostileSchema, unfinished } from './hostile/http.ts'
import type { Generator } from './hostile/input.ts'
import { mqttPackets } from './hostile/mqtt.ts'
import { WatchedNode } from './hostile/node.ts'
import { wideRequest } from './hostile/requests.ts'

const TARGET_STALL_MS = 100
const AIM_EXTRA_MEGABYTES = 256
const QUIET_MS = 5000
const PROGRESS_EVERY = 500
/** Each generator with its relative frequency. */
const SHARES: readonly (readonly [Generator, number])[] = [
  [wideRequest, 55],
  [compressedBatch, 12],
  [readOfStoredBatches, 6],
  [hostileSchema, 6],
  [hostileDocument, 8],
  [gatewayWrite, 4],
  [gatewayRead, 4],
  [mqttPackets, 3],
  [unfinished, 2],
  [hostileQuery, 5],
  [hostileToolCall, 3],
  [hostileFilter, 2],
  [hostileRule, 2],
]

interface Row {
  inputs: number
  'broker stalls': number
  'service stalls': number
  'longest stall (ms)': number
  'highest latency (ms)': number
}

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    inputs: { type: 'string', default: '10000' },
    only: { type: 'string' },
  },
})
const [first, count] = [Number(values.seed), Number(values.inputs)]
const generators = SHARES.flatMap(([generator, share]) => Array.from({ length: share }, () => generator))
const rows: Record<string, Row> = {}
const node = await WatchedNode.start()
await sleep(QUIET_MS)
const quietMegabytes = node.peakMegabytes
let peakMegabytes = quietMegabytes
node.take()

for (let seed = first; seed < first + count; seed++) {
  const random = new SimRandom(seed)
  const { way, description, send } = random.pick(generators)(random)
  if (values.only !== undefined && !`${way} ${description}`.includes(values.only)) continue
  await send(node.target)
  // The probe reports after the turn that has sent the response.
  await sleep(3)
  if (node.lastWords !== null) {
    console.log(`seed ${seed}: the broker has ended after ${description}\n${node.lastWords}`)
    await node.stop()
    process.exit(1)
  }
  const failure = await node.serviceFailure()
  if (failure !== null) {
    console.log(`seed ${seed}: after ${description}, ${failure}`)
    await node.stop()
    process.exit(1)
  }
  for (const name of node.restarts.splice(0)) console.log(`seed ${seed}: ${name} has restarted after ${description}`)
  const { stallsMs, latencyMs } = node.take()
  const row = (rows[way] ??= {
    inputs: 0,
    'broker stalls': 0,
    'service stalls': 0,
    'longest stall (ms)': 0,
    'highest latency (ms)': 0,
  })
  row.inputs++
  row['longest stall (ms)'] = Math.round(Math.max(row['longest stall (ms)'], ...stallsMs.values()))
  row['highest latency (ms)'] = Math.max(row['highest latency (ms)'], Math.round(latencyMs))
  for (const [name, stallMs] of stallsMs) {
    if (stallMs <= TARGET_STALL_MS) continue
    row[name === 'broker' ? 'broker stalls' : 'service stalls']++
    console.log(`seed ${seed}: ${name} stalled for ${stallMs.toFixed(0)} ms at ${description}`)
  }
  const before = peakMegabytes
  peakMegabytes = node.peakMegabytes
  if (peakMegabytes > before + 50) console.log(`seed ${seed}: ${peakMegabytes.toFixed(0)} MB at ${description}`)
  if ((seed - first + 1) % PROGRESS_EVERY === 0) console.log(`${seed - first + 1} of ${count} inputs`)
}

await node.stop()
console.table(rows)
const aimMegabytes = 2 * quietMegabytes + AIM_EXTRA_MEGABYTES
console.log(`A stall is more than ${TARGET_STALL_MS} ms of CPU time in one turn of the event loop.`)
console.log(`Peak memory: ${peakMegabytes.toFixed(0)} MB. The aim is ${aimMegabytes.toFixed(0)} MB.`)
for (const error of new Set(node.errors)) console.log(`The quiet client failed: ${error}`)
process.exitCode = node.errors.length > 0 ? 1 : 0
