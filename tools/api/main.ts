/**
 * `npm run api` writes the snapshots of the public types into `packages/app/ottla/api`, so that a review shows every
 * change of the API, and generates the options reference. With `--check`, as in `npm test`, it fails if one of these
 * files is out of date.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { emitDeclarations } from '../build/declarations.ts'
import { entryName, readPackages, root } from '../build/packages.ts'
import { type Declaration, Declarations } from './declarations.ts'
import { optionsReference } from './options-reference.ts'
import { report } from './report.ts'

const emitted = join(root, 'node_modules', '.cache', 'ottla-api')
const snapshots = join(root, 'packages', 'app', 'ottla', 'api')

emitDeclarations(emitted)
const entries = new Map(
  readPackages().flatMap(({ folder, manifest }) =>
    Object.entries(manifest.exports).map(([subpath, file]) => [
      `${manifest.name}${subpath.slice(1)}`,
      `${folder}/src/${entryName(file)}.d.ts`,
    ]),
  ),
)
const declarations = new Declarations({
  read: (path) => readFileSync(join(emitted, path), 'utf8'),
  fileOf: (specifier) => entries.get(specifier),
})

const problems = new Set<string>()

function writeOrCheck(file: string, text: string): void {
  if (!process.argv.includes('--check')) {
    writeFileSync(file, text)
  } else if (!existsSync(file) || readFileSync(file, 'utf8') !== text) {
    problems.add(
      `The public API has changed. If you meant that, run \`npm run api\` and commit ${relative(root, file)}`,
    )
  }
}

const shown = new Set<Declaration>()
mkdirSync(snapshots, { recursive: true })
for (const [name, path] of entries) {
  if (!/^ottla(?:\/|$)/.test(name)) continue
  const found = report(declarations, name, path, shown)
  for (const problem of found.problems) problems.add(problem)
  writeOrCheck(join(snapshots, `${name.replaceAll('/', '-')}.txt`), found.snapshot)
}
writeOrCheck(join(root, 'docs', 'reference', 'options.md'), optionsReference(declarations, problems))
for (const problem of problems) console.log(problem)
process.exit(problems.size === 0 ? 0 : 1)
