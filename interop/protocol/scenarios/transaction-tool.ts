// kafka-transactions: shows transactions, and finds and aborts one that its coordinator does not know.
import assert from 'node:assert/strict'
import { batch } from '../../harness/bytes.ts'
import { ConsoleTools, TRANSACTIONS } from '../../harness/drivers/console-tools.ts'
import { produce } from '../../harness/drivers/raw.ts'
import { until } from '../../harness/process.ts'
import { CONFIGS } from '../../harness/tools.ts'
import { Wire } from '../../harness/wire.ts'
import { makeTopic, type Scenario } from './scenario.ts'

const TRANSACTIONAL = 16
const ONE_HOUR_MS = 3_600_000

export const hangingTransaction: Scenario = {
  name: 'kafka-transactions',
  about: 'kafka-transactions lists and describes transactions, and finds and aborts one that would never end',
  only: ['console-tools'],
  run: async (stage) => {
    const { driver, helper, target } = stage
    assert.ok(driver instanceof ConsoleTools)
    const topic = await makeTopic(stage, 'paid', 1)
    const transactionalId = stage.name('id')
    const print = async (...args: string[]): Promise<string> => tidy(await driver.print(TRANSACTIONS, args))
    const listed = async (): Promise<string> =>
      (await print('list'))
        .split('\n')
        .filter((line) => /^TransactionalId|^kafka-transactions/.test(line))
        .join('\n')
    const open = { producer: transactionalId, transactionalId, topic }
    await helper.call('begin', { ...open, records: [{ key: null, value: 'a', partition: 0 }] })
    const at = ['--topic', topic, '--partition', '0']
    const during = [
      await listed(),
      await print('describe', '--transactional-id', transactionalId),
      await print('describe-producers', ...at),
      await print('find-hanging', '--topic', topic),
    ]
    assert.match(during[1]!, /Ongoing/)
    await helper.call('end', { producer: transactionalId, commit: true })
    await helper.call('closeProducer', { producer: transactionalId })
    const after = [
      await until('the transaction is complete', 15_000, async () => {
        const text = await listed()
        return text.includes('CompleteCommit') ? text : undefined
      }),
      await print('describe-producers', ...at),
    ]

    // Without the check, a partition takes records of a transaction that its coordinator does not know.
    const check = 'transaction.partition.verification.enable'
    const cluster = ['--entity-type', 'brokers', '--entity-default']
    await driver.print(CONFIGS, ['--alter', '--add-config', `${check}=false`, ...cluster])
    using wire = await Wire.open(target.bootstrap)
    const records = batch(['lost'], {
      producerId: 900_000,
      producerEpoch: 3,
      baseSequence: 0,
      attributes: TRANSACTIONAL,
      timestamp: Date.now() - ONE_HOUR_MS,
    })
    await until('the broker takes the records', 15_000, async () => {
      const { error } = await produce(wire, topic, records, -1, 'nobody')
      return error === 0 ? true : undefined
    })
    await driver.print(CONFIGS, ['--alter', '--delete-config', check, ...cluster])
    const found = await print('find-hanging', '--topic', topic)
    assert.match(found, new RegExp(topic))
    const aborted = await print('abort', ...at, '--start-offset', '2')
    return { during, after, found, aborted, left: await print('find-hanging', '--topic', topic) }
  },
}

/** Replaces numbers that depend on the time and on other tests. */
function tidy(text: string): string {
  return text.replaceAll(/\b\d+\b/g, '<n>').replaceAll(/[ \t]+/g, ' ')
}
