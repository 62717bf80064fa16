import { expect, it } from 'vitest'
import { Declarations } from './declarations.ts'
import { type Report, report } from './report.ts'

function reportOf(files: Readonly<Record<string, string>>): Report {
  const declarations = new Declarations({
    read: (path) => files[path]!,
    fileOf: (specifier) => (specifier === '@ottla/log' ? 'cluster/log/src/index.d.ts' : undefined),
  })
  return report(declarations, 'shop', 'index.d.ts')
}

it('shows the exports and the types that they refer to, without comments', () => {
  const { snapshot, problems } = reportOf({
    'index.d.ts': `export { buy } from './buy.ts'`,
    'buy.d.ts': [
      `import type { Order as Wish } from './order.ts'`,
      `/** Buys. */\nexport declare function buy(order: Wish): import('./order.ts').Price;`,
      `export declare function notPublic(): void;`,
    ].join('\n'),
    'order.d.ts': 'export interface Order {\n  /** In cents. */\n  total: number;\n}\nexport type Price = number;',
  })
  expect(problems).toEqual([])
  expect(snapshot).toContain('function buy(order: Wish)')
  expect(snapshot).toContain('interface Order {\n  total: number;\n}\n\ntype Price = number;')
  expect(snapshot).not.toMatch(/notPublic|cents/)
})

it('finds a star export, a missing docstring and an internal type', () => {
  const { problems } = reportOf({
    'index.d.ts': [
      `import type { Segment } from '@ottla/log'`,
      `export * from './more.ts'`,
      `/** A shop. */\nexport declare class Shop {\n  open(): Segment;\n  /** Closes. */\n  close(): void;\n}`,
    ].join('\n'),
    'more.d.ts': '',
    'cluster/log/src/index.d.ts': 'export interface Segment {}',
  })
  expect(problems).toEqual([
    expect.stringContaining('by a list of names'),
    expect.stringContaining('Shop.open of index.d.ts is public and needs a docstring'),
    expect.stringContaining('Segment of cluster/log/src/index.d.ts is internal'),
  ])
})
