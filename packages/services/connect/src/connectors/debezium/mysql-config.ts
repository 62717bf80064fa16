import { int, password, string } from '../../config/key.ts'
import type { ConfigDefOf, Props } from '../../config/read.ts'
import { type CaptureConfig, captureConfig, patterns, problemsOfCapture } from './config.ts'

export interface MySqlConfig extends CaptureConfig {
  readonly 'database.hostname': string
  readonly 'database.port': number
  readonly 'database.user': string
  readonly 'database.password': string | null
  readonly 'database.server.id': number
  readonly 'database.include.list': readonly string[]
  readonly 'database.exclude.list': readonly string[]
}

export const mySqlConfig: ConfigDefOf<MySqlConfig> = {
  ...captureConfig,
  'database.hostname': string('The address of the server.'),
  'database.port': int('The port of the server.', { default: 3306 }),
  'database.user': string('The name of a user who may read the tables and the binary log.'),
  'database.password': password('The password of the user.', { default: null }),
  'database.server.id': int('A number that no other server and no other client of the binary log has.'),
  'database.include.list': patterns('databases to read'),
  'database.exclude.list': patterns('databases to leave out'),
}

export function problemsOfMySql(config: MySqlConfig, props: Props): Readonly<Record<string, string>> {
  return problemsOfCapture(config, props, 'database')
}
