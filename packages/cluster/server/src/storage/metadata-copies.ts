/** A cluster's only controller copies its metadata to its other log directories, to survive the loss of its disk. */
import { type Clock, type Disk, type Logger, readWhole, replaceWhole, Scheduler } from '@ottla/base'
import { decodeVersionedFile, encodeVersionedFile, type LogDir } from '@ottla/log'
import type { MetadataImage } from '@ottla/metadata'
import { decodeMetadataRecord, encodeMetadataRecord } from '@ottla/protocol'
import type { MetadataCopy, SnapshotId } from '@ottla/raft'
import { ignoreDiskError } from './directory-generations.ts'

const FILE_NAME = 'ottla-metadata-copy'
const VERSION = 1
const INTERVAL_MS = 1000

interface StoredCopy extends SnapshotId {
  /** In base64. */
  readonly records: readonly string[]
}

/** The newest intact copy, or null. Throws DiskError and UnsupportedFormatError. */
export async function readMetadataCopy(disk: Disk, dirs: readonly string[]): Promise<MetadataCopy | null> {
  let newest: StoredCopy | null = null
  for (const dir of dirs) {
    const path = `${dir}/${FILE_NAME}`
    const bytes = await readWhole(disk, path)
    const copy = bytes === null ? null : decodeVersionedFile<StoredCopy>(path, bytes, VERSION)
    if (copy !== null && (newest === null || copy.offset > newest.offset)) newest = copy
  }
  if (newest === null) return null
  return { ...newest, records: newest.records.map((text) => decodeMetadataRecord(Buffer.from(text, 'base64'))) }
}

/** Keeps the copy in `dir` current. Returns a function that updates it once more and stops. */
export function startMetadataCopy(
  { disk, clock, logger }: { readonly disk: Disk; readonly clock: Clock; readonly logger: Logger },
  dir: LogDir,
  currentImage: () => MetadataImage,
): () => Promise<void> {
  let copied: MetadataImage | null = null
  const update = async (): Promise<void> => {
    const image = currentImage()
    if (!dir.online || (copied !== null && hasSameContent(copied, image))) return
    // It contains credentials, and a log directory may be readable by others.
    const writing = replaceWhole(disk, `${dir.path}/${FILE_NAME}`, encodeCopy(image), 'replace-private')
    copied = await writing.then(() => image, ignoreDiskError)
  }
  const scheduler = new Scheduler({ clock, logger })
  scheduler.every('metadata copy', INTERVAL_MS, update, { initialDelayMs: 0 })
  return async () => {
    scheduler.stop()
    await scheduler.whenIdle()
    await update()
  }
}

/** An idle controller still appends records, which change only the provenance. */
function hasSameContent(before: MetadataImage, after: MetadataImage): boolean {
  return Object.entries(before).every(
    ([name, part]) => name === 'provenance' || part === after[name as keyof MetadataImage],
  )
}

function encodeCopy(image: MetadataImage): Buffer {
  const { lastContainedOffset, lastContainedEpoch: epoch } = image.provenance
  const records = image.toRecords().map((record) => encodeMetadataRecord(record).toString('base64'))
  return encodeVersionedFile(VERSION, { offset: lastContainedOffset + 1, epoch, records } satisfies StoredCopy)
}
