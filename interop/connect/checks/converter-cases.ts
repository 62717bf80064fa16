// Values and bytes for the converters of Apache Kafka. Bytes are strings with one character for each byte.
import type { TransformCase } from './transform-cases.ts'

const logical = (type: string, name: string): string =>
  `"type":"${type}","name":"org.apache.kafka.connect.data.${name}","version":1`
const DECIMAL = `${logical('bytes', 'Decimal')},"parameters":{"scale":"2"}`
const STRUCT = '"type":"struct","fields":[{"field":"n","type":"int32","optional":true,"default":5}]'

const envelope = (schema: string, payload: string): string => `{"schema":{${schema}},"payload":${payload}}`
const of = (type: string, ...payloads: readonly string[]): string[] =>
  payloads.map((payload) => envelope(`"type":"${type}","optional":true`, payload))
const data = (...all: readonly (string | null)[]): object[] => all.map((one) => ({ data: one }))
const bytes = (...all: readonly (string | null)[]): object[] => all.map((one) => ({ bytes: one }))

const SCALARS = [
  ...of('int8', '-128'),
  ...of('int64', '9223372036854775807'),
  ...of('double', '0.1'),
  ...of('boolean', 'true'),
  ...of('string', '"a \\"\\u00e9\\""', '""', 'null'),
  null,
]

const VALUES = [
  ...SCALARS,
  ...of('float', '1.5'),
  ...of('bytes', '"AP8="'),
  envelope(DECIMAL, '"+y4="'),
  envelope(DECIMAL, '"AIAAAAAAAAAB"'),
  envelope(logical('int32', 'Date'), '-1'),
  envelope(logical('int32', 'Time'), '86399999'),
  envelope(logical('int64', 'Timestamp'), '-1'),
  envelope('"type":"array","items":{"type":"int32","optional":true}', '[1,null]'),
  envelope('"type":"map","keys":{"type":"string"},"values":{"type":"int32","optional":true,"default":5}', '{"a":null}'),
  envelope('"type":"map","keys":{"type":"int32"},"values":{"type":"string"}', '[[1,"a"]]'),
  envelope(STRUCT, '{"n":null}'),
  '{"schema":null,"payload":{"a":[1,2.5,null,9007199254740993]}}',
]

const TIMES = [
  envelope(logical('int32', 'Date'), '19675'),
  envelope(logical('int32', 'Time'), '86399999'),
  envelope(logical('int64', 'Timestamp'), '1700000000123'),
]

const WRONG = [
  '{"a":1}',
  '{"schema":null,"payload":1,"more":2}',
  '{',
  envelope('"type":"int32"', 'null'),
  envelope('"type":"int128"', '1'),
  envelope('"type":"array"', '[]'),
]

export const inputs: Readonly<Record<string, readonly object[]>> = {
  json: [...data(...VALUES), ...bytes(...VALUES, ...WRONG, envelope(STRUCT, '{}'), envelope(DECIMAL, '12.34'))],
  plain: [...data(...VALUES), ...bytes('{"n":null}', '{"n":1,"more":2}', '9007199254740993', 'null', 'x', null)],
  strings: [...data(...SCALARS), ...bytes('a', '', 'Ã©', 'ÿ', null)],
  binary: [...data(...of('bytes', '"AP8="', 'null'), ...of('string', '"a"')), ...bytes('\0ÿ', null)],
  headers: [
    ...data(...SCALARS, ...TIMES, ...VALUES.filter((one) => one?.includes('array'))),
    ...bytes('a', '', 'true', '-128', '32768', '9223372036854775807', '2023-11-14', '2023-11-14T22:13:20.123Z', null),
  ],
  ...Object.fromEntries(
    Object.entries({
      int16: '-2',
      int32: '-2',
      int64: '-9223372036854775808',
      float: '1.5',
      double: '0.1',
      boolean: 'true',
    }).map(([type, payload]) => [
      type,
      [
        ...data(...of(type, payload, 'null'), ...of('string', '"1"')),
        ...bytes('\x01', '?ÿ', '?À\0\0', '?ø\0\0\0\0\0\x01', null),
      ],
    ]),
  ),
}

type Case = TransformCase & { readonly inputs: string }

const one = (name: string, list: string, config: Case['config'] = {}): Case => ({
  name: `org.apache.kafka.connect.${name}Converter`,
  config,
  inputs: list,
})

export const cases: readonly Case[] = [
  one('json.Json', 'json'),
  one('json.Json', 'json', { 'decimal.format': 'NUMERIC', 'replace.null.with.default': 'false' }),
  one('json.Json', 'plain', { 'schemas.enable': 'false' }),
  one('json.Json', 'plain', { 'schema.content': `{${STRUCT},"optional":true}` }),
  one('storage.String', 'strings'),
  one('storage.SimpleHeader', 'headers'),
  one('converters.ByteArray', 'binary'),
  one('converters.Short', 'int16'),
  one('converters.Integer', 'int32'),
  one('converters.Long', 'int64'),
  one('converters.Float', 'float'),
  one('converters.Double', 'double'),
  one('converters.Boolean', 'boolean'),
]
