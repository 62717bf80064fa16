import { describe } from 'vitest'
import { testScripts } from './script-folder.test-support.ts'
import { runStreamsScript } from './streams-script.test-support.ts'

describe('scripts of streams groups', () => {
  testScripts('streams', async (text) => await Promise.resolve(runStreamsScript(text)))
})
