// biome-ignore-all lint/suspicious/noTemplateCurlyInString: references to config providers have this syntax
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { configReferencesIn, parseProperties } from '@ottla/base'
import { afterAll, beforeEach, expect, it, vi } from 'vitest'
import { resolveOwnReferences, resolveUntrustedReferences } from './config-providers.ts'

const PROVIDERS = parseProperties(`
  config.providers=vars, narrow, files, dir, vault
  config.providers.vars.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
  config.providers.narrow.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
  config.providers.narrow.param.allowlist.pattern=SHOP
  config.providers.files.class=org.apache.kafka.common.config.provider.FileConfigProvider
  config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
  config.providers.vault.class=com.example.Vault`)

const dir = mkdtempSync(join(tmpdir(), 'ottla providers '))
const file = join(dir, 'shop')
writeFileSync(file, 'password=a$&b')
afterAll(() => rmSync(dir, { recursive: true }))
beforeEach(() => {
  vi.stubEnv('SHOP_TOKEN', 'canary')
  return () => vi.unstubAllEnvs()
})

async function resolve(value: string): Promise<string | undefined> {
  return (await resolveOwnReferences(new Map(PROVIDERS).set('sasl.password', value))).get('sasl.password')
}

it('resolves all three providers under any alias, and ignores an unused one', async () => {
  const value = `\${vars:SHOP_TOKEN} \${files:${file}:password} \${dir:${dir}:shop}.`
  expect(await resolve(value)).toBe('canary a$&b password=a$&b.')
})

it('keeps a drive letter in the path', () => {
  expect(configReferencesIn('${file:C:\\a b:key}')).toMatchObject([{ path: 'C:\\a b', key: 'key' }])
})

it.each([
  ['${env:SHOP_TOKEN}', 'does not list env'],
  ['${vault:shop:token}', 'class must be one of'],
  ['${vars:SHOP_MISSING}', 'is not set'],
  ['${vars:constructor}', 'is not set'],
  ['${vars:SHOP_TOKEN:-default}', 'default value'],
  ['${narrow:SHOP_TOKEN}', 'excludes it'],
  [`\${files:${file}:missing}`, 'has no key'],
  [`\${dir:${dir}:missing}`, 'does not exist'],
  [`\${dir:${dir}:.}`, 'not a regular file'],
  ['${files:${vars:SHOP_TOKEN}:password}', 'unresolved placeholder'],
  ['${vars:SHOP_TOKEN', 'unresolved placeholder'],
  ['${SHOP_TOKEN}', 'unresolved placeholder'],
])('rejects %s without revealing a value', async (value, message) => {
  await expect(resolve(value)).rejects.toThrow(message)
  await expect(resolve(value)).rejects.not.toThrow('canary')
})

it('bounds the number of references', async () => {
  await expect(resolve('${vars:SHOP_TOKEN}'.repeat(10_001))).rejects.toThrow('too many references')
})

it('keeps a template in an untrusted URL, unless it is the password', async () => {
  const resolveUrl = (url: string) => resolveUntrustedReferences(new Map([['url', url]]), PROVIDERS, 'the settings')
  expect((await resolveUrl('http://host/${date:now}')).get('url')).toBe('http://host/${date:now}')
  await expect(resolveUrl('redis://:${file:/run/shop:key}@host')).rejects.toThrow('unresolved placeholder')
})
