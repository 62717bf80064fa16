/** The settings of Apache Iceberg's own sink for Kafka Connect. */
import { atLeast, between } from '@ottla/base/config-def'
import { boolean, int, list, long, password, string } from '../../config/key.ts'
import { implemented, noEffect, type OtherSettings, refused } from '../../config/other-settings.ts'
import type { ConfigDefOf, Props } from '../../config/read.ts'

export interface IcebergConfig {
  readonly 'iceberg.tables': readonly string[]
  readonly 'iceberg.tables.dynamic-enabled': boolean
  readonly 'iceberg.tables.route-field': string | null
  readonly 'iceberg.tables.auto-create-enabled': boolean
  readonly 'iceberg.tables.evolve-schema-enabled': boolean
  readonly 'iceberg.tables.schema-force-optional': boolean
  readonly 'iceberg.tables.schema-case-insensitive': boolean
  readonly 'iceberg.tables.upsert-mode-enabled': boolean
  readonly 'iceberg.tables.default-id-columns': readonly string[]
  readonly 'iceberg.tables.default-partition-by': string
  readonly 'iceberg.tables.default-commit-branch': string
  readonly 'iceberg.tables.write-props.write.parquet.compression-codec': string | null
  readonly 'iceberg.control.commit.interval-ms': number
  readonly 'iceberg.control.commit.timeout-ms': number
  readonly 'iceberg.catalog.uri': string
  readonly 'iceberg.catalog.warehouse': string | null
  readonly 'iceberg.catalog.prefix': string | null
  readonly 'iceberg.catalog.token': string | null
  readonly 'iceberg.catalog.credential': string | null
  readonly 'iceberg.catalog.oauth2-server-uri': string | null
  readonly 'iceberg.catalog.scope': string
  readonly 'iceberg.catalog.rest.auth.type': string | null
  readonly 'iceberg.catalog.rest.sigv4-enabled': boolean
  readonly 'iceberg.catalog.rest.signing-name': string
  readonly 'iceberg.catalog.rest.signing-region': string | null
  readonly 'iceberg.catalog.rest.access-key-id': string | null
  readonly 'iceberg.catalog.rest.secret-access-key': string | null
  readonly 'iceberg.catalog.client.region': string | null
  readonly 'iceberg.catalog.s3.endpoint': string | null
  readonly 'iceberg.catalog.s3.path-style-access': boolean | null
  readonly 'iceberg.catalog.s3.access-key-id': string | null
  readonly 'iceberg.catalog.s3.secret-access-key': string | null
  readonly 'iceberg.catalog.s3.session-token': string | null
  readonly 'ottla.buffer.bytes': number
  readonly 'ottla.decimal.min.scale': number
  readonly 'ottla.diverged.log.behavior': string
  readonly 'ottla.expire.snapshots': boolean | null
  readonly 'ottla.omit.unknown.fields': boolean
}

const DEFAULT_NULL = { default: null } as const
const DEFAULT_FALSE = { default: false } as const
const validateDuration = between(1, 2 ** 31 - 1)
const validateUrl = (text: string): string | null =>
  /^https?:\/\/[^@?#]+$/.test(text) && URL.canParse(text) ? null : 'Must be an HTTP URL without credentials or a query'

export const icebergConfig: ConfigDefOf<IcebergConfig> = {
  'iceberg.tables': list('The destination tables, such as `shop.orders`.', { default: [], importance: 'HIGH' }),
  'iceberg.tables.dynamic-enabled': boolean('Whether the route field contains the table name.', DEFAULT_FALSE),
  'iceberg.tables.route-field': string(
    'The field that selects the destination table. If unset, each record is written to every table.',
    DEFAULT_NULL,
  ),
  'iceberg.tables.auto-create-enabled': boolean('Whether to create missing tables and namespaces.', DEFAULT_FALSE),
  'iceberg.tables.evolve-schema-enabled': boolean(
    'Whether new fields become optional columns, `int` and `float` columns are widened to `long` and `double` as needed, and a column becomes optional if the schema makes its field optional or removes it. If not, see `ottla.omit.unknown.fields`.',
    DEFAULT_FALSE,
  ),
  'iceberg.tables.schema-force-optional': boolean('Whether all new columns are optional.', DEFAULT_FALSE),
  'iceberg.tables.schema-case-insensitive': boolean('Whether to match field names case-insensitively.', DEFAULT_FALSE),
  'iceberg.tables.upsert-mode-enabled': boolean(
    'Whether a record replaces the row with the same id, and a tombstone deletes it. A key must stay in one partition, and a route field cannot be used. Without upserts, tombstones are skipped.',
    DEFAULT_FALSE,
  ),
  'iceberg.tables.default-id-columns': list(
    'The columns that identify a row in upsert mode. Default: the fields of the record key.',
    { default: [] },
  ),
  'iceberg.tables.default-partition-by': string(
    'The partition spec for new tables, such as `day(at), bucket(id, 8)`. The transforms are `year`, `month`, `day`, `hour`, `bucket`, `truncate`, and a bare column name for identity. A string or `long` field with a time transform becomes a `timestamptz` column.',
    {
      default: '',
    },
  ),
  'iceberg.tables.default-commit-branch': string('The branch to commit to.', { default: 'main' }),
  'iceberg.tables.write-props.write.parquet.compression-codec': string(
    "The compression codec for data files. Default: the table's codec, or zstd.",
    { ...DEFAULT_NULL, oneOf: ['zstd', 'snappy', 'gzip', 'uncompressed'] },
  ),
  'iceberg.control.commit.interval-ms': long('The interval between commits.', {
    default: 300_000,
    check: validateDuration,
  }),
  'iceberg.control.commit.timeout-ms': long('The timeout for catalog requests.', {
    default: 30_000,
    check: validateDuration,
  }),
  'iceberg.catalog.uri': string('The URL of the REST catalog, without `/v1`.', { check: validateUrl }),
  'iceberg.catalog.warehouse': string('The warehouse in the catalog.', DEFAULT_NULL),
  'iceberg.catalog.prefix': string('The path prefix after `/v1`, if the catalog does not supply one.', DEFAULT_NULL),
  'iceberg.catalog.token': password('A bearer token.', DEFAULT_NULL),
  'iceberg.catalog.credential': password('`CLIENT_ID:SECRET` for OAuth2.', DEFAULT_NULL),
  'iceberg.catalog.oauth2-server-uri': string("The token endpoint. Default: the catalog's endpoint.", {
    ...DEFAULT_NULL,
    check: validateUrl,
  }),
  'iceberg.catalog.scope': string('The scope for OAuth2.', { default: 'catalog' }),
  'iceberg.catalog.rest.auth.type': string('The authentication type. Default: inferred from the other settings.', {
    ...DEFAULT_NULL,
    oneOf: ['none', 'oauth2', 'sigv4'],
  }),
  'iceberg.catalog.rest.sigv4-enabled': boolean('Whether to sign catalog requests with AWS SigV4.', DEFAULT_FALSE),
  'iceberg.catalog.rest.signing-name': string('The service for SigV4, such as `glue`.', { default: 'execute-api' }),
  'iceberg.catalog.rest.signing-region': string('The region for SigV4. Default: `client.region`.', DEFAULT_NULL),
  'iceberg.catalog.rest.access-key-id': string(
    "The access key id for SigV4. Default: the worker's credentials.",
    DEFAULT_NULL,
  ),
  'iceberg.catalog.rest.secret-access-key': password('The secret access key for SigV4.', DEFAULT_NULL),
  'iceberg.catalog.client.region': string('The region of the bucket.', DEFAULT_NULL),
  'iceberg.catalog.s3.endpoint': string('The address of an S3-compatible server.', {
    ...DEFAULT_NULL,
    check: validateUrl,
  }),
  'iceberg.catalog.s3.path-style-access': boolean(
    'Whether to put the bucket name in the URL path instead of the host name.',
    DEFAULT_NULL,
  ),
  'iceberg.catalog.s3.access-key-id': string(
    "The access key id for S3. Default: the worker's credentials.",
    DEFAULT_NULL,
  ),
  'iceberg.catalog.s3.secret-access-key': password('The secret access key for S3.', DEFAULT_NULL),
  'iceberg.catalog.s3.session-token': password('The session token for S3.', DEFAULT_NULL),
  'ottla.buffer.bytes': long('A task commits early when its buffered rows use about this much memory.', {
    default: 128 * 1024 * 1024,
    check: atLeast(1),
  }),
  'ottla.decimal.min.scale': int(
    "The minimum scale of new decimal columns, where their precision allows. Iceberg cannot change a column's scale later.",
    { default: 0, check: between(0, 38) },
  ),
  'ottla.diverged.log.behavior': string(
    'What to do after a restore or failover if the table may already contain some of the next records. `append` accepts duplicates.',
    { default: 'fail', oneOf: ['fail', 'append'] },
  ),
  'ottla.omit.unknown.fields': boolean(
    'Whether to omit a field that has no column, if the schema does not evolve. Otherwise the record fails.',
    DEFAULT_FALSE,
  ),
  'ottla.expire.snapshots': boolean(
    "Whether to expire snapshots according to the table's `history.expire.*` properties. They keep 5 days by default, and branches and tags are respected. Expiry never deletes data files. Default: the table property of this name, which the sink sets in the tables that it creates. Without a maximum age, those also keep no more than about 8,000 snapshots.",
    DEFAULT_NULL,
  ),
}

export const otherIcebergSettings: readonly OtherSettings[] = [
  implemented('The properties of new tables.', ['iceberg.tables.auto-create-props.*']),
  implemented(
    'Per-table settings: the partition spec, the id columns, the branch, and the route field values that select the table.',
    [
      'iceberg.table.*.partition-by',
      'iceberg.table.*.id-columns',
      'iceberg.table.*.commit-branch',
      'iceberg.table.*.route-regex',
    ],
  ),
  implemented('Headers for the catalog, such as `X-Iceberg-Access-Delegation`.', ['iceberg.catalog.header.*']),
  noEffect('No control topic or coordinator is needed, because offsets are stored in the table.', [
    'iceberg.control.topic',
    'iceberg.control.group-id-prefix',
    'iceberg.control.commit.threads',
    'iceberg.connect.group-id',
    'iceberg.coordinator.*',
    'iceberg.kafka.*',
  ]),
  noEffect('The catalog needs no name.', ['iceberg.catalog']),
  refused('Set iceberg.tables.upsert-mode-enabled=true, and unwrap change events with the TableRow transformation.', [
    'iceberg.tables.cdc-field',
  ]),
  refused('Use a REST catalog. Glue, Nessie and Hive provide one.', ['iceberg.catalog.type'], ['rest']),
  refused('Use a REST catalog.', ['iceberg.catalog.catalog-impl'], ['org.apache.iceberg.rest.RESTCatalog']),
  refused(
    'Files are stored in S3 or an S3-compatible server.',
    ['iceberg.catalog.io-impl'],
    ['org.apache.iceberg.aws.s3.S3FileIO', 'org.apache.iceberg.io.ResolvingFileIO'],
  ),
  refused(
    'Data files are always written as Parquet.',
    ['iceberg.tables.write-props.write.format.default'],
    ['parquet'],
  ),
  refused('Set it as a property of the table.', ['iceberg.tables.write-props.*']),
  refused('The connector supports only the listed catalog and storage settings.', [
    'iceberg.catalog.*',
    'iceberg.hadoop.*',
    'iceberg.hadoop-conf-dir',
  ]),
]

export function commitBranchOf(config: IcebergConfig, props: Props, table: string): string {
  return props[`iceberg.table.${table}.commit-branch`] ?? config['iceberg.tables.default-commit-branch']
}
