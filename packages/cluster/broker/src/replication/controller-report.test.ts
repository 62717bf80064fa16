import { silentLogger } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { ControllerReport, type ControllerReportOptions } from './controller-report.ts'
import { makeDisk, registration, TOPIC, TOPIC_ID } from './partition.test-support.ts'

it('waits for the registration, and resolves only once the controller has accepted the report', async () => {
  const { clock } = makeDisk()
  const broker = { clock, logger: silentLogger, brokerEpoch: -1, whenIdle: async () => {} }
  const send = vi
    .fn<ControllerReportOptions['send']>()
    .mockResolvedValueOnce({ errorCode: ErrorCode.NOT_CONTROLLER })
    .mockRejectedValueOnce(new Error('disconnected'))
    .mockResolvedValue({ errorCode: ErrorCode.NONE })
  const partition = { topic: TOPIC, topicId: TOPIC_ID, partition: 0, registration: registration() }
  const reporting = new ControllerReport({ broker, subject: 'replicas', send }).report([partition])
  await clock.runFor(5000)
  expect(send).not.toHaveBeenCalled()
  broker.brokerEpoch = 7
  await clock.drive(reporting)
  expect(send).toHaveBeenCalledTimes(3)
})
