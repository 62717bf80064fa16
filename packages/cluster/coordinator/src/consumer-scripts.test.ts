import { describe } from 'vitest'
import { runConsumerScript } from './consumer-script.test-support.ts'
import { testScripts } from './script-folder.test-support.ts'

describe('scripts of consumer groups', () => {
  testScripts('consumer', async (text) => await Promise.resolve(runConsumerScript(text)))
})
