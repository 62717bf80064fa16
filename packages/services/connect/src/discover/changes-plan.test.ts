import { resolve } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { Props } from '../config/read.ts'
import { planForChanges } from './changes-plan.ts'
import { parseDatabaseAddress } from './database-address.ts'

async function tlsSettingsFor(url: string): Promise<Props> {
  const tables = [{ name: 'orders', id: ['shop', 'orders'] as const }]
  const { config } = planForChanges(await parseDatabaseAddress(url), tables, { tables: [], topics: [], changes: true })
  const entries = Object.entries(config).filter(([name]) => name.startsWith('database.ssl'))
  return Object.fromEntries(entries.map(([name, value]) => [name.slice('database.'.length), value]))
}

it.each([
  ['mysql://db/shop', {}],
  ['mysql://db/shop?sslMode=VERIFY_IDENTITY', { 'ssl.mode': 'verify_identity' }],
  ['mariadb://db/shop?sslMode=verify-ca', { 'ssl.mode': 'verify_ca' }],
  ['mysql://db/shop?requireSSL=true', { 'ssl.mode': 'required' }],
  ['mysql://db/shop?useSSL=true&verifyServerCertificate=true', { 'ssl.mode': 'verify_ca' }],
  ['postgres://db/shop', {}],
  ['postgres://db/shop?ssl=true', { sslmode: 'verify-full' }],
  ['postgres://db/shop?sslmode=require', { sslmode: 'require' }],
  ['postgres://db/shop?sslmode=require&sslrootcert=/ca.pem', { sslmode: 'verify-ca', sslrootcert: '/ca.pem' }],
  ['postgres://db/shop?sslrootcert=ca.pem', { sslmode: 'verify-full', sslrootcert: resolve('ca.pem') }],
  [
    'postgres://db/shop?sslmode=verify-full&sslcert=/a.pem&sslkey=/a.key',
    { sslmode: 'verify-full', sslcert: '/a.pem', sslkey: '/a.key' },
  ],
])('a capture of %s is as strict about TLS as the URL', async (url, expected) => {
  expect(await tlsSettingsFor(url)).toEqual(expected)
})

it("passes libpq's TLS variables on to the worker", async () => {
  vi.stubEnv('PGSSLMODE', 'verify-full')
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(await tlsSettingsFor('postgres://db/shop')).toEqual({ sslmode: 'verify-full' })
  expect(await tlsSettingsFor('postgres://db/shop?sslmode=disable')).toEqual({ sslmode: 'disable' })
})
