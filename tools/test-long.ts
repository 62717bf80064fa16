/** Keeps the long suite from repeating the quick tests of a file in which only some tests are tagged `long`. */
import { beforeEach } from 'vitest'

beforeEach(({ task, skip }) => {
  if (!task.file.name.endsWith('.long.test.ts') && !task.tags?.includes('long')) skip('runs in `npm test`')
})
