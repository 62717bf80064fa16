/** Plans connectors for the address of a database, web server or file. */
import { open, stat } from 'node:fs/promises'
import { basename, resolve } from 'node:path'
import { ConfigError } from '../errors.ts'
import { planForDatabase } from './database-plan.ts'
import { planForIceberg } from './iceberg-plan.ts'
import { planForMongoDb } from './mongodb-plan.ts'
import { type Plan, type PlanOptions, safeName, sharedFormat, textConverterProps } from './plan.ts'
import { describeLostKeys } from './rows.ts'
import { planForWeb } from './web-plan.ts'

const SQLITE_MAGIC = 'SQLite format 3\0'
const OTHER_SYSTEMS_ADVICE =
  'For other systems, write the settings yourself: `ottla connect create NAME connector.class=CLASS KEY=VALUE`'

/** Throws an actionable ConfigError. */
export async function plansFor(address: string, options: PlanOptions): Promise<readonly Plan[]> {
  const url = address.replace(/^jdbc:/, '')
  if (/^mongodb(\+srv)?:/.test(url)) return await planForMongoDb(url, options)
  if (/^iceberg\+https?:\/\//.test(url)) return await planForIceberg(url.slice('iceberg+'.length), options)
  if (/^iceberg[+:]/.test(url)) {
    throw new ConfigError(
      'specify the URL of a REST catalog, such as iceberg+https://HOST/PATH. The catalog provides the bucket',
    )
  }
  const isDatabase = /^(postgres(ql)?|mysql|mariadb|sqlite):/.test(url)
  if (isDatabase || (!url.includes('://') && (await isSqlite(url)))) {
    return await planForDatabase(isDatabase ? url : `sqlite:${url}`, options)
  }
  if (options.tables.length > 0) throw new ConfigError(`--tables applies only to databases, and ${address} is not one`)
  if (/^https?:\/\//.test(url)) return await planForWeb(url, options)
  if (url.includes('://')) {
    throw new ConfigError(
      `the address must begin with postgres://, mysql://, mongodb://, sqlite:, iceberg+http:// or http://, or be the path of a file. ${OTHER_SYSTEMS_ADVICE}`,
    )
  }
  return [await planForFile(resolve(url), options)]
}

async function planForFile(file: string, options: PlanOptions): Promise<Plan> {
  const { topics } = options
  const name = safeName(basename(file).replace(/(?<=.)\.\w+$/, ''))
  const common = { file, ...textConverterProps(sharedFormat(options)) }
  if (topics.length > 0) {
    return {
      name: `${safeName(topics[0]!)}-to-${name}`,
      topics: [],
      summary: topics.map(
        (topic) => `topic ${topic} → ${file}   a line for each record${describeLostKeys(topic, options)}`,
      ),
      config: {
        'connector.class': 'org.apache.kafka.connect.file.FileStreamSinkConnector',
        topics: topics.join(','),
        ...common,
      },
    }
  }
  const found = await stat(file).catch(() => null)
  if (found?.isFile() !== true) {
    throw new ConfigError(`file ${file} does not exist. To write a topic into a new file, add --topics orders`)
  }
  return {
    name,
    topics: [name],
    summary: [`${file} → topic ${name}   a record for each line, also for new ones`],
    config: { 'connector.class': 'org.apache.kafka.connect.file.FileStreamSourceConnector', topic: name, ...common },
  }
}

async function isSqlite(path: string): Promise<boolean> {
  const file = await open(path).catch(() => null)
  if (file === null) return false
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(SQLITE_MAGIC.length))
    return buffer.toString('latin1', 0, bytesRead) === SQLITE_MAGIC
  } catch {
    // The path is a directory.
    return false
  } finally {
    await file.close()
  }
}
