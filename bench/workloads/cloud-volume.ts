/** An ext4 file system with the limits of a general-purpose cloud volume. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'

export const CLOUD_PROFILE = { flushMs: 2, iops: 3000, megabytesPerSecond: 125 } as const

const SIZE = '24G'
/** A limit on the root group also covers the kernel's writeback threads, which do most of Kafka's writes. */
const THROTTLE = '/sys/fs/cgroup/blkio/blkio.throttle'

export interface CloudVolume extends Disposable {
  readonly dir: string
  /** The environment variables that delay the flushes of a process. */
  readonly env: Readonly<Record<string, string>>
}

/** Returns the reason why this machine cannot impose the limits, or null. */
export function cannotCreateCloudVolume(): string | null {
  if (process.getuid?.() !== 0) return 'loop devices require root'
  return existsSync(`${THROTTLE}.write_iops_device`) ? null : 'the blkio controller of cgroup v1 is not mounted'
}

export function createCloudVolume(): CloudVolume {
  using stack = new DisposableStack()
  const parent = mkdtempSync(join(tmpdir(), 'ottla-volume-'))
  stack.defer(() => rmSync(parent, { recursive: true }))
  const [image, library, dir] = [join(parent, 'image'), join(parent, 'flush-delay.so'), join(parent, 'mount')]
  const source = join(import.meta.dirname, 'flush-delay.c')
  const delay = `-DFLUSH_DELAY_US=${CLOUD_PROFILE.flushMs * 1000}`
  run('cc', '-std=gnu23', '-shared', '-fPIC', delay, '-o', library, source)
  run('fallocate', '--length', SIZE, image)
  const attach = (backing: string): string =>
    stack.adopt(run('losetup', '--find', '--show', '--direct-io=on', backing), (loop) => run('losetup', '-d', loop))
  // The kernel throttles a device's requests before it merges them, so the limits apply to a second device underneath.
  const throttled = attach(image)
  const device = attach(throttled)
  run('mkfs.ext4', '-q', '-Enodiscard,lazy_itable_init=0,lazy_journal_init=0', device)
  stack.defer(() => setLimits(throttled, 0, 0))
  setLimits(throttled, CLOUD_PROFILE.iops, CLOUD_PROFILE.megabytesPerSecond * 1e6)
  mkdirSync(dir)
  run('mount', device, dir)
  // After an interruption, the servers may still be running.
  stack.defer(() => run('umount', '--lazy', dir))
  const resources = stack.move()
  process.once('exit', () => resources.dispose())
  return { dir, env: { LD_PRELOAD: library }, [Symbol.dispose]: () => resources.dispose() }
}

/** 0 removes a limit. */
function setLimits(device: string, iops: number, bytesPerSecond: number): void {
  const id = readFileSync(`/sys/block/${basename(device)}/dev`, 'utf8').trim()
  for (const direction of ['read', 'write']) {
    writeFileSync(`${THROTTLE}.${direction}_iops_device`, `${id} ${iops}`)
    writeFileSync(`${THROTTLE}.${direction}_bps_device`, `${id} ${bytesPerSecond}`)
  }
}

function run(command: string, ...args: readonly string[]): string {
  return execFileSync(command, args, { encoding: 'utf8' }).trim()
}
