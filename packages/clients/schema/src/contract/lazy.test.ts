import { join } from 'node:path'
import { build } from 'esbuild'
import { expect, it } from 'vitest'

it.each(['index.ts', 'serdes.ts'])('%s loads CEL, JSONata, SIV and AWS only on demand', async (entry) => {
  const absWorkingDir = join(import.meta.dirname, '..')
  const options = { bundle: true, write: false, metafile: true, platform: 'node', packages: 'external' } as const
  const { inputs } = (await build({ ...options, absWorkingDir, entryPoints: [entry] })).metafile
  const loaded = new Set([entry])
  for (const file of loaded) {
    for (const { path, kind } of inputs[file]?.imports ?? []) {
      if (kind !== 'dynamic-import') loaded.add(path)
    }
  }
  expect(loaded).toContain('contract/contracts.ts')
  expect([...loaded].filter((path) => /^(@bufbuild|jsonata|@noble|@ottla\/object-store)/.test(path))).toEqual([])
})
