// Three nodes of Apache Kafka or of Ottla. Each is a broker and a controller. Clients reach them through proxies.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort } from '../../../tools/free-port.mjs'
import { outsideStart } from '../process.ts'
import { Proxy } from '../proxy.ts'
import { formatKafka, type KafkaVersion, startKafka } from './kafka.ts'
import { formatOttla, startOttla } from './ottla.ts'
import { combinedProperties } from './properties.ts'
import type { Target } from './target.ts'

const IDS = [1, 2, 3] as const
const CLUSTER_ID = 'AAAAAAAAAAAAAAAAAAAAAQ'

export interface Brokers {
  /** The brokers by id. `bootstrap` is the real address of a broker, without the proxy. */
  readonly targets: ReadonlyMap<number, Target>
  readonly proxies: readonly Proxy[]
  /** The addresses of the proxies. */
  readonly addresses: readonly string[]
  stop(): Promise<void>
}

export async function startBrokers(server: KafkaVersion | 'ottla'): Promise<Brokers> {
  const base = mkdtempSync(join(tmpdir(), 'interop-brokers-'))
  const nodes = await Promise.all(
    IDS.map(async (id) => ({
      id,
      dir: join(base, String(id)),
      ports: { inside: await freePort(), clients: await freePort(), controller: await freePort() },
      proxyPort: await freePort(),
      directoryId: Buffer.from([...Buffer.alloc(15, 1), id]).toString('base64url'),
    })),
  )
  const voters = nodes.map(({ id, ports, directoryId }) => `${id}@127.0.0.1:${ports.controller}:${directoryId}`)
  const format = ['--initial-controllers', voters.join(',')]
  const proxies: Proxy[] = []
  const started = await Promise.all(
    nodes.map(async ({ id, dir, ports, proxyPort }) => {
      const proxy = new Proxy(ports.clients)
      await proxy.listen(proxyPort)
      proxies.push(proxy)
      const inside = `PLAINTEXT://127.0.0.1:${ports.inside}`
      const settings = {
        'node.id': id,
        listeners: `${inside},CLIENTS://127.0.0.1:${ports.clients},CONTROLLER://127.0.0.1:${ports.controller}`,
        'advertised.listeners': `${inside},CLIENTS://127.0.0.1:${proxyPort}`,
        'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CLIENTS:PLAINTEXT',
        'controller.quorum.bootstrap.servers': nodes.map((one) => `127.0.0.1:${one.ports.controller}`).join(','),
        'default.replication.factor': 3,
        'min.insync.replicas': 2,
        'offsets.topic.replication.factor': 3,
        'transaction.state.log.replication.factor': 3,
        'transaction.state.log.min.isr': 2,
        'share.coordinator.state.topic.replication.factor': 3,
        'share.coordinator.state.topic.min.isr': 2,
        'broker.session.timeout.ms': 4000,
        'broker.heartbeat.interval.ms': 500,
      }
      mkdirSync(join(dir, 'logs'), { recursive: true })
      const file = join(dir, 'server.properties')
      writeFileSync(file, combinedProperties(ports.inside, ports.controller, join(dir, 'logs'), settings))
      const bootstrap = `127.0.0.1:${ports.inside}`
      if (server === 'ottla') {
        await formatOttla(file, CLUSTER_ID, format)
        return [id, await startOttla(dir, file, bootstrap)] as const
      }
      await formatKafka(server, file, CLUSTER_ID, { staticVoters: true, format })
      return [id, await outsideStart(startKafka(server, dir, file, bootstrap))] as const
    }),
  )
  const targets = new Map(started)
  return {
    targets,
    proxies,
    addresses: nodes.map(({ proxyPort }) => `127.0.0.1:${proxyPort}`),
    stop: async () => {
      for (const proxy of proxies) proxy.close()
      await Promise.all([...targets.values()].map((target) => target.kill()))
      rmSync(base, { recursive: true, force: true })
    },
  }
}
