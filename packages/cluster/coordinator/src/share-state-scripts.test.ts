import { describe } from 'vitest'
import { testScripts } from './script-folder.test-support.ts'
import { runShareStateScript } from './share-state-script.test-support.ts'

describe('scripts of the share coordinator', () => {
  testScripts('share-state', runShareStateScript)
})
