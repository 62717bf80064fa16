import { describe, expect, it } from 'vitest'
import { parseTable } from '../packages/core/protocol/src/table/parse.ts'
import { tableCode } from './gen/message-code.ts'
import { staleFiles } from './gen.ts'

describe('generated code', () => {
  it('matches the tables', () => {
    expect(staleFiles()).toEqual([])
  })

  it('changes when a line of a table changes', () => {
    const table = (line: string) =>
      parseTable('apis/x', `api 1 X  listeners broker\n\nrequest X  versions 0-2  flexible 2+\n${line}\n`)
    expect(tableCode(table('  Name string 0+'))).toContain(
      'name: version <= 1 ? reader.string() : reader.compactString(),',
    )
    expect(tableCode(table('  Name string 1+'))).toContain(
      `name: version <= 0 ? '' : version <= 1 ? reader.string() : reader.compactString(),`,
    )
    expect(tableCode(table('  Name string 1+'))).toContain('unsupportedField')
    expect(tableCode(table('  Name string 1+ ignorable'))).not.toContain('unsupportedField')
  })
})
