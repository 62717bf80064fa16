// The root file system of the container image, without a container engine: `deploy/image/install.sh` fills it, as in a
// container build. The programs of the base image come from this machine.
import { execFileSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, readdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { rootDir } from '../harness/cache.ts'

/** The scripts in the image, and those that Testcontainers adds, use these programs. */
const PROGRAMS = ['bash', 'cat', 'dirname', 'env', 'id', 'ls', 'sed', 'sh', 'sleep']
/** The home directory of the user in the image. */
export const HOME: string = join('/home', 'appuser')
const MERGED = ['bin', 'lib', 'lib64']

/** Fills `root` with the image. Needs the packages of `npm run build`. */
export function buildImageRoot(root: string): void {
  mkdirSync(root)
  for (const name of MERGED) {
    mkdirSync(join(root, 'usr', name), { recursive: true })
    symlinkSync(`usr/${name}`, join(root, name))
  }
  for (const name of PROGRAMS)
    copyProgram(execFileSync('which', [name], { encoding: 'utf8' }).trim(), `/usr/bin/${name}`, root)
  copyProgram(process.execPath, '/usr/local/bin/node', root)
  for (const name of ['dev', 'etc', HOME, 'proc', 'tmp']) mkdirSync(join(root, name), { recursive: true })
  for (const name of ['null', 'urandom']) execFileSync('cp', ['-a', `/dev/${name}`, join(root, 'dev')])
  writeFileSync(join(root, 'etc', 'passwd'), `root:x:0:0::/:/bin/bash\nappuser:x:1000:1000::${HOME}:/bin/bash\n`)
  writeFileSync(join(root, 'etc', 'hosts'), '127.0.0.1 localhost\n')
  writeFileSync(join(root, 'etc', 'group'), 'root:x:0:\nappuser:x:1000:\n')
  execFileSync('chown', ['1000:1000', join(root, HOME)])
  execFileSync('chmod', ['1777', join(root, 'tmp')])
  execFileSync(join(rootDir, 'deploy', 'image', 'install.sh'), [packageFile(), root], { stdio: 'inherit' })
}

function packageFile(): string {
  const dist = join(rootDir, 'dist')
  const name = existsSync(dist) ? readdirSync(dist).find((file) => /^ottla-\d.*\.tgz$/.test(file)) : undefined
  if (name === undefined) throw new Error('there is no package in dist: run `npm run build`')
  return join(dist, name)
}

/** Copies a program to `path` in the image, with the libraries that it loads. */
function copyProgram(program: string, path: string, root: string): void {
  copy(program, path, root)
  const libraries = execFileSync('ldd', [realpathSync(program)], { encoding: 'utf8' })
  for (const [, library] of libraries.matchAll(/(\/\S+) \(0x/g)) copy(library!, library!, root)
}

function copy(from: string, to: string, root: string): void {
  const target = join(root, to)
  mkdirSync(dirname(target), { recursive: true })
  copyFileSync(realpathSync(from), target)
}
