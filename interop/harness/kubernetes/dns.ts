// Cluster DNS without a container image: dnsmasq serves the names of Services and their pods.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sleep, startChild } from '../process.ts'
import { NODE_IP } from './config.ts'

/** The address of `kubectl proxy`. Polling through it is much cheaper than running kubectl. */
export const API_URL = 'http://127.0.0.1:8001/api/v1'
/** Every name in this domain resolves to the machine, for node ports. */
export const EXTERNAL_DOMAIN = 'outside.test'
const REFRESH_INTERVAL_MS = 1000

interface ServiceOrEndpoints {
  readonly metadata: { readonly name: string; readonly namespace: string }
  readonly spec?: { readonly clusterIP: string }
  readonly subsets?: readonly { readonly addresses?: readonly { readonly ip: string; readonly hostname?: string }[] }[]
}

/** Runs until the test file ends. */
export async function serveDns(dir: string): Promise<void> {
  const file = join(dir, 'hosts')
  const flags = '--no-daemon --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ --bind-interfaces'.split(' ')
  const server = startChild('dnsmasq', [
    ...flags,
    `--listen-address=${NODE_IP}`,
    `--address=/${EXTERNAL_DOMAIN}/${NODE_IP}`,
    `--addn-hosts=${file}`,
  ])
  let served = ''
  while (!server.ended()) {
    await sleep(REFRESH_INTERVAL_MS)
    const hosts = await readHosts().catch(() => null)
    if (hosts === null || hosts === served) continue
    served = hosts
    writeFileSync(file, hosts)
    server.process.kill('SIGHUP')
  }
}

async function readHosts(): Promise<string> {
  let hosts = ''
  for (const kind of ['services', 'endpoints']) {
    const { items } = (await (await fetch(`${API_URL}/${kind}`)).json()) as { items: ServiceOrEndpoints[] }
    for (const { metadata, spec, subsets = [] } of items) {
      const domain = `${metadata.name}.${metadata.namespace}.svc.cluster.local`
      if (spec !== undefined && spec.clusterIP !== 'None') hosts += `${spec.clusterIP} ${domain}\n`
      for (const { ip, hostname } of subsets.flatMap(({ addresses = [] }) => addresses)) {
        if (hostname !== undefined) hosts += `${ip} ${hostname}.${domain}\n`
      }
    }
  }
  return hosts
}
