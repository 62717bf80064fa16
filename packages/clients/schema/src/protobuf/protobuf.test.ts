import { describe, expect, it } from 'vitest'
import { protobufFormat } from './protobuf.ts'
import { WELL_KNOWN_FILES } from './well-known.ts'

const file = (...lines: string[]): string => `syntax = "proto3";\npackage shop;\n\n${lines.join('\n')}\n`
const order = (...fields: string[]): string => file('message Order {', ...fields.map((one) => `  ${one}`), '}')

/** Reader, writer, and the rules that the reader breaks. */
const cases: readonly [string, string, string, readonly string[]][] = [
  ['a new field', order('string id = 1;', 'int32 a = 2;'), order('string id = 1;'), []],
  ['another name', order('string key = 1;'), order('string id = 1;'), []],
  ['a similar type', order('int64 a = 1;'), order('bool a = 1;'), []],
  ['another type', order('string a = 1;'), order('int32 a = 1;'), ['FIELD_SCALAR_KIND_CHANGED #/Order/1']],
  [
    'a list of numbers',
    order('repeated int32 a = 1;'),
    order('int32 a = 1;'),
    ['FIELD_NUMERIC_LABEL_CHANGED #/Order/1'],
  ],
  ['a list of strings', order('repeated string a = 1;'), order('string a = 1;'), []],
  ['another package', 'syntax = "proto3"; message Order {}', order(), ['PACKAGE_CHANGED #/']],
  ['a missing message', file('message Bill {}'), order(), ['MESSAGE_REMOVED #/Order']],
  [
    'a map of other values',
    order('map<string, int32> a = 1;'),
    order('map<string, string> a = 1;'),
    ['FIELD_SCALAR_KIND_CHANGED #/Order/1/2'],
  ],
  [
    'several fields in a new oneof',
    order('oneof x { int32 a = 1; int32 b = 2; }'),
    order('int32 a = 1;', 'int32 b = 2;'),
    ['MULTIPLE_FIELDS_MOVED_TO_ONEOF #/Order/x'],
  ],
  [
    'a renamed oneof',
    order('oneof y { int32 a = 1; int32 b = 2; }'),
    order('oneof x { int32 a = 1; int32 b = 2; }'),
    [],
  ],
  [
    'a renamed, smaller oneof',
    order('oneof y { int32 a = 1; }'),
    order('oneof x { int32 a = 1; int32 b = 2; }'),
    ['ONEOF_FIELD_REMOVED #/Order/y'],
  ],
  ['one field in a new oneof', order('oneof x { int32 a = 1; }'), order('int32 a = 1;'), []],
  ['a message inside itself', order('Order a = 1;'), order('Order a = 1;'), []],
]

describe('Protobuf', () => {
  it.each(cases)('reads data with %s', (_, reader, writer, rules) => {
    const [now, old] = [reader, writer].map((text) => protobufFormat.parse(text, []))
    expect(now!.problemsReading(old!).map(({ rule, path }) => `${rule} ${path}`)).toEqual(rules)
  })

  it('knows the files that clients do not register', () => {
    for (const [path, text] of Object.entries(WELL_KNOWN_FILES)) {
      protobufFormat.parse(text, [])
      protobufFormat.parse(`syntax = "proto3"; import "${path}";`, [])
    }
    const imports =
      'import "google/type/money.proto"; import "google/type/datetime.proto"; import "google/type/color.proto";'
    const fields = 'google.type.Money price = 1; google.type.DateTime at = 2; google.type.Color color = 3;'
    const { text } = protobufFormat.parse(`syntax = "proto3"; ${imports} message Order { ${fields} }`, [])
    expect(text).toContain('google.type.Money price = 1;')
  })

  it('preserves all significant information in the descriptor', () => {
    const text = file(
      'import "google/protobuf/timestamp.proto";',
      '',
      'message Order {',
      '  reserved 9;',
      '  optional string id = 1;',
      '  google.protobuf.Timestamp at = 2;',
      '  map<string, Order.Line> lines = 3;',
      '  oneof paid {',
      '    int64 cents = 4 [deprecated = true];',
      '    Order.Way way = 5;',
      '  }',
      '  message Line {',
      '    repeated double prices = 1;',
      '  }',
      '  enum Way {',
      '    CASH = 0;',
      '  }',
      '}',
    )
    const parsed = protobufFormat.parse(text, [])
    expect(parsed.normalized).toBe(text)
    expect(protobufFormat.parse(parsed.textAs('serialized')!, []).text).toBe(text)
  })

  it('normalizes the order of options', () => {
    const options = ['option java_package = "shop";', 'option go_package = "shop";']
    const normalized = (lines: string[]): string => protobufFormat.parse(file(lines.join('')), []).normalized
    expect(normalized(options)).toBe(normalized(options.toReversed()))
  })

  it.each([
    ['message A {', 'not a valid .proto file'],
    [order('Bill a = 1;'), 'no such Type or Enum'],
    [file('import "bill.proto";'), 'the schema imports "bill.proto", but has no reference with that name'],
  ])('rejects %.40j', (text, reason) => {
    expect(() => protobufFormat.parse(text, [])).toThrow(reason)
  })
})
