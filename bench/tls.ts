/**
 * Produce over TLS 1.3. Both servers have the same certificate, and choose their cipher suite as they do by default.
 */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { inTurn } from './in-turn.ts'
import type { Drive } from './replication.ts'
import type { Row } from './report.ts'
import { type ServerKind, startServer, touchMemory } from './servers.ts'

const RECORD_BYTES = 1024
const WARM_UP_COUNT = 700_000
const COUNT = 400_000

const CERTIFICATES = join(import.meta.dirname, '..', 'packages', 'cluster', 'server', 'testdata', 'tls')
const CA = join(CERTIFICATES, 'ca.pem')
const SETTINGS = [
  'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:SSL',
  'ssl.keystore.type=PEM',
  `ssl.keystore.location=${join(CERTIFICATES, 'node.pem')}`,
  'ssl.truststore.type=PEM',
  `ssl.truststore.location=${CA}`,
]

interface Figures {
  readonly rate: number
  readonly cpu: number
}

export async function produceOverTls(work: string, pairs: number, drive: Drive): Promise<Row[]> {
  const both = await inTurn('tls', pairs, (kind, run) => measure(kind, join(work, run), drive))
  const columns = (name: keyof Figures): Pick<Row, 'policy' | ServerKind> => ({
    policy: 'os on both sides',
    ...both((one) => one[name]),
  })
  return [
    { what: 'produce over TLS, 1 KiB records, one partition, MB/s', better: 'more', goal: 1.2, ...columns('rate') },
    { what: 'processor seconds of the server for each GB over TLS', better: 'less', goal: null, ...columns('cpu') },
  ]
}

async function measure(kind: ServerKind, dir: string, drive: Drive): Promise<Figures> {
  const server = await startServer(kind, dir, false, SETTINGS)
  const produce = (count: number): number =>
    drive('--ca', CA, 'produce', server.bootstrap, 'tls', count, RECORD_BYTES)['mbPerSecond']!
  try {
    drive('--ca', CA, 'first-ack', server.bootstrap, 'tls', 60_000)
    produce(WARM_UP_COUNT)
    touchMemory()
    const before = server.cpuSeconds()
    const rate = produce(COUNT)
    return { rate, cpu: (server.cpuSeconds() - before) / ((COUNT * RECORD_BYTES) / 1e9) }
  } finally {
    await server.stop()
    // Otherwise the system writes these files to the disk while the next server is measured.
    rmSync(dir, { recursive: true, force: true })
  }
}
