import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { copyDeclarations } from './declarations.ts'
import type { Package } from './packages.ts'

let scratch: string

beforeEach(() => {
  scratch = mkdtempSync(join(tmpdir(), 'ottla-declarations-'))
})

afterEach(() => {
  rmSync(scratch, { recursive: true })
})

describe('the type declarations of a published package', () => {
  it('import a file that has the same name as the folder of the importing file', () => {
    const emitted = (path: string, text: string): void => {
      const file = join(scratch, 'emitted', path)
      mkdirSync(dirname(file), { recursive: true })
      writeFileSync(file, text)
    }
    emitted('app/shop/src/index.d.ts', `export * from './order/lines.ts'\n`)
    emitted('app/shop/src/order/lines.d.ts', `import type { Order } from '../order.ts'\nexport type Lines = Order[]\n`)
    emitted('app/shop/src/order.d.ts', `export type Order = string\n`)
    const shop = {
      folder: 'app/shop',
      manifest: { name: 'shop', exports: { '.': './src/index.ts' } },
    } as unknown as Package
    copyDeclarations(join(scratch, 'emitted'), scratch, shop, [shop])
    const written = (path: string): string => readFileSync(join(scratch, 'types/app/shop', path), 'utf8')
    expect(written('index.d.ts')).toContain(`from './order/lines.js'`)
    expect(written('order/lines.d.ts')).toContain(`from '../order.js'`)
    expect(written('order.d.ts')).toContain('type Order')
  })
})
