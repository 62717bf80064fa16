/** Reads a server.properties. Options of the command line can replace its values. */

import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { parseProperties } from '@ottla/base'
import { CliError } from '@ottla/host/process'
import { redactResolvedValues, resolveOwnReferences } from '@ottla/io-node/config-providers'
import { BrokerConfig, ConfigError } from '@ottla/metadata'

/**
 * Resolves the references to config providers in the file and the overrides. Throws ConfigError or ConfigProviderError,
 * or CliError if the file cannot be read.
 */
export async function readConfig(
  file: string,
  overrides: ReadonlyMap<string, string> = new Map(),
): Promise<BrokerConfig> {
  return await resolveConfig(new Map([...(await readProperties(file)), ...overrides]))
}

/** Like `readConfig`, for properties that are already in memory. */
export async function resolveConfig(written: ReadonlyMap<string, string>): Promise<BrokerConfig> {
  const resolved = await resolveOwnReferences(written)
  try {
    return new BrokerConfig(resolved, process.cwd())
  } catch (error) {
    throw error instanceof ConfigError ? new ConfigError(redactResolvedValues(error.message, written, resolved)) : error
  }
}

/** Leaves references unresolved. Throws PropertiesError. Throws CliError if the file cannot be read. */
export async function readProperties(file: string): Promise<ReadonlyMap<string, string>> {
  return parseProperties(await readText(resolve(file)))
}

/** Throws CliError if the file cannot be read. */
export async function readText(file: string): Promise<string> {
  try {
    return await readFile(file, 'utf8')
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    const why = code === 'ENOENT' ? 'does not exist' : code === 'EISDIR' ? 'is a directory' : `cannot be read: ${code}`
    throw new CliError(`${file} ${why}`, { cause: error })
  }
}
