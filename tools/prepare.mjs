// Makes `npm install git+URL` install the same files as the tarball. npm clones the repository into its cache, runs
// this script there, and packs the clone, so the script lays the built package over it.
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { join, sep } from 'node:path'
import { root } from './bootstrap.mjs'

const cache = process.env.npm_config_cache
// npm also runs this script in a contributor's clone, which must stay as it is.
if (cache !== undefined && existsSync(cache) && root.startsWith(join(realpathSync(cache), '_cacache') + sep)) {
  const dist = join(root, 'dist')
  execFileSync(process.execPath, [join(root, 'tools', 'build.ts'), dist, 'app/ottla'], { stdio: 'inherit' })
  const built = join(dist, 'npm', 'ottla')
  cpSync(built, root, { recursive: true })
  const manifest = JSON.parse(readFileSync(join(built, 'package.json'), 'utf8'))
  const files = readdirSync(built).map((name) => `/${name}`)
  writeFileSync(join(root, 'package.json'), `${JSON.stringify({ ...manifest, files }, null, 2)}\n`)
}
