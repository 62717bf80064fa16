import { type Logger, silentLogger } from '@ottla/base'
import { type ConfigDefOf, type Props, readConfig } from '../../config/read.ts'
import type { Schema } from '../../data/schema.ts'
import { type CaptureConfig, type CaptureContext, captureConfig } from './config.ts'
import type { CapturedColumn, CapturedTable } from './envelope.ts'
import { TableFilter } from './table-filter.ts'

const REQUIRED = {
  'topic.prefix': 'shop',
  'database.hostname': 'db',
  'database.user': 'shop',
  'database.dbname': 'db',
  'database.server.id': '1',
}

export type TestContext<C extends CaptureConfig> = CaptureContext<C> & { readonly logged: string[]; offsetOf(): null }

export function contextOf<C extends CaptureConfig>(def: ConfigDefOf<C>, settings: Props = {}): TestContext<C> {
  const props = { ...REQUIRED, ...settings }
  const logged: string[] = []
  const logger: Logger = {
    ...silentLogger,
    log: (_level, message, fields) => void logged.push(`${message} ${JSON.stringify(fields)}`),
  }
  return { config: readConfig(def, props) as C, props, logger, logged, offsetOf: () => null }
}

/** A column of strings or of int32. */
export function columnOf(name: string, schema: Schema = { type: 'string' }): CapturedColumn {
  const isText = schema.type === 'string'
  const declared = { type: isText ? 'text' : 'int4', length: null, scale: null }
  return { name, schema, declared, read: isText ? String : Number, unavailable: 'unavailable', empty: isText ? '' : 0 }
}

/** The table `shop.goods`. Its first column is the primary key. */
export function goodsOf(
  source: Schema,
  columns: readonly CapturedColumn[] = [columnOf('id')],
  context: CaptureContext = contextOf(captureConfig),
): CapturedTable {
  return new TableFilter(context, source, [], []).capture(['shop', 'goods'], columns, [columns[0]!.name], (one) => one)
}
