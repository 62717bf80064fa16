/**
 * The KafkaJS replacement is CommonJS and has KafkaJS's file names, because APM agents instrument those files as
 * `require` loads them.
 */
import { cpSync, globSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join, resolve } from 'node:path'
import { type BuildOptions, build, type Metafile } from 'esbuild'

/** Writes the bundle `client.js`, the files of the package's `layout` folder, and `index.js`. */
export async function bundleKafkaJs(from: string, to: string, options: BuildOptions): Promise<Metafile> {
  const outfile = resolve(to, 'client.js')
  const { metafile } = await build({
    ...options,
    entryPoints: [join(from, 'src', 'index.ts')],
    outfile,
    format: 'cjs',
    define: { 'import.meta.url': '__filename' },
    metafile: true,
  })
  const layout = join(from, 'layout')
  for (const file of globSync('**/*.cjs', { cwd: layout })) {
    cpSync(join(layout, file), join(to, file.replace(/\.cjs$/, '.js')))
  }
  writeFileSync(join(to, 'package.json'), '{ "type": "commonjs" }\n')
  const { default: exported } = createRequire(import.meta.url)(outfile) as { default: object }
  // Node detects the named exports of CommonJS only if they are spelled out.
  const lines = Object.keys(exported).map(
    (name) => `exports.${name} = ${name === 'Kafka' ? "require('./src/index.js')" : `client.${name}`}\n`,
  )
  writeFileSync(join(to, 'index.js'), `const client = require('./client.js')\n\n${lines.join('')}`)
  return metafile
}
