/**
 * Kafka's config providers. A setting of a connector can say where its value is, so that the topic of the connectors
 * has no password. The settings come over the network, so a provider reads only what the settings of the worker allow.
 */

import { readFile, realpath } from 'node:fs/promises'
import { join, sep } from 'node:path'
import { parseProperties } from '@ottla/base'
import { Pattern } from '@ottla/base/pattern'
import { ConfigError, list } from '@ottla/connect'

type Props = Readonly<Record<string, string>>
/** `param` returns a setting of the provider. The result is undefined if there is no such key. */
type Provider = (path: string, key: string, param: (name: string) => string) => Promise<string | undefined>

/** `${provider:path:key}`, or `${provider:key}`. */
const REFERENCE = /\$\{([^:{}]*):(?:([^:{}]*):)?([^{}]*)\}/g
const PACKAGE = 'org.apache.kafka.common.config.provider.'
const LIST = list('A setting of the worker, with commas between its items.')

const PROVIDERS: Readonly<Record<string, Provider>> = {
  [`${PACKAGE}FileConfigProvider`]: async (path, key, param) =>
    parseProperties(await readAllowed(path, param('allowed.paths'))).get(key),
  [`${PACKAGE}DirectoryConfigProvider`]: (path, key, param) => readAllowed(join(path, key), param('allowed.paths')),
  [`${PACKAGE}EnvVarConfigProvider`]: async (_path, key, param) =>
    Pattern.ofConfig(String(param('allowlist.pattern'))).matches(key) ? process.env[key] : undefined,
}

/**
 * Puts the values in place of the references. As in Apache Kafka, a reference stays if `config.providers` does not have
 * its name. Throws a ConfigError.
 */
export async function resolveReferences(worker: Props, props: Props): Promise<Props> {
  const names = LIST.read(worker['config.providers'] ?? '')
  const resolved = { ...props }
  if (names.length === 0) return resolved
  for (const [setting, text] of Object.entries(props)) {
    for (const [reference, name, path = '', key] of String(text).matchAll(REFERENCE)) {
      if (!names.includes(name!)) continue
      const value = await lookUp(worker, name!, path, key!).catch((error: Error) => {
        throw new ConfigError(`${setting} has ${reference}, but ${error.message}`)
      })
      resolved[setting] = resolved[setting]!.replace(reference, () => value)
    }
  }
  return resolved
}

/** For a file that refers to its own providers. Its author needs no permission, so by default they read everything. */
export async function resolveOwnReferences(props: Props): Promise<Props> {
  const open = LIST.read(props['config.providers'] ?? '').flatMap((name) => [
    [`config.providers.${name}.param.allowed.paths`, sep],
    [`config.providers.${name}.param.allowlist.pattern`, '.*'],
  ])
  return await resolveReferences({ ...(Object.fromEntries(open) as Props), ...props }, props)
}

async function lookUp(worker: Props, name: string, path: string, key: string): Promise<string> {
  const needed = (rest: string): string => {
    const value = worker[`config.providers.${name}.${rest}`]
    if (value === undefined) throw new Error(`the settings of the worker need config.providers.${name}.${rest}`)
    return value
  }
  const provider = PROVIDERS[needed('class')]
  if (provider === undefined) throw new Error(`Ottla has only these providers: ${Object.keys(PROVIDERS).join(', ')}`)
  const value = await provider(path, key, (param) => needed(`param.${param}`))
  if (value === undefined) throw new Error(`there is no ${key}, or the settings of the worker do not allow it`)
  return value
}

/** A missing file and a forbidden one get the same error, so that nobody learns which files exist. */
async function readAllowed(path: string, allowedPaths: string): Promise<string> {
  const [file, ...allowed] = await Promise.all(
    [path, ...LIST.read(allowedPaths)].map((one) => realpath(one).catch(() => null)),
  )
  if (!file || !allowed.some((one) => one !== null && `${file}${sep}`.startsWith(join(one, sep)))) {
    throw new Error(`${path} does not exist, or is not in \`allowed.paths\` of the provider`)
  }
  return await readFile(file, 'utf8')
}
