/** The `.proto` files that users have uploaded. They stay in memory, and a page uploads them again when needed. */
import { hash } from 'node:crypto'
import { LruCache } from '@ottla/base'
import { jsonObject } from '@ottla/http'
import * as v from 'valibot'
import { ApiError } from '../http/route.ts'
import type { ProtoFile } from '../record-types.ts'
import type { ProtoChoice, ProtoFileSet } from '../search/proto-files.ts'

const MAX_FILES = 50
const MAX_CHARACTERS = 500_000
const MAX_UPLOADS = 32

export const ProtoUploadBody: v.GenericSchema<unknown, { files: ProtoFile[] }> = jsonObject({
  files: v.pipe(
    v.array(jsonObject({ name: v.pipe(v.string(), v.maxLength(255)), text: v.string() })),
    v.check((files) => files.length > 0 && files.length <= MAX_FILES, `must have 1 to ${MAX_FILES} files`),
    v.check(
      (files) => files.reduce((sum, { text }) => sum + text.length, 0) <= MAX_CHARACTERS,
      `must have at most ${MAX_CHARACTERS} characters in total`,
    ),
  ),
})

export const PROTO_PARAMETERS: Readonly<Record<string, string>> = {
  proto: 'The `id` of files that were sent to /api/proto-files',
  keyMessage: 'The full name of the message in `proto` that decodes keys',
  valueMessage: 'The full name of the message in `proto` that decodes values',
}

export class ProtoUploads {
  readonly #uploads = new LruCache<string, ProtoFileSet>({ maxSize: MAX_UPLOADS })

  add(files: readonly ProtoFile[]): ProtoFileSet {
    const upload = { id: hash('sha256', JSON.stringify(files), 'base64url'), files }
    this.#uploads.set(upload.id, upload)
    return upload
  }

  /** Reads `PROTO_PARAMETERS`. Throws ApiError. */
  choiceOf(query: URLSearchParams): ProtoChoice | undefined {
    const [id, key, value] = [query.get('proto'), query.get('keyMessage'), query.get('valueMessage')]
    if (id === null && key === null && value === null) return undefined
    const upload = this.#uploads.get(id ?? '')
    if (upload !== undefined) return { ...upload, key, value }
    throw new ApiError(404, 'NO_PROTO_FILES', 'The console does not have these .proto files. Upload them again')
  }
}
