// The tutorial must end as examples/orders. interop/project/shop.test.ts runs its commands.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { missingLines, SHOP_DIR, tutorialSteps } from './steps.ts'

const read = (path: string): string => readFileSync(join(SHOP_DIR, path), 'utf8')
const withoutEmptyLines = (text: string): string => text.replace(/\n+/g, '\n')

test('the tutorial writes the files of the shop', () => {
  const files = new Map<string, string>()
  for (const step of tutorialSteps()) {
    if (step.kind === 'command' && step.command.startsWith('rm ')) files.delete(step.command.slice(3))
    if (step.kind === 'file') files.set(step.path, (step.isAdded ? files.get(step.path)! : '') + step.text)
  }
  const paths = globSync(['{src,test}/*', 'ottla.yaml', 'tsconfig.json'], { cwd: SHOP_DIR })
  expect([...files.keys()].sort()).toEqual(paths.map((path) => path.replaceAll('\\', '/')).sort())
  for (const [path, text] of files) expect(withoutEmptyLines(text), path).toBe(withoutEmptyLines(read(path)))
})

test('the tutorial installs the packages of the shop', () => {
  const commands = tutorialSteps().flatMap((step) => (step.kind === 'command' ? [step.command] : []))
  const installed = commands.filter((one) => one.startsWith('npm install')).flatMap((one) => one.match(/\S+@\d\S*/g))
  const { dependencies, devDependencies } = JSON.parse(read('package.json')) as Record<string, object>
  const needed = Object.entries({ ...dependencies, ...devDependencies }).filter(([name]) => name !== 'ottla')
  expect(new Set(installed)).toEqual(new Set(needed.map((entry) => entry.join('@'))))
})

test('an expected line must match a whole line', () => {
  const expected = ['paid (…)', 'sent 1', 'a.c']
  expect(missingLines(expected, 'paid (12 ms)\nsent 10\nabc\n')).toEqual(['sent 1', 'a.c'])
})
