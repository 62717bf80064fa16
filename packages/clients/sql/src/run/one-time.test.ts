import { expect, it } from 'vitest'
import { startScript } from '../script.test-support.ts'

const PEOPLE = Array.from({ length: 400 }, (_, id) => ({
  age: id % 4 === 0 ? null : 30,
  name: id < 10 ? 'null' : null,
  power: String(id),
  home: { city: 'Oslo', ...(id === 1 && { floor: 3 }) },
  ...(id === 0 && { coupon: 'A' }),
  code: id % 4 === 0 ? '1' : 1,
}))

async function query(select: string): Promise<unknown[][]> {
  const { kafka, script } = await startScript({ people: 1 })
  await kafka.producer().sendBatch(
    'people',
    PEOPLE.map((person, id) => ({ key: `${id}`, value: JSON.stringify(person), timestamp: 0 })),
  )
  const rows = await script.run(`
    create stream declared (age int, name string, power string) with (kafka_topic = 'people', value_format = 'json');
    select ${select}`)
  return rows.map((row) => Object.values(row))
}

it.each([
  ['age, count(*) as n from people group by age order by age', '[[30,300],[null,100]]'],
  ['age, count(*) as n from table people group by age order by n', '[[null,100],[30,300]]'],
  ['name, count(*) as n from declared group by name order by n', '[["null",10],[null,390]]'],
  [
    'name, count(*) as n from declared window tumbling (size 1 hour) group by name order by n',
    '[["null",10],[null,390]]',
  ],
  ['count(*) as n from people group by age, name order by n', '[[3],[7],[97],[293]]'],
  ['code, count(*) as n from people group by code order by n', '[["1",100],[1,300]]'],
  [
    'count(*) as n from people window tumbling (size 1 hour) group by code order by n',
    '[["1970-01-01T00:00:00.000Z",100],["1970-01-01T00:00:00.000Z",300]]',
  ],
  ['distinct code from people', '[["1"],[1]]'],
  ['count(*) from table people group by cast(code as string)', '[[400]]'],
  ['distinct name from people order by name', '[["null"],[null]]'],
  ['count(*) from people where COUPON is not null', '[[1]]'],
  ['max("coupon") from people', '[["A"]]'],
  ['sum(home.floor) from people', '[[3]]'],
  ['sum(home->floor) from people', '[[3]]'],
  ['count(*) from people where power::number > 100', '[[299]]'],
  ['count(*) from declared where cast(power as number) > 100', '[[299]]'],
  ['count(*) from people having count(*) < 1', '[]'],
  ['count(*) from table people having count(*) < 1', '[]'],
  ['count(distinct power), count(distinct age) from people', '[[400,1]]'],
])('covers all records: select %s', async (select, expected) => {
  expect(JSON.stringify(await query(select))).toBe(expected)
})

it.each([
  ['cupon from people', /unknown column `cupon`. people has: .*coupon/],
  ['age from people where power > 100', /::number/],
  ['code, count(*) from table people group by code', /both the text '1' and the number 1.*cast/],
  ['age from declared where 100 < power', /::number/],
])('explains the mistake in select %s', async (select, message) => {
  await expect(query(select)).rejects.toThrow(message)
})
