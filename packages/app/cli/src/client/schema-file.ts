import { readFile } from 'node:fs/promises'
import { extname } from 'node:path'
import { CliError } from '@ottla/host/process'
import type { StoredVersion } from '@ottla/schema'

/** Schema types by file extension. */
const SCHEMA_TYPE_BY_EXTENSION: Readonly<Record<string, StoredVersion['schemaType']>> = {
  '.avsc': 'AVRO',
  '.json': 'JSON',
  '.proto': 'PROTOBUF',
}
export const FILE_HELP = 'a file that ends with .avsc (Avro), .json (JSON Schema) or .proto'

export async function readSchemaFile(file: string): Promise<Required<Pick<StoredVersion, 'schema' | 'schemaType'>>> {
  const schemaType = SCHEMA_TYPE_BY_EXTENSION[extname(file)]
  if (schemaType === undefined) throw new CliError(`${file}: expected ${FILE_HELP}`, { exitCode: 2 })
  const text = await readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    throw new CliError(`${file}: ${error.code === 'ENOENT' ? 'no such file' : error.message}`, {
      cause: error,
    })
  })
  return { schema: text, schemaType }
}
