import { LogLevels } from '@ottla/base'
import { ConfigOperation } from '@ottla/controller'
import { expect, it } from 'vitest'
import type { Broker } from '../broker.ts'
import { changeLogLevels } from './logger-changes.ts'

// `kafka-configs --delete-config` sends an empty value.
it.each([null, ''])('deleting a log level with the value %j restores the inherited level', (value) => {
  const levels = new LogLevels('warn')
  levels.add('network')
  levels.set('network', 'DEBUG')
  const broker = { id: 1, logger: { levels } } as Broker
  changeLogLevels(broker, '1', [{ name: 'network', configOperation: ConfigOperation.DELETE, value }], false)
  expect(levels.levelOf('network')).toBe('WARN')
})
