// A replica set of MongoDB with one server, on a free port with a temporary directory.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MongoClient } from 'mongodb'
import { freePort } from '../../../tools/free-port.mjs'
import { condaFolder } from '../../harness/cache.ts'
import { type Child, killChild, startChild, until } from '../../harness/process.ts'
import { LIMIT_MS } from '../stage.ts'

export interface MongoDb {
  readonly uri: string
  readonly client: MongoClient
  /** Kills the server, and starts it again when `meanwhile` has ended. */
  readonly interrupt: (meanwhile: () => Promise<void>) => Promise<void>
  readonly stop: () => Promise<void>
}

export async function startMongoDb(): Promise<MongoDb> {
  const dir = mkdtempSync(join(tmpdir(), 'interop-mongodb-'))
  const port = await freePort()
  const options = [
    '--dbpath',
    dir,
    '--port',
    String(port),
    '--bind_ip',
    '127.0.0.1',
    '--replSet',
    'rs0',
    '--nounixsocket',
    '--quiet',
  ]
  const start = (): Child => startChild(join(condaFolder('mongodb'), 'bin', 'mongod'), options)
  let child = start()
  const uri = `mongodb://127.0.0.1:${port}`
  const client = new MongoClient(uri, { directConnection: true, serverSelectionTimeoutMS: LIMIT_MS })
  const admin = client.db('admin')
  const untilPrimary = (): Promise<true> =>
    until('MongoDB serves', LIMIT_MS, () =>
      admin.command({ hello: 1 }).then(
        (hello) => hello['isWritablePrimary'] === true || undefined,
        () => undefined,
      ),
    )
  await admin.command({ replSetInitiate: { _id: 'rs0', members: [{ _id: 0, host: `127.0.0.1:${port}` }] } })
  await untilPrimary()
  return {
    uri,
    client,
    interrupt: async (meanwhile) => {
      await killChild(child)
      await meanwhile()
      child = start()
      await untilPrimary()
    },
    stop: async () => {
      await client.close()
      await killChild(child)
      rmSync(dir, { recursive: true, force: true })
    },
  }
}
