/** A child that tells its process id. It sends no heartbeats, so for its parent it hangs. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { CliError } from '../process/cli-error.ts'
import { openChannel } from './channel.ts'

const parent = openChannel<{ started(pid: number): void }>(process, {
  open: async (_: string, { error }: { readonly error?: string }) => {
    if (error !== undefined) throw new CliError(error, { exitCode: 2 })
    const server = createServer()
    await once(server.listen(0, '127.0.0.1'), 'listening')
    await parent.started(process.pid)
    return (server.address() as AddressInfo).port
  },
  close: () => {},
})
process.on('disconnect', () => process.exit())
