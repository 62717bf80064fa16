/** The inputs of a container's configuration. */

import { readFileSync } from 'node:fs'
import { CliError } from '@ottla/host/process'
import { decodeProperties, decodeText } from '@ottla/io-node/text-files'
import { ownershipAdvice } from './ownership.ts'

export type Environment = Readonly<Record<string, string | undefined>>

/** A line of server.properties. The value is in the file's syntax, so backslashes are escapes. */
export type Setting = readonly [key: string, value: string]

/** Returns null if the file does not exist. Throws CliError if it cannot be read. */
export type ReadFile = (path: string) => string | null

export function readOptionalFile(path: string): string | null {
  let bytes: Buffer
  try {
    bytes = readFileSync(path)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT') return null
    const advice = code === 'EACCES' ? `. ${ownershipAdvice(path)}` : ''
    throw new CliError(`cannot read ${path}: ${code}${advice}`, { cause: error })
  }
  return (path.endsWith('.properties') ? decodeProperties : decodeText)(bytes, path)
}

/** Omits the final line break. Throws CliError if the file is missing. */
export function readSecret(readFile: ReadFile, path: string): string {
  const text = readFile(path)
  if (text === null) throw new CliError(`${path} does not exist. Mount it, or correct the variable that names it`)
  return text.trimEnd()
}
