/** The Web Worker, which runs the cluster, executes the page's commands and posts snapshots. */
import { silentLogger } from '@ottla/base'
import { BOOTSTRAP, Cluster } from './cluster.ts'
import type { ProgramName, ProgramView, Snapshot, ToWorker } from './messages.ts'
import { Observer, POLL_INTERVAL_MS } from './observer.ts'
import { createKafka, Program } from './program.ts'

declare const self: {
  onmessage: (event: { readonly data: ToWorker }) => void
  onunhandledrejection: (event: { readonly reason: unknown }) => void
  postMessage(snapshot: Snapshot): void
}

const cluster = new Cluster()
const observer = new Observer(cluster)
const clientNetwork = cluster.network.host('clients')
const programs = new Map<ProgramName, Program>()

async function start(): Promise<void> {
  for (const broker of cluster.brokers) await broker.format()
  await Promise.all(cluster.brokers.map((broker) => broker.start()))
  const kafka = createKafka(clientNetwork, silentLogger, { brokers: BOOTSTRAP })
  await kafka.admin().topics.create({ name: 'orders', partitions: 3 })
  await kafka.close()
  observer.note('The topic orders has 3 partitions, each with 3 replicas')
}

async function handleMessage(message: ToWorker): Promise<void> {
  await started
  if ('program' in message) {
    programs.get(message.program)?.stop()
    if (message.type === 'run') programs.set(message.program, new Program(clientNetwork, message.code))
    return
  }
  const broker = cluster.brokers[message.broker - 1]!
  observer.note(`You have ${message.type === 'kill' ? 'killed' : 'restarted'} broker ${broker.id}`)
  if (message.type === 'kill') broker.kill()
  else await broker.start()
}

function viewOf(name: ProgramName): ProgramView {
  const { isRunning = false, lines = [] } = programs.get(name) ?? {}
  return { isRunning, lines }
}

const started = start()
self.onmessage = ({ data }) => void handleMessage(data)
self.onunhandledrejection = ({ reason }) => observer.note(`Not handled: ${String(reason)}`)
setInterval(() => {
  self.postMessage({ ...observer.poll(), programs: { producer: viewOf('producer'), consumer: viewOf('consumer') } })
}, POLL_INTERVAL_MS)
