import { int, password, string } from '../../config/key.ts'
import type { ConfigDefOf } from '../../config/read.ts'
import { type CaptureConfig, captureConfig, patterns, problemsOfLists } from './config.ts'

export interface MySqlConfig extends CaptureConfig {
  readonly 'database.hostname': string
  readonly 'database.port': number
  readonly 'database.user': string
  readonly 'database.password': string | null
  readonly 'database.server.id': number
  readonly 'database.include.list': readonly string[]
  readonly 'database.exclude.list': readonly string[]
  readonly 'snapshot.mode': string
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
  'snapshot.mode': string(
    'When the connector reads whole tables before it follows the log. initial: once. when_needed: also if the server has removed the log.',
    { default: 'initial', oneOf: ['initial', 'always', 'initial_only', 'no_data', 'never', 'when_needed'] },
  ),
}

export function problemsOfMySql(config: MySqlConfig): Readonly<Record<string, string>> {
  return problemsOfLists({ ...config }, ['database', 'table', 'column'])
}
