import { expect, it } from 'vitest'
import { formats } from '../formats.ts'
import { formatJsonKey } from './json-key.ts'
import type { KnownSchema } from './registry-client.ts'

const known = { schemaType: 'JSON', schema: formats['JSON']!.parse('{"type":"object"}', []) } as KnownSchema

// A search that started again at each escaped quote would take hours.
it('scans an unterminated string only once', () => {
  const text = `{"${'\\"'.repeat(1_000_000)}`
  expect(formatJsonKey(text, known)).toHaveLength(text.length)
})
