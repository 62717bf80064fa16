/** The settings of Apache Iceberg's own sink for Kafka Connect. */
import { atLeast, between } from '@ottla/base/config-def'
import { boolean, list, long, password, string } from '../../config/key.ts'
import { implemented, noEffect, type OtherSettings, refused } from '../../config/other-settings.ts'
import type { ConfigDefOf } from '../../config/read.ts'

export interface IcebergConfig {
  readonly 'iceberg.tables': readonly string[]
  readonly 'iceberg.tables.dynamic-enabled': boolean
  readonly 'iceberg.tables.route-field': string | null
  readonly 'iceberg.tables.auto-create-enabled': boolean
  readonly 'iceberg.tables.evolve-schema-enabled': boolean
  readonly 'iceberg.tables.schema-force-optional': boolean
  readonly 'iceberg.tables.schema-case-insensitive': boolean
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
  readonly 'ottla.diverged.log.behavior': string
  readonly 'ottla.expire.snapshots': boolean
}

const unset = { default: null } as const
const off = { default: false } as const
const duration = between(1, 2 ** 31 - 1)
const url = (text: string): string | null =>
  /^https?:\/\/[^@?#]+$/.test(text) && URL.canParse(text) ? null : 'Not an HTTP URL without a login and a query'

export const icebergConfig: ConfigDefOf<IcebergConfig> = {
  'iceberg.tables': list('The tables, such as `shop.orders`.', { default: [], importance: 'HIGH' }),
  'iceberg.tables.dynamic-enabled': boolean('Whether the route field has the name of the table.', off),
  'iceberg.tables.route-field': string('The field that chooses the table. Without it, all tables get a record.', unset),
  'iceberg.tables.auto-create-enabled': boolean('Whether to create missing tables and namespaces.', off),
  'iceberg.tables.evolve-schema-enabled': boolean('Whether new fields become columns. If not, they are omitted.', off),
  'iceberg.tables.schema-force-optional': boolean('Whether all new columns are optional.', off),
  'iceberg.tables.schema-case-insensitive': boolean('Whether the case of the names of fields does not matter.', off),
  'iceberg.tables.default-partition-by': string('The partitions of new tables, such as `day(at), bucket(id, 8)`.', {
    default: '',
  }),
  'iceberg.tables.default-commit-branch': string('The branch for the commits.', { default: 'main' }),
  'iceberg.tables.write-props.write.parquet.compression-codec': string(
    'The compression of data files. Default: that of the table, or zstd.',
    { ...unset, oneOf: ['zstd', 'snappy', 'gzip', 'uncompressed'] },
  ),
  'iceberg.control.commit.interval-ms': long('The interval between commits.', { default: 300_000, check: duration }),
  'iceberg.control.commit.timeout-ms': long('The timeout for catalog requests.', {
    default: 30_000,
    check: duration,
  }),
  'iceberg.catalog.uri': string('The address of the REST catalog, without `/v1`.', { check: url }),
  'iceberg.catalog.warehouse': string('The warehouse in the catalog.', unset),
  'iceberg.catalog.prefix': string('The part of paths after `/v1`, if the catalog does not tell it.', unset),
  'iceberg.catalog.token': password('A bearer token.', unset),
  'iceberg.catalog.credential': password('`CLIENT_ID:SECRET` for OAuth2.', unset),
  'iceberg.catalog.oauth2-server-uri': string('The token endpoint. Default: that of the catalog.', {
    ...unset,
    check: url,
  }),
  'iceberg.catalog.scope': string('The scope for OAuth2.', { default: 'catalog' }),
  'iceberg.catalog.rest.auth.type': string('The authentication. By default, it follows from the other settings.', {
    ...unset,
    oneOf: ['none', 'oauth2', 'sigv4'],
  }),
  'iceberg.catalog.rest.sigv4-enabled': boolean('Whether to sign requests to the catalog as for AWS.', off),
  'iceberg.catalog.rest.signing-name': string('The service for SigV4, such as `glue`.', { default: 'execute-api' }),
  'iceberg.catalog.rest.signing-region': string('The region for SigV4. Default: `client.region`.', unset),
  'iceberg.catalog.rest.access-key-id': string('The key for SigV4. Default: the credentials of the worker.', unset),
  'iceberg.catalog.rest.secret-access-key': password('The secret of the key for SigV4.', unset),
  'iceberg.catalog.client.region': string('The region of the bucket.', unset),
  'iceberg.catalog.s3.endpoint': string('The address of an S3-compatible server.', { ...unset, check: url }),
  'iceberg.catalog.s3.path-style-access': boolean('Whether the bucket is in the path, and not in the host.', unset),
  'iceberg.catalog.s3.access-key-id': string('The key for S3. Default: the credentials of the worker.', unset),
  'iceberg.catalog.s3.secret-access-key': password('The secret of the key for S3.', unset),
  'iceberg.catalog.s3.session-token': password('The session token of the key for S3.', unset),
  'ottla.buffer.bytes': long('A task commits early when its rows take about this much memory.', {
    default: 128 * 1024 * 1024,
    check: atLeast(1),
  }),
  'ottla.diverged.log.behavior': string(
    'What to do after a restore or failover if the table may already have some of the next records. `append` accepts duplicates.',
    { default: 'fail', oneOf: ['fail', 'append'] },
  ),
  'ottla.expire.snapshots': boolean('Whether to expire snapshots by `history.expire.*` of the table.', off),
}

const APPENDS = 'The connector only appends rows. For upserts, append the changes, and merge them with a query engine.'

export const otherIcebergSettings: readonly OtherSettings[] = [
  implemented('The properties of new tables.', ['iceberg.tables.auto-create-props.*']),
  implemented('For one table: its partitions, its branch, and the values of the route field that it gets.', [
    'iceberg.table.*.partition-by',
    'iceberg.table.*.commit-branch',
    'iceberg.table.*.route-regex',
  ]),
  implemented('Headers for the catalog, such as `X-Iceberg-Access-Delegation`.', ['iceberg.catalog.header.*']),
  noEffect('There is no control topic and no coordinator. The offsets are in the table.', [
    'iceberg.control.topic',
    'iceberg.control.group-id-prefix',
    'iceberg.control.commit.threads',
    'iceberg.connect.group-id',
    'iceberg.coordinator.*',
    'iceberg.kafka.*',
  ]),
  noEffect('The catalog needs no name.', ['iceberg.catalog']),
  refused(APPENDS, ['iceberg.tables.default-id-columns', 'iceberg.table.*.id-columns', 'iceberg.tables.cdc-field']),
  refused(APPENDS, ['iceberg.tables.upsert-mode-enabled'], ['false']),
  refused('Use a REST catalog. Glue, Nessie and Hive have such an interface.', ['iceberg.catalog.type'], ['rest']),
  refused('Use a REST catalog.', ['iceberg.catalog.catalog-impl'], ['org.apache.iceberg.rest.RESTCatalog']),
  refused(
    'The files are in S3, or on a server with its interface.',
    ['iceberg.catalog.io-impl'],
    ['org.apache.iceberg.aws.s3.S3FileIO', 'org.apache.iceberg.io.ResolvingFileIO'],
  ),
  refused('The files are Parquet.', ['iceberg.tables.write-props.write.format.default'], ['parquet']),
  refused('Set it as a property of the table.', ['iceberg.tables.write-props.*']),
  refused('The connector follows only the listed settings of catalogs and storage.', [
    'iceberg.catalog.*',
    'iceberg.hadoop.*',
    'iceberg.hadoop-conf-dir',
  ]),
]
