/** Makes up records, for tries and demonstrations. The settings are those of Confluent's data generator. */

import { int, long, string } from '../config/key.ts'
import { refused } from '../config/other-settings.ts'
import { type Connector, sourceConnector } from '../connector.ts'
import { fieldOf, type Schema, struct } from '../data/schema.ts'
import { pause } from '../timers.ts'

interface Kind {
  readonly key: string
  readonly schema: Schema
  readonly make: (n: number) => Readonly<Record<string, unknown>>
}

const STRING: Schema = { type: 'string' }
const INT: Schema = { type: 'int32' }
const LONG: Schema = { type: 'int64' }
const REGIONS = ['north', 'east', 'south', 'west']

const pick = <T>(choices: readonly T[]): T => choices[Math.floor(Math.random() * choices.length)]!
const upTo = (limit: number): number => 1 + Math.floor(Math.random() * limit)

const KINDS: Readonly<Record<string, Kind>> = {
  users: {
    key: 'userid',
    schema: struct({ registertime: LONG, userid: STRING, regionid: STRING, gender: STRING }, { name: 'ksql.users' }),
    make: () => ({
      registertime: Date.now(),
      userid: `User_${upTo(9)}`,
      regionid: `Region_${upTo(9)}`,
      gender: pick(['MALE', 'FEMALE', 'OTHER']),
    }),
  },
  pageviews: {
    key: 'viewtime',
    schema: struct({ viewtime: LONG, userid: STRING, pageid: STRING }, { name: 'ksql.pageviews' }),
    make: () => ({ viewtime: Date.now(), userid: `User_${upTo(9)}`, pageid: `Page_${upTo(99)}` }),
  },
  ratings: {
    key: 'rating_id',
    schema: struct(
      { rating_id: LONG, user_id: INT, stars: INT, route_id: INT, rating_time: LONG, channel: STRING, message: STRING },
      { name: 'ksql.ratings' },
    ),
    make: (n) => ({
      rating_id: n + 1,
      user_id: upTo(20),
      stars: upTo(5),
      route_id: upTo(9999),
      rating_time: Date.now(),
      channel: pick(['ios', 'android', 'web']),
      message: pick(['on time', 'too late', 'friendly crew', 'never again']),
    }),
  },
  orders: {
    key: 'orderid',
    schema: struct(
      { ordertime: LONG, orderid: INT, itemid: STRING, orderunits: { type: 'double' }, region: STRING },
      { name: 'ksql.orders' },
    ),
    make: (orderid) => ({
      ordertime: Date.now(),
      orderid,
      itemid: `Item_${upTo(999)}`,
      orderunits: upTo(1000) / 100,
      region: pick(REGIONS),
    }),
  },
}

export const generated: Connector = sourceConnector({
  class: 'io.confluent.kafka.connect.datagen.DatagenConnector',
  version: '1.0.0',
  config: {
    'kafka.topic': string('The topic to write records to.'),
    quickstart: string('The kind of sample data to generate.', { oneOf: Object.keys(KINDS) }),
    'schema.keyfield': string("The field to use as the record key. Default: the quickstart's key field.", {
      default: '',
    }),
    'max.interval': long('The maximum interval between records, in ms.', { default: 500 }),
    iterations: int('The number of records to generate. -1: unlimited.', { default: -1 }),
  },
  otherSettings: [
    refused('Choose a quickstart.', ['schema.string', 'schema.filename']),
    refused('The records are different in each run.', ['random.seed']),
  ],
  validate: ({ quickstart, 'schema.keyfield': key }) =>
    key === '' || fieldOf(KINDS[quickstart]!.schema, key) !== undefined
      ? {}
      : { 'schema.keyfield': 'The records of this quickstart have no such field' },
  async *read({ config, offsetOf, signal }) {
    const { key: usual, schema, make } = KINDS[config.quickstart]!
    const key = config['schema.keyfield'] || usual
    const source = { quickstart: config.quickstart }
    const keySchema = fieldOf(schema, key)!.schema
    const first = Number(offsetOf(source)?.['count'] ?? 0)
    for (let n = first; !signal.aborted && (config.iterations < 0 || n < config.iterations); n++) {
      const value = make(n)
      const offset = { count: n + 1 }
      yield { topic: config['kafka.topic'], key: value[key], keySchema, value, valueSchema: schema, source, offset }
      await pause(Math.random() * config['max.interval'], signal)
    }
  },
})
