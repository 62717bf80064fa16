// A real file system on a loop device. The image stands for the device: it holds only what the kernel has written back.
// Create volumes in a private mount namespace, whose end releases the mounts and the loop devices.
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, renameSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { commandOutput, runCommand, until } from '../../harness/process.ts'

/** XFS needs at least 300 MiB. */
const SIZE = '320M'
const BACKING_SIZE = '1G'

const MKFS_OPTIONS = {
  ext4: ['-b4096', '-m0', '-Elazy_itable_init=0,lazy_journal_init=0'],
  xfs: [],
  btrfs: ['--mixed'],
} as const

export type FileSystem = keyof typeof MKFS_OPTIONS

/** Returns the reason why this machine cannot mount loop devices, or null. */
export function cannotMountVolumes(): string | null {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'loop mounts need root on Linux'
  const script = `mount -t tmpfs probe "$0" && cd "$0" && for type in ${Object.keys(MKFS_OPTIONS).join(' ')}; do
    truncate -s ${SIZE} $type.img && mkfs.$type -q $type.img && mkdir $type && mount -o loop $type.img $type || exit 1
  done`
  const { status, stderr, error } = spawnSync('unshare', ['--mount', 'sh', '-c', script, tmpdir()], {
    encoding: 'utf8',
  })
  return status === 0 ? null : `loop mounts are unavailable: ${error?.message ?? stderr.trim()}`
}

export class Volume {
  readonly path: string
  readonly #fileSystem: FileSystem
  readonly #backing: string
  readonly #image: string
  readonly #ballast: string

  constructor(path: string, fileSystem: FileSystem) {
    this.path = path
    this.#fileSystem = fileSystem
    this.#backing = `${path}.device`
    this.#image = join(this.#backing, 'image')
    this.#ballast = join(path, 'ballast')
  }

  async create(): Promise<void> {
    for (const dir of [this.path, this.#backing]) mkdirSync(dir, { recursive: true })
    await commandOutput('mount', ['-t', 'tmpfs', '-o', `size=${BACKING_SIZE}`, 'device', this.#backing])
    await commandOutput('truncate', ['-s', SIZE, this.#image])
    await commandOutput(`mkfs.${this.#fileSystem}`, ['-q', ...MKFS_OPTIONS[this.#fileSystem], this.#image])
    await this.#mount()
  }

  async #mount(): Promise<void> {
    // Periodic journal commits would hide missing flushes.
    const options = this.#fileSystem === 'xfs' ? 'loop' : 'loop,commit=300'
    await commandOutput('mount', ['-t', this.#fileSystem, '-o', options, this.#image, this.path])
  }

  async sync(): Promise<void> {
    await commandOutput('sync', ['-f', this.path])
  }

  /** Discards everything that has not reached the device. No process may be using the volume. */
  async cutPower(): Promise<void> {
    await this.#copyImage('copy')
    await this.#replaceImage('copy')
  }

  /** Saves what has reached the device. */
  async takeSnapshot(): Promise<void> {
    await this.#copyImage('snapshot')
  }

  /** No process may be using the volume. */
  async restoreSnapshot(): Promise<void> {
    await this.#replaceImage('snapshot')
  }

  async #copyImage(suffix: string): Promise<void> {
    const device = basename((await commandOutput('findmnt', ['-no', 'SOURCE', this.path])).trim())
    const activity = (): string => readFileSync(`/sys/block/${device}/stat`, 'utf8')
    const copy = `${this.#image}.${suffix}`
    // The copy shows a single instant only if the device was idle throughout.
    await until('an idle device', 60_000, async () => {
      const before = activity()
      await commandOutput('cp', ['--sparse=always', this.#image, copy])
      const requestsInFlight = before.trim().split(/\s+/)[8]
      return (requestsInFlight === '0' && activity() === before) || undefined
    })
  }

  async #replaceImage(suffix: string): Promise<void> {
    await commandOutput('umount', [this.path])
    renameSync(`${this.#image}.${suffix}`, this.#image)
    await this.#mount()
  }

  /**
   * Fails writes to unused blocks, like an exhausted thin pool. The kernel then fails the flush, but may keep the
   * unwritten pages in its cache and consider them clean.
   */
  async failDevice(): Promise<void> {
    await this.sync()
    await commandOutput('fallocate', ['-l', SIZE, this.#image])
    await commandOutput('fstrim', [this.path])
    // The remount fails if the image has grown since it was measured.
    await until('a pool without free space', 60_000, async () => {
      const { blocks, bfree, bsize } = statfsSync(this.#backing)
      const { code } = await runCommand('mount', ['-o', `remount,size=${(blocks - bfree) * bsize}`, this.#backing])
      return code === 0 || undefined
    })
  }

  async repairDevice(): Promise<void> {
    await commandOutput('mount', ['-o', `remount,size=${BACKING_SIZE}`, this.#backing])
  }

  /** Flushes an unrelated file, which commits the journal. Returns false if the file system has shut itself down. */
  commitJournal(): boolean {
    try {
      writeFileSync(join(this.path, 'probe'), 'probe', { flush: true })
      return true
    } catch {
      return false
    }
  }

  get freeBytes(): number {
    const { bavail, bsize } = statfsSync(this.path)
    return bavail * bsize
  }

  /** Takes the free space beyond `spareBytes`, as another program might. */
  async shrinkTo(spareBytes: number): Promise<void> {
    mkdirSync(this.#ballast)
    await commandOutput('fallocate', ['-l', String(this.freeBytes - spareBytes), join(this.#ballast, '0')])
  }

  /** Takes all free space, as another program might. */
  async fill(): Promise<void> {
    mkdirSync(this.#ballast)
    for (let size = 256 << 20, index = 0; size >= 4096; index++) {
      const { code } = await runCommand('fallocate', ['-l', String(size), join(this.#ballast, String(index))])
      if (code !== 0) size /= 4
    }
  }

  async freeSpace(): Promise<void> {
    rmSync(this.#ballast, { recursive: true })
    await this.sync()
  }
}
