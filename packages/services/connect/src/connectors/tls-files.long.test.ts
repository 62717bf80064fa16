import { createPrivateKey } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import type { PostgresConfig } from './debezium/postgres/config.ts'
import { PostgresConnection } from './debezium/postgres/connection.ts'
import { type ConnectionConfig, openDatabase } from './jdbc/database.ts'
import { loadConnectionOptions } from './mirror/clusters.ts'
import { createClient, loadDriver } from './mongodb/connection.ts'

const testFile = (name: string): string => join(import.meta.dirname, '../../../../cluster/server/testdata/tls', name)
const EXPENSIVE = testFile('expensive-key.pem')
const ALICE = testFile('alice.pem')

const mongo = async (query: string) => await createClient(await loadDriver(), `mongodb://db/?tls=true&${query}`)
const jdbc = (query: string) =>
  openDatabase({ 'connection.url': `jdbc:postgresql://db/a?${query}` } as ConnectionConfig)

it.each(
  Object.entries({
    MongoDB: () => mongo(`TLSCERTIFICATEKEYFILE=${EXPENSIVE}&tlsCertificateKeyFilePassword=x`),
    JDBC: () => jdbc(`sslkey=${EXPENSIVE}`),
    Debezium: () =>
      PostgresConnection.open({
        'database.sslrootcert': '',
        'database.sslcert': ALICE,
        'database.sslkey': EXPENSIVE,
        'database.sslpassword': 'x',
      } as PostgresConfig),
  }),
)('%s rejects a key that would stall the worker', { timeout: 30_000 }, async (_, open) => {
  await expect(open()).rejects.toThrow('takes too long')
})

it('MongoDB takes a key only from a file', async () => {
  await expect(mongo('key=inline')).rejects.toThrow('cannot contain a key')
  const { options } = await mongo(`tlsCertificateKeyFile=${ALICE}`)
  expect(options.key).toContain('BEGIN PRIVATE KEY')
})

it("a mirror's key is not decrypted again for each connection", async () => {
  const pem = readFileSync(ALICE, 'latin1')
  const key = createPrivateKey(pem).export({
    type: 'pkcs8',
    format: 'pem',
    cipher: 'aes-256-cbc',
    passphrase: 'secret',
  })
  const { tls } = await loadConnectionOptions({
    'bootstrap.servers': 'broker:9093',
    'security.protocol': 'SSL',
    'ssl.keystore.certificate.chain': pem,
    'ssl.keystore.key': String(key),
    'ssl.key.password': 'secret',
  })
  expect(tls).toHaveProperty('key', expect.stringContaining('BEGIN PRIVATE KEY'))
})
