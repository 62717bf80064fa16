/** Queries over declared streams and tables. The records come a minute apart. */
import { expect, it } from 'vitest'
import { askDeclared, type Given } from '../ask.test-support.ts'

const SOURCES = [
  'stream orders (id int key, buyer string, total double, items array<string>, counts array<int>, home struct<city string, zip int>)',
  'stream payments (id string key, order_id int, paid int)',
  'table buyers (name string primary key, city string, age int)',
  'table scores (name string primary key, score int)',
  'table cities (city string primary key, land string)',
]
  .map((one) => `create ${one} with (kafka_topic = '${one.split(' ')[1]}', value_format = 'json');`)
  .join('\n')

const ask = (query: string, ...records: Given[]) => askDeclared(SOURCES, query, records)
const values = (rows: readonly object[]): unknown[] => rows.map((row) => Object.values(row) as unknown)
const names = async (query: string): Promise<string> =>
  (await ask(query)).columns.map(({ name, role }) => (role === 'key' ? `${name} key` : name)).join(', ')

it.each([
  ['select total * 2, id, home->city, total + 1 from orders', 'KSQL_COL_0, ID key, CITY, KSQL_COL_1'],
  ['select id as a, as_value(id) as `b`, home->* from orders', 'A key, b, CITY, ZIP'],
  ['select * from payments partition by order_id', 'ORDER_ID key, PAID, ID'],
  ['select * from payments partition by paid + 1', 'KSQL_COL_0 key, ORDER_ID, PAID, ID'],
  ['select * from payments partition by null', 'ORDER_ID, PAID, ID'],
  ['select * from buyers b join scores s on b.name = s.name', 'B_NAME key, B_CITY, B_AGE, S_NAME, S_SCORE'],
  ['select s.*, age from buyers b join scores s on b.name = s.name', 'S_NAME key, S_SCORE, AGE'],
  ['select o.id, p.id, paid from orders o join payments p within 1 hour on o.id = order_id', 'O_ID key, P_ID, PAID'],
  [
    'select * from buyers b full join scores s on b.name = s.name',
    'ROWKEY key, B_NAME, B_CITY, B_AGE, S_NAME, S_SCORE',
  ],
  [
    'select o.buyer, windowstart, count(*) from orders o window session (1 hour) group by buyer',
    'BUYER key, WINDOWSTART, KSQL_COL_0',
  ],
])('%s has the columns %s', async (query, columns) => {
  expect(await names(query)).toBe(columns)
})

it('makes a row for each item of arrays', async () => {
  const order: Given = ['orders', { id: 1, items: ['mug', 'pot'], counts: [2] }]
  const { rows } = await ask('select id, ucase(explode(items)), explode(counts) from orders', order, [
    'orders',
    { id: 2 },
  ])
  expect(values(rows)).toEqual([
    [1, 'MUG', 2],
    [1, 'POT', null],
  ])
})

const order = (id: number): Given => ['orders', { id }]
const payment = (id: number): Given => ['payments', { id: `p${id}`, order_id: id }]

it.each([
  ['join', '2 minutes', [[1, 1]]],
  [
    'join',
    '(0 minutes, 3 minutes)',
    [
      [1, 1],
      [2, 2],
    ],
  ],
  ['join', '(3 minutes, 0 minutes)', []],
  [
    'left join',
    '2 minutes',
    [
      [1, null],
      [2, null],
      [1, 1],
    ],
  ],
  [
    'left join',
    '2 minutes grace period 0 seconds',
    [
      [1, 1],
      [2, null],
    ],
  ],
  [
    'right join',
    '(0 minutes, 2 minutes) grace period 0 seconds',
    [
      [1, 1],
      [null, 3],
      [null, 2],
    ],
  ],
  [
    'full outer join',
    '2 minutes grace period 0 seconds',
    [
      [1, 1],
      [2, null],
      [null, 3],
      [null, 2],
    ],
  ],
])('two streams: %s within %s', async (join, within, expected) => {
  const records = [order(1), order(2), payment(1), payment(3), payment(2), order(7), payment(8), order(9), payment(10)]
  const { rows } = await ask(
    `select o.id, order_id + 0 from orders o ${join} payments p within ${within} on o.id = order_id where coalesce(o.id, order_id) < 7`,
    ...records,
  )
  // The key column has the key of the join, also without a row of its own.
  expect(values(rows)).toEqual(join.startsWith('right') ? expected.map(([, id]) => [id, id]) : expected)
})

it('joins a stream with the row that a table has at that time', async () => {
  const buy = (id: number): Given => ['orders', { id, buyer: 'ann' }]
  const { rows } = await ask(
    'select id, age from orders left join buyers on buyer = name',
    buy(1),
    ['buyers', { name: 'ann', age: 30 }],
    buy(2),
    ['buyers', { name: 'ann' }, true],
    buy(3),
  )
  expect(values(rows)).toEqual([
    [1, null],
    [2, 30],
    [3, null],
  ])
})

it.each([
  ['join', [['ann', 30, 5]]],
  [
    'left join',
    [
      ['ann', 30, 5],
      ['bob', 40, null],
    ],
  ],
  [
    'right join',
    [
      ['ann', 30, 5],
      ['cy', null, 7],
    ],
  ],
  [
    'full join',
    [
      ['ann', 30, 5],
      ['bob', 40, null],
      ['cy', null, 7],
    ],
  ],
])('two tables: %s', async (join, expected) => {
  const { rows } = await ask(
    `select ${join === 'full join' ? 'rowkey' : 'b.name'}, age, score from buyers b ${join} scores s on b.name = s.name order by 1`,
    ['buyers', { name: 'ann', age: 30 }],
    ['buyers', { name: 'bob', age: 40 }],
    ['scores', { name: 'ann', score: 5 }],
    ['scores', { name: 'bob', score: 6 }],
    ['scores', { name: 'cy', score: 7 }],
    ['scores', { name: 'bob' }, true],
  )
  expect(values(rows)).toEqual(expected)
})

it('joins tables on a foreign key, and follows changes of both', async () => {
  const { changes } = await ask(
    'select name, land from buyers b join cities c on b.city = c.city',
    ['buyers', { name: 'ann', city: 'Oslo' }],
    ['cities', { city: 'Oslo', land: 'NO' }],
    ['cities', { city: 'Oslo', land: 'Norway' }],
    ['buyers', { name: 'ann', city: 'Rome' }],
  )
  expect(values(changes)).toEqual([
    ['ann', 'NO'],
    ['ann', 'Norway'],
    ['ann', 'Norway', true],
  ])
})

it('moves a row of a table from one group to another', async () => {
  const { rows } = await ask(
    'select city, count(*), sum(age), collect_list(name) from buyers where age < 99 group by city',
    ['buyers', { name: 'ann', city: 'Oslo', age: 30 }],
    ['buyers', { name: 'bob', city: 'Oslo', age: 40 }],
    ['buyers', { name: 'cy', city: 'Rome', age: 50 }],
    ['buyers', { name: 'ann', city: 'Rome', age: 31 }],
    ['buyers', { name: 'cy' }, true],
  )
  expect(values(rows)).toEqual([
    ['Oslo', 1, 40, ['bob']],
    ['Rome', 1, 31, ['ann']],
  ])
})

it.each([
  ['sum(total)', 0.6000000000000001],
  ['sum(id) / count(*)', 2],
  ['avg(id)', 2.5],
  ['count_distinct(id % 2)', 2],
  ['latest_by_offset(total)', 0.3],
  ['latest_by_offset(total, false)', null],
  ['earliest_by_offset(id, 2)', [1, 2]],
  ['topk(id % 3, 3)', [2, 1, 1]],
  ['topkdistinct(id % 3, 3)', [2, 1, 0]],
  ['collect_set(id % 2)', [1, 0]],
  ['histogram(cast(id % 3 as string))', { 0: 1, 1: 2, 2: 1 }],
  ['round(stddev_sample(id), 3)', 1.291],
])('%s is %j, and nulls form a group of their own', async (aggregate, value) => {
  const records = [0.1, 0.2, 0.3, null].map((total, at): Given => ['orders', { id: at + 1, buyer: 'ann', total }])
  const { rows } = await ask(`select buyer, ${aggregate} from orders group by buyer`, ...records, order(9))
  expect(values(rows)).toMatchObject([['ann', value], { 0: null }])
})

it.each([
  ['select 1 from orders o join payments p on o.id = order_id', 'join PAYMENTS within 1 hour'],
  [
    'select 1 from orders o join payments p within 1 hour on o.id = p.id',
    'the join condition compares INTEGER with STRING',
  ],
  ['select 1 from orders join buyers within 1 hour on buyer = name', 'WITHIN applies only to stream-stream joins'],
  ['select 1 from orders full join buyers on buyer = name', 'an INNER or LEFT join'],
  ['select 1 from buyers join orders on buyer = name', 'a table cannot be joined with a stream'],
  ['select 1 from cities c join buyers b on c.land = b.city', 'primary key of the right table: NAME'],
  ['select 1 from cities c left join buyers b on c.city = b.city', 'first group B by the join column'],
  ['select topk(age, 2) from buyers group by city', 'topk cannot retract'],
  ['select * from buyers partition by city', 'PARTITION BY applies only to streams'],
  ['select explode(items) from orders group by id', 'explode is allowed only'],
  ['select count(*) from orders window tumbling (size 0 hours)', 'must be greater than 0'],
  ['select * from orders where total', 'a condition requires a boolean'],
])('explains what is wrong in: %s', async (query, message) => {
  await expect(ask(query)).rejects.toThrow(message)
})

it('rejects a retention that is shorter than the window and its grace', async () => {
  const query = (more: string): string =>
    `select count(*) from orders window tumbling (size 1 minute, retention 1 hour${more})`
  await expect(ask(query(', grace period 1 hour'))).rejects.toThrow('the retention must be at least')
  await ask(query(', grace period 1 minute'))
  await ask(query(''))
})
