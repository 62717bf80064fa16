// A Redis server on a free port, which keeps its data in memory.

import { freePort } from '../../../tools/free-port.mjs'
import { outsideStart, runCommand, startChild, stopChild, until } from '../../harness/process.ts'

export interface RedisServer {
  readonly uri: string
  /** Runs a command with Redis' own program, and returns the JSON of the response. */
  readonly ask: (...command: readonly string[]) => Promise<unknown>
  readonly stop: () => Promise<void>
}

export async function startRedis(): Promise<RedisServer> {
  const port = String(await freePort())
  const child = startChild('redis-server', ['--port', port, '--bind', '127.0.0.1', '--save', '', '--dir', '/tmp'])
  const ask = async (...command: readonly string[]): Promise<unknown> => {
    const { code, stdout, stderr } = await runCommand('redis-cli', ['-e', '-p', port, '--json', ...command])
    if (code !== 0) throw new Error(`redis-cli failed: ${stdout}${stderr}`)
    return JSON.parse(stdout) as unknown
  }
  await outsideStart(
    until(
      'Redis serves',
      30_000,
      () => {
        if (child.ended()) throw new Error(`Redis has ended: ${child.output()}`)
        return ask('PING').then(
          () => true,
          () => undefined,
        )
      },
      () => child.output(),
    ),
  )
  return {
    uri: `redis://127.0.0.1:${port}`,
    ask,
    stop: async () => {
      await stopChild(child)
    },
  }
}
