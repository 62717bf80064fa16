import { beforeAll, describe } from 'vitest'
import { runConsumerScript } from './consumer-script.test-support.ts'
import { loadPatterns } from './group/consumer/patterns.ts'
import { testScripts } from './script-folder.test-support.ts'

beforeAll(loadPatterns)

describe('scripts of consumer groups', () => {
  testScripts('consumer', async (text) => await Promise.resolve(runConsumerScript(text)))
})
