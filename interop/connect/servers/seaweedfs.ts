// SeaweedFS on free ports: S3 and a REST catalog for Iceberg. PyIceberg reads its tables.

import { hash } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { awsSigner } from '@ottla/object-store/aws'
import { freePort } from '../../../tools/free-port.mjs'
import { condaFolder, pythonIcebergModules } from '../../harness/cache.ts'
import { killChild, outsideStart, runCommand, startChild, until } from '../../harness/process.ts'

const KEYS = { AWS_ACCESS_KEY_ID: 'interop', AWS_SECRET_ACCESS_KEY: 'interop-secret' }
const PORTS = ['master', 'volume', 'filer', 's3', 'admin'].flatMap((part) => [`${part}.port`, `${part}.port.grpc`])

export interface Lake {
  /** The settings of the catalog, by the names of Iceberg's libraries. */
  readonly catalog: Readonly<Record<string, string>>
  /** The same for the connector. */
  readonly settings: Readonly<Record<string, string>>
  /** Runs statements that have `catalog`, and returns their `result`. */
  readonly python: (statements: string) => Promise<unknown>
  /** Loads a table from the catalog, or with a body, commits to it. Resolves to the text of the response. */
  readonly request: (namespace: string, table: string, body?: string) => Promise<string>
  /** The number of rows, as the last snapshot tells it. 0 if there is none. */
  readonly rows: (namespace: string, table: string) => Promise<number>
  readonly stop: () => Promise<void>
}

export async function startLake(): Promise<Lake> {
  const dir = mkdtempSync(join(tmpdir(), 'interop-seaweedfs-'))
  const weed = join(condaFolder('seaweedfs'), 'bin', 'weed')
  const ports: Record<string, number> = {}
  for (const name of [...PORTS, 's3.port.iceberg']) ports[name] = await freePort()
  const flags = Object.entries(ports).map(([name, port]) => `-${name}=${port}`)
  const fixed = ['-ip=127.0.0.1', '-ip.bind=127.0.0.1', '-webdav=false', '-admin.ui=false', '-master.telemetry=false']
  const child = startChild(weed, ['mini', `-dir=${dir}`, ...fixed, ...flags], KEYS, dir)
  const uri = `http://127.0.0.1:${ports['s3.port.iceberg']}`
  const serves = async (): Promise<true | undefined> => {
    if (child.ended()) throw new Error(`SeaweedFS has ended: ${child.output()}`)
    return (await fetch(`${uri}/v1/config`).catch(() => null)) === null ? undefined : true
  }
  await outsideStart(until('SeaweedFS serves', 60_000, serves, () => child.output()))
  const master = `127.0.0.1:${ports['master.port']}.${ports['master.port.grpc']}`
  const script = 'echo s3tables.bucket -create -name lake -account 000000000000 | "$0" shell -master="$1"'
  const made = await runCommand('sh', ['-c', script, weed, master])
  if (!made.stdout.includes('lake')) throw new Error(`SeaweedFS has made no bucket: ${made.stdout}${made.stderr}`)
  const catalog = {
    type: 'rest',
    uri,
    prefix: 'lake',
    'rest.sigv4-enabled': 'true',
    'rest.signing-name': 's3',
    'rest.signing-region': 'us-east-1',
    'rest.access-key-id': KEYS.AWS_ACCESS_KEY_ID,
    'rest.secret-access-key': KEYS.AWS_SECRET_ACCESS_KEY,
    'client.region': 'us-east-1',
    's3.endpoint': `http://127.0.0.1:${ports['s3.port']}`,
    's3.path-style-access': 'true',
    's3.access-key-id': KEYS.AWS_ACCESS_KEY_ID,
    's3.secret-access-key': KEYS.AWS_SECRET_ACCESS_KEY,
  }
  const login = {
    'client.access-key-id': KEYS.AWS_ACCESS_KEY_ID,
    'client.secret-access-key': KEYS.AWS_SECRET_ACCESS_KEY,
  }
  const sign = awsSigner({ accessKeyId: KEYS.AWS_ACCESS_KEY_ID, secretAccessKey: KEYS.AWS_SECRET_ACCESS_KEY })
  const request: Lake['request'] = async (namespace, table, body) => {
    const url = `${uri}/v1/lake/namespaces/${namespace}/tables/${table}`
    const method = body === undefined ? 'GET' : 'POST'
    const unsigned = { 'x-amz-content-sha256': hash('sha256', body ?? '') }
    const headers = await sign({ method, url, region: 'us-east-1', service: 's3', headers: unsigned })
    return await (await fetch(url, { method, headers, body: body ?? null })).text()
  }
  return {
    catalog,
    request,
    settings: Object.fromEntries(Object.entries(catalog).map(([name, value]) => [`iceberg.catalog.${name}`, value])),
    python: async (statements) => {
      const given = JSON.stringify({ ...catalog, ...login })
      const args = [join(import.meta.dirname, 'iceberg.py'), pythonIcebergModules, given, statements]
      const { code, stdout, stderr } = await runCommand('python3', args)
      if (code !== 0) throw new Error(`PyIceberg has failed: ${stderr.slice(-2000)}`)
      return JSON.parse(stdout) as unknown
    },
    rows: async (namespace, table) => {
      const text = await request(namespace, table)
      return Math.max(0, ...[...text.matchAll(/"total-records":"(\d+)"/g)].map(([, count]) => Number(count)))
    },
    stop: async () => {
      await killChild(child)
      rmSync(dir, { recursive: true, force: true })
    },
  }
}
