/**
 * Compiles packages/core/protocol/src/compression/block-decoders.wat: `node tools/gen-blocks.ts`. Run it after every
 * change of that file. `--check` writes nothing, and fails if the result is not up to date.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import wabt from 'wabt'

const COMPRESSION = join(import.meta.dirname, '..', 'packages', 'core', 'protocol', 'src', 'compression')
const COMPILED = join(COMPRESSION, 'block-decoders.wasm.ts')
const LINE = 120

async function compiled(): Promise<string> {
  const tools = await wabt()
  const source = tools.parseWat('block-decoders.wat', readFileSync(join(COMPRESSION, 'block-decoders.wat'), 'utf8'), {
    simd: true,
  })
  const base64 = Buffer.from(source.toBinary({}).buffer).toString('base64')
  const lines = base64.match(new RegExp(`.{1,${LINE}}`, 'g'))!
  return `// Written by tools/gen-blocks.ts from block-decoders.wat; do not edit.
export const blockDecoders: string = \`
${lines.join('\n')}
\`
`
}

export async function isUpToDate(): Promise<boolean> {
  return readFileSync(COMPILED, 'utf8') === (await compiled())
}

if (import.meta.main) writeFileSync(COMPILED, await compiled())
