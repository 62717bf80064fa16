/** What lets a published package work in the bundle of an application, and under Jest. */
import { cpSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type Plugin, transform } from 'esbuild'
import { TARGET } from './command.mjs'
import { root } from './packages.ts'

/** Native packages that the clients can do without, with the names that we import from them. */
const OPTIONAL_NATIVE: Readonly<Record<string, string>> = { '@node-rs/crc32': 'crc32c', lmdb: 'open' }
const NAMESPACE = 'native'

/** Loads these packages with `requireOptional`, which the application's bundler does not follow. */
export const hideNativePackages: Plugin = {
  name: NAMESPACE,
  setup(build) {
    build.onResolve({ filter: /^[@l]/ }, ({ path }) =>
      path in OPTIONAL_NATIVE ? { path, namespace: NAMESPACE } : null,
    )
    build.onLoad({ filter: /./, namespace: NAMESPACE }, ({ path }) => ({
      resolveDir: join(root, 'packages', 'core', 'io-node', 'src'),
      contents: `import { requireOptional } from './optional-package.ts'
export const { ${OPTIONAL_NATIVE[path]!} } = requireOptional('${path}')`,
    }))
  },
}

/** The package that `hideNativePackages` has loaded with this input of a bundle. */
export function hiddenPackageOf(input: string): string | null {
  return input.startsWith(`${NAMESPACE}:`) ? input.slice(NAMESPACE.length + 1) : null
}

/**
 * Writes these ES modules and all declarations of the package again as CommonJS, into `cjs`. Each file is converted
 * alone, so the entry points still share their classes. Threads start from the ES modules.
 */
export async function writeCommonJs(folder: string, files: readonly string[]): Promise<void> {
  const to = join(folder, 'cjs')
  for (const file of globSync('**/*.d.ts', { cwd: folder })) cpSync(join(folder, file), join(to, file))
  for (const file of files) {
    const twin = JSON.stringify(`${'../'.repeat(file.split('/').length)}${file}`)
    const { code } = await transform(readFileSync(join(folder, file), 'utf8'), {
      format: 'cjs',
      platform: 'node',
      target: TARGET,
      supported: { 'dynamic-import': false },
      define: { 'import.meta.url': 'urlOfModule' },
      banner: `'use strict'\nconst urlOfModule = new URL(${twin}, require('node:url').pathToFileURL(__filename)).href`,
    })
    mkdirSync(dirname(join(to, file)), { recursive: true })
    writeFileSync(join(to, file), code)
  }
  writeFileSync(join(to, 'package.json'), '{ "type": "commonjs" }\n')
}

/**
 * The conditions of one entry point. Node and bundlers get the ES module also for `require`, so a process has one copy
 * of each class. Only loaders that cannot require an ES module get CommonJS, such as Jest's.
 */
export function conditionsOf(name: string): object {
  const both = (folder: string): object => ({ types: `${folder}${name}.d.ts`, default: `${folder}${name}.js` })
  const esm = `./${name}.js`
  return { require: { types: `./cjs/${name}.d.ts`, module: esm, 'module-sync': esm, ...both('./cjs/') }, ...both('./') }
}

/** The main entry of the other packages is not KafkaJS. Without this, a framework would fail with a riddle. */
export const NOT_KAFKAJS = `
if (import.meta.url?.includes('/node_modules/kafkajs/')) {
  throw new Error('This package cannot be installed under the name kafkajs. Write "kafkajs": "npm:@ottla/kafkajs" in package.json')
}
`
