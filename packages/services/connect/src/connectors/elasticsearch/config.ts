import { boolean, int, list, password, string } from '../../config/key.ts'
import type { ConfigDefOf } from '../../config/read.ts'

export interface SearchConfig {
  readonly 'connection.url': readonly string[]
  readonly 'connection.username': string | null
  readonly 'connection.password': string | null
  readonly 'read.timeout.ms': number
  readonly 'batch.size': number
  readonly 'key.ignore': boolean
  readonly 'topic.key.ignore': readonly string[]
  readonly 'schema.ignore': boolean
  readonly 'topic.schema.ignore': readonly string[]
  readonly 'write.method': string
  readonly 'behavior.on.null.values': string
  readonly 'behavior.on.malformed.documents': string
  readonly 'external.version.header': string | null
  readonly 'data.stream.type': string
}

export const searchConfig: ConfigDefOf<SearchConfig> = {
  'connection.url': list('The addresses of the servers, such as `http://localhost:9200`.', {
    check: (urls: readonly string[]) =>
      urls.length > 0 && urls.every((url) => URL.canParse(url)) ? null : 'Not a URL',
  }),
  'connection.username': string('The name of the user.', { default: null }),
  'connection.password': password('The password of the user.', { default: null }),
  'read.timeout.ms': int('The time for a response.', { default: 3000 }),
  'batch.size': int('The largest number of records in a request.', {
    default: 2000,
    check: (size: number) => (size > 0 ? null : 'Value must be at least 1'),
  }),
  'key.ignore': boolean('Whether each record is a document of its own. Otherwise, the key is the id.', {
    default: false,
  }),
  'topic.key.ignore': list('Topics for which `key.ignore` is true.', { default: [] }),
  'schema.ignore': boolean(
    'Whether the server finds the types of fields itself. Otherwise, they come from the schema.',
    {
      default: false,
    },
  ),
  'topic.schema.ignore': list('Topics for which `schema.ignore` is true.', { default: [] }),
  'write.method': string('`UPSERT` keeps the fields of a document that the record does not have.', {
    default: 'INSERT',
    oneOf: ['INSERT', 'UPSERT', 'insert', 'upsert'],
  }),
  'behavior.on.null.values': string('What happens with records that have no value. `delete`: the document goes.', {
    default: 'FAIL',
    oneOf: ['FAIL', 'IGNORE', 'DELETE', 'fail', 'ignore', 'delete'],
  }),
  'behavior.on.malformed.documents': string('What happens with records that the server refuses.', {
    default: 'FAIL',
    oneOf: ['FAIL', 'IGNORE', 'WARN', 'fail', 'ignore', 'warn'],
  }),
  'external.version.header': string(
    'The header with the version of the document. Default: the offset is the version.',
    {
      default: null,
    },
  ),
  'data.stream.type': string('Data streams are not supported.', { default: 'none', oneOf: ['none', 'NONE'] }),
}
