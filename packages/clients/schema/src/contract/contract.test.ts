import { describe, expect, it } from 'vitest'
import { formats } from '../formats.ts'
import { withBudget } from '../work.ts'
import { compileCel } from './cel.ts'
import { fieldsOf, mapFields } from './fields.ts'
import { compileJsonata } from './jsonata.ts'
import { type Rule, rulesFor } from './rule-set.ts'

const knownOf = (schemaType: string, schema: unknown, references: { name: string; schema: string }[] = []) => ({
  schemaType,
  schema: formats[schemaType]!.parse(typeof schema === 'string' ? schema : JSON.stringify(schema), references),
})
const cel = (expr: string): Rule =>
  rulesFor({ domainRules: [{ name: 'r', kind: 'CONDITION', type: 'CEL', expr }] }, 'WRITE')[0]!

describe('classified fields', () => {
  const cases = [
    {
      known: knownOf(
        'AVRO',
        { type: 'record', name: 'a.Top', fields: [{ name: 'all', type: { type: 'array', items: ['null', 'a.In'] } }] },
        [
          {
            name: 'a.In',
            schema:
              '{"type":"record","name":"a.In","fields":[{"name":"mail","type":"string","confluent:tags":["PII"]},{"name":"next","type":["null","In"]}]}',
          },
        ],
      ),
      name: 'a.In.mail',
    },
    {
      known: knownOf('JSON', { properties: { all: { items: { allOf: [{ $ref: 'in' }, { $ref: 'in' }] } } } }, [
        {
          name: 'in',
          schema: '{"properties":{"mail":{"type":"string","confluent:tags":["PII"]},"next":{"$ref":"#"}}}',
        },
      ]),
      name: '$.all.mail',
    },
    {
      known: knownOf('PROTOBUF', 'syntax = "proto3"; package a; import "in"; message Top { repeated In all = 1; }', [
        {
          name: 'in',
          schema:
            'syntax = "proto3"; package a; message In { string mail = 1 [(confluent.field_meta) = { tags: ["PII"] }]; In next = 2; }',
        },
      ]),
      name: 'a.In.mail',
    },
  ]

  it.each(cases)('are found in references and recursive types of $known.schemaType', ({ known, name }) => {
    expect(fieldsOf({ known }).find(({ tags }) => tags.includes('PII'))?.fullName).toBe(name)
    const value = (mail: string): object => ({ all: [{ mail, next: { mail, next: null } }] })
    expect(
      mapFields({ known }, value('a'), (one, { tags }) => (tags.includes('PII') ? `${String(one)}!` : one)),
    ).toEqual(value('a!'))
  })

  it.each([
    ['a.In.*', true],
    ['**.mail', true],
    ['a.I?.mail', true],
    ['*.mail', false],
    ['a?In.mail', false],
  ])('%s in the metadata matches: %s', (pattern, expected) => {
    const known = { ...cases[0]!.known, metadata: { tags: { [pattern]: ['X'] } } }
    expect(fieldsOf({ known }).some(({ tags }) => tags.includes('X'))).toBe(expected)
  })
})

describe('CEL', () => {
  const types = {
    n: 'int',
    d: 'double',
    big: 'long',
    none: ['null', 'string'],
    s: 'string',
    all: { type: 'array', items: 'int' },
    at: { type: 'long', logicalType: 'timestamp-micros' },
  }
  const known = knownOf('AVRO', {
    type: 'record',
    name: 'R',
    fields: Object.entries(types).map(([name, type]) => ({ name, type })),
  })
  const value = {
    n: 7,
    d: 2,
    big: 2n ** 53n + 1n,
    none: null,
    s: 'a;b',
    all: Array.from({ length: 1000 }, (_, at) => at),
    at: 1_000_001,
  }
  const check = (expr: string): unknown =>
    withBudget('the rule', () => compileCel(cel(expr))({ known }, value), 5_000_000)

  it.each([
    'message.n / 2 == 3 && message.d / 4.0 == 0.5',
    'message.big == 9007199254740993 && message.big != 9007199254740992',
    'message.none == null && !has(message.none) && !has(message.other)',
    `message.s == "a;b" && message.s == 'a;b'`,
    'message.n > 100 ; false',
    'message.at == timestamp("1970-01-01T00:00:01.000001Z")',
    'message.all.map(x, x + 1).all(x, x > 0) && size(message.all) == 1000',
    '"a@b.example".isEmail() && !"a@".isEmail() && "::1".isIpv6() && !"1.2.3.256".isIpv4()',
    'message.s.replace(";", "").upperAscii() == "AB" && strings.quote("a").size() == 3',
    `!"${'a'.repeat(50)}!".matches("^(a+)+$")`,
  ])('%s', (expr) => {
    expect(check(expr)).toBe(value)
  })

  it.each([
    ['message.other == null', 'other'],
    ['message.d + 1 == 3', 'no matching overload'],
    ['message.all.all(a, message.all.all(b, message.all.all(c, true))) || true', 'exceeded the work limit'],
    [`size(["aa"]${'.map(a, a + a)'.repeat(40)}) > 0`, 'exceeded the work limit'],
    [`[1]${'.map(a, [a, a])'.repeat(60)}.all(a, a == a)`, 'exceeded the work limit'],
    [`size(["${'a'.repeat(3000)}"].map(a, a.replace("a", a))) > 0`, 'exceeded the work limit'],
    ['"a".replace("", "", 1000000) == "a"', 'exceeded the work limit'],
    ['message.all.all(a, message.at.getHours("Europe/Paris") >= 0)', 'exceeded the work limit'],
    ['message.all.all(a, "%f".format([1.0]) != "")', 'exceeded the work limit'],
    [`message.all.all(a, ${'missing || '.repeat(10)}true)`, 'exceeded the work limit'],
    ['message.all.all(a, !"0".matches(r"(?i)[a-\\x{ffff}]" + string(a)))', 'exceeded the work limit'],
    [`${'('.repeat(100)}true${')'.repeat(100)}`, 'nests brackets'],
  ])('fails: %#', (expr, reason) => {
    expect(() => check(expr)).toThrow(reason)
  })
})

describe('JSONata', () => {
  const run = (expr: string): Promise<unknown> => compileJsonata({ ...cel('true'), expr })({ s: `${'a'.repeat(50)}!` })

  it('has patterns with linear time', async () => {
    expect(await run('[$contains(s, /^(a+)+$/), $replace("a1B2", /([a-z])\\d/i, "$1"), $pad("a", -3, "0")]')).toEqual([
      false,
      'aB',
      '00a',
    ])
  })

  it.each([
    ['$substring(?, 1, 2)("abcd")', 'bc'],
    ['$map([1, 2], $string)', ['1', '2']],
    ['$sum([1..1000].$length($$.s))', 51_000],
    ['$contains(a ?? b ?? (c ?: s), /(?:a)!/)', true],
    ['$fromMillis(0, "[Y0001]-[M,2]")', '1970-01'],
  ])('evaluates %s', async (expr, expected) => {
    expect(await run(expr)).toEqual(expected)
  })

  it('rejects default operators that would take exponential time to parse', async () => {
    const nested = `${'('.repeat(15)}1${') ?? 1'.repeat(15)}`
    expect(() => run(nested)).toThrow('too many default operators')
    await expect(run(`"${nested}" ~> $eval`)).rejects.toThrow('too many default operators')
  })

  it('lets the event loop turn, and fails only the expensive record', async () => {
    const migrate = compileJsonata({
      ...cel('true'),
      expr: '($f := function($n) { $n = 0 ? 0 : $f($n - 1) }; [$f(n), $f(n)])',
    })
    let hasTurned = false
    setTimeout(() => (hasTurned = true), 0)
    const results = await Promise.allSettled([migrate({ n: -1 }), migrate({ n: 1000 })])
    expect(results).toMatchObject([{ status: 'rejected' }, { value: [0, 0] }])
    expect(hasTurned).toBe(true)
  })

  it.each([
    '($f := function($n) { $f($n + 1) }; $f(0))',
    '($f := function($s) { $f($s & $s) }; $f("a"))',
    '$string($reduce([1..80], function($a, $b) { {"a": $a, "b": $a} }))',
    '$pad("", 500000000)',
    '$length($join([1..20000].$string(), $pad("", 90000)))',
    '$replace($pad("", 90000), " ", $pad("", 90000))',
    '$count($reduce([1..20000], $append))',
    '$fromMillis(1, "[Y,999999999]")',
    '$count($match($pad("", 3000, "a"), /a*b|a/))',
  ])('ends %s', async (expr) => {
    await expect(run(expr)).rejects.toThrow('exceeded the work limit')
  })
})
