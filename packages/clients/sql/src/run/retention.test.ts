import { expect, it } from 'vitest'
import { startScript } from '../script.test-support.ts'

it('warns once about results that retention will delete at once', async () => {
  const { script } = await startScript({ quakes: 2 })
  await script.run(`create stream quakes (place string, ts bigint) with (kafka_topic = 'quakes', format = 'json', timestamp = 'ts');
    insert into quakes values ('Alaska', 1517000000000);
    insert into quakes values ('Chile', 1518000000000);
    create stream kept with (retention_ms = -1) as select * from quakes;
    create table compacted with (retention_ms = 60000) as select place, count(*) from quakes group by place;
    create stream lost with (retention_ms = 60000) as select * from quakes`)
  expect(script.problems).toEqual([expect.stringMatching(/2018.* retention.ms of LOST/)])
})

it('retains the tombstones of a table for readers that have been stopped for weeks', async () => {
  const { kafka, script } = await startScript({})
  await script.run(
    "create table shops (id int primary key, name string) with (kafka_topic = 'shops', format = 'json', partitions = 1)",
  )
  const [config] = await kafka
    .admin()
    .configs.describe({ type: 'topic', name: 'shops' }, { keys: ['delete.retention.ms'] })
  expect(Number(config!.entries[0]!.value) / 86_400_000).toBe(30)
})
