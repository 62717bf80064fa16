// OpenSearch on a free port with a temporary directory. Its interface is that of Elasticsearch.

import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort } from '../../../tools/free-port.mjs'
import { condaFolder } from '../../harness/cache.ts'
import { outsideStart, startChild, stopChild, until } from '../../harness/process.ts'

/** The server sees another user, who owns the files of root. */
const OTHER_USER = ['unshare', '--user', '--map-user=1000', '--map-group=1000'] as const

export interface OpenSearch {
  readonly url: string
  /** Restarts the server to copy its files. Resolves to a function that restarts it from that copy. */
  readonly snapshotDisk: () => Promise<() => Promise<void>>
  readonly stop: () => Promise<void>
}

export async function startOpenSearch(overrides: Readonly<Record<string, string>> = {}): Promise<OpenSearch> {
  const installed = condaFolder('opensearch')
  const home = join(installed, 'libexec', 'opensearch')
  // The package lacks this folder, and the server does not start without it.
  mkdirSync(join(home, 'plugins'), { recursive: true })
  const dir = mkdtempSync(join(tmpdir(), 'interop-opensearch-'))
  const config = join(dir, 'config')
  cpSync(join(home, 'config'), config, { recursive: true })
  const options = join(config, 'jvm.options')
  writeFileSync(
    options,
    readFileSync(options, 'utf8')
      .replaceAll('logs/', `${dir}/`)
      .replaceAll(/^-Xm[sx].*$/gm, ''),
  )
  const port = await freePort()
  const settings = {
    'discovery.type': 'single-node',
    'http.port': port,
    'transport.port': await freePort(),
    'path.data': join(dir, 'data'),
    'path.logs': dir,
    ...overrides,
  }
  const lines = Object.entries(settings).map(([key, value]) => `${key}: ${value}\n`)
  writeFileSync(join(config, 'opensearch.yml'), lines.join(''))
  const env = {
    OPENSEARCH_PATH_CONF: config,
    OPENSEARCH_TMPDIR: dir,
    OPENSEARCH_JAVA_HOME: join(installed, 'lib', 'jvm'),
    OPENSEARCH_JAVA_OPTS: '-Xms512m -Xmx512m -XX:TieredStopAtLevel=1',
  }
  const program = join(home, 'bin', 'opensearch')
  // It refuses to run as root.
  const [command, ...args] = process.getuid?.() === 0 ? [...OTHER_USER, program] : [program]
  let child = startChild(command, args, env)
  const url = `http://127.0.0.1:${port}`
  const untilServing = (): Promise<true> =>
    until(
      'OpenSearch serves',
      180_000,
      async () => {
        if (child.ended()) throw new Error(`OpenSearch has ended: ${child.output()}`)
        return await fetch(url).then(
          ({ ok }) => (ok ? true : undefined),
          () => undefined,
        )
      },
      () => child.output(),
    )
  await outsideStart(untilServing())
  const copyWhileDown = async (from: string, to: string): Promise<void> => {
    await stopChild(child)
    rmSync(join(dir, to), { recursive: true, force: true })
    cpSync(join(dir, from), join(dir, to), { recursive: true, preserveTimestamps: true })
    child = startChild(command, args, env)
    await untilServing()
  }
  return {
    url,
    snapshotDisk: () => copyWhileDown('data', 'snapshot').then(() => () => copyWhileDown('snapshot', 'data')),
    stop: async () => {
      await stopChild(child)
      rmSync(dir, { recursive: true, force: true })
    },
  }
}
