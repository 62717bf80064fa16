import { expect, it } from 'vitest'
import { runScript } from './script.test-support.ts'

/** With voters in the log, the same faults lose nothing: testdata/empty-disk.txt. */
const EMPTY_DISK = `
> static-voters 1 2 3
> elect 1
> pass 1000
> crash 3
> append 1 a
> pass 1000
> crash 1 2
> new-disk 2
> start 2 3
> pass 20000
`

it('static voters lose a committed record if one of them comes back with an empty disk while another is down', () => {
  expect(() => runScript(EMPTY_DISK)).toThrow('R4, a leader has every committed record: node 3')
})
