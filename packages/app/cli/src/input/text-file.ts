import { CliError } from '@ottla/host/process'
import { readTextFile, type TextOptions } from '@ottla/io-node/text-files'

export const ENCODING_HELP = 'encoding of the input, such as windows-1252 or utf-16le (default: utf-8)'

/** The options of a command that has `--encoding`. */
export function textOptionsOf({ encoding }: Pick<TextOptions, 'encoding'>): TextOptions {
  return { encoding, encodingOption: '--encoding' }
}

/** The file `-` is standard input. Throws EncodingError, or CliError if the file cannot be read. */
export async function readText(file: string, options?: TextOptions): Promise<string> {
  return await readTextFile(file, options).catch(throwUnreadable(file))
}

export function throwUnreadable(file: string): (error: NodeJS.ErrnoException) => never {
  return (error) => {
    const { code } = error
    if (code === undefined) throw error
    const why = code === 'ENOENT' ? 'does not exist' : code === 'EISDIR' ? 'is a directory' : `cannot be read: ${code}`
    throw new CliError(`${file} ${why}`, { cause: error })
  }
}
