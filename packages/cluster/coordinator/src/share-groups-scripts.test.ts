import { describe } from 'vitest'
import { testScripts } from './script-folder.test-support.ts'
import { runShareGroupsScript } from './share-groups-script.test-support.ts'

describe('scripts of share groups', () => {
  testScripts('share-groups', runShareGroupsScript)
})
