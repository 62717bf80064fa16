// Mosquitto, an MQTT broker, on a free port.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { freePort } from '../../../tools/free-port.mjs'
import { outsideStart, runCommand, startChild, stopChild, until } from '../../harness/process.ts'

export interface Mosquitto {
  readonly uri: string
  /** Publishes each line with Mosquitto's own program. */
  readonly publish: (topic: string, lines: readonly string[]) => Promise<void>
  /** While logins are refused, connected clients are disconnected too. */
  readonly allowLogins: (isAllowed: boolean) => void
  readonly output: () => string
  readonly stop: () => Promise<void>
}

/** `settings` are further lines of its configuration. */
export async function startMosquitto(settings = ''): Promise<Mosquitto> {
  const dir = mkdtempSync(join(tmpdir(), 'interop-mosquitto-'))
  const port = await freePort()
  const config = join(dir, 'mosquitto.conf')
  // As another user, Mosquitto could not read the file again.
  const common = `user ${userInfo().username}\nper_listener_settings true\nlistener ${port} 127.0.0.1\nmax_queued_messages 0\n${settings}\n`
  const configure = (isAllowed: boolean): void => writeFileSync(config, `${common}allow_anonymous ${isAllowed}\n`)
  configure(true)
  const child = startChild('/usr/sbin/mosquitto', ['-c', config])
  await outsideStart(
    until(
      'Mosquitto serves',
      30_000,
      () => {
        if (child.ended()) throw new Error(`Mosquitto has ended: ${child.output()}`)
        return new Promise<true | undefined>((resolve) => {
          const socket = connect(port, '127.0.0.1', () => {
            socket.destroy()
            resolve(true)
          })
          socket.on('error', () => resolve(undefined))
        })
      },
      () => child.output(),
    ),
  )
  return {
    uri: `tcp://127.0.0.1:${port}`,
    publish: async (topic, lines) => {
      const args = ['-p', String(port), '-q', '1', '-t', topic, '-l']
      const { code, stderr } = await runCommand('mosquitto_pub', args, { stdin: `${lines.join('\n')}\n` })
      if (code !== 0) throw new Error(`mosquitto_pub failed: ${stderr}`)
    },
    allowLogins: (isAllowed) => {
      configure(isAllowed)
      child.process.kill('SIGHUP')
    },
    output: () => child.output(),
    stop: async () => {
      await stopChild(child)
      rmSync(dir, { recursive: true, force: true })
    },
  }
}
