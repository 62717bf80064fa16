// MongoDB servers on free ports with temporary directories.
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

const COMMON_OPTIONS = ['--bind_ip', '127.0.0.1', '--nounixsocket', '--quiet']

const clientOf = (uri: string): MongoClient =>
  new MongoClient(uri, { directConnection: true, serverSelectionTimeoutMS: LIMIT_MS })

/** Starts the replica set `name` with one server. With `primary`, the server joins that set without a vote. */
export async function startMongoDb(name = 'rs0', flags: readonly string[] = [], primary?: MongoDb): Promise<MongoDb> {
  const dir = mkdtempSync(join(tmpdir(), 'interop-mongodb-'))
  const port = await freePort()
  const options = ['--dbpath', dir, '--port', String(port), '--replSet', name, ...COMMON_OPTIONS, ...flags]
  const start = (): Child => startChild(join(condaFolder('mongodb'), 'bin', 'mongod'), options)
  let child = start()
  const uri = `mongodb://127.0.0.1:${port}`
  const client = clientOf(uri)
  const admin = client.db('admin')
  const untilServing = (): Promise<true> =>
    until('MongoDB serves', LIMIT_MS, () =>
      admin.command({ hello: 1 }).then(
        (hello) => hello[primary === undefined ? 'isWritablePrimary' : 'secondary'] === true || undefined,
        () => undefined,
      ),
    )
  const members = [{ _id: 0, host: new URL(primary?.uri ?? uri).host }]
  if (primary === undefined) {
    await admin.command({ replSetInitiate: { _id: name, members } })
  } else {
    const secondary = { _id: 1, host: `127.0.0.1:${port}`, priority: 0, votes: 0 }
    // The primary must be able to reach the new member.
    await admin.command({ ping: 1 })
    await primary.client
      .db('admin')
      .command({ replSetReconfig: { _id: name, version: 2, members: [...members, secondary] } })
  }
  await untilServing()
  return {
    uri,
    client,
    interrupt: async (meanwhile) => {
      await killChild(child)
      await meanwhile()
      child = start()
      await untilServing()
    },
    stop: async () => {
      await client.close()
      await killChild(child)
      rmSync(dir, { recursive: true, force: true })
    },
  }
}

/** A router with the shards `config` and `other`. */
export async function startShardedMongoDb(): Promise<Omit<MongoDb, 'interrupt'> & { readonly otherShardUri: string }> {
  const [config, other] = await Promise.all([
    startMongoDb('config', ['--configsvr']),
    startMongoDb('other', ['--shardsvr']),
  ])
  const port = await freePort()
  const options = ['--configdb', `config/${new URL(config.uri).host}`, '--port', String(port), ...COMMON_OPTIONS]
  const router = startChild(join(condaFolder('mongodb'), 'bin', 'mongos'), options)
  const uri = `mongodb://127.0.0.1:${port}`
  const client = clientOf(uri)
  await client.db('admin').command({ transitionFromDedicatedConfigServer: 1 })
  await client.db('admin').command({ addShard: `other/${new URL(other.uri).host}` })
  return {
    uri,
    client,
    otherShardUri: other.uri,
    stop: async () => {
      await client.close()
      await Promise.all([killChild(router), config.stop(), other.stop()])
    },
  }
}
