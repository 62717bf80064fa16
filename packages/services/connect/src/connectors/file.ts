/** Files with one record in each line: Kafka's FileStreamSource and FileStreamSink. */

import { once } from 'node:events'
import { createWriteStream, type WriteStream } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { int, string } from '../config/key.ts'
import { type Connector, sinkConnector, sourceConnector } from '../connector.ts'
import { textOf } from '../converters/simple.ts'
import { ConfigError } from '../errors.ts'
import { pause } from '../timers.ts'
import { allowedPath, validatePath } from '../worker/allowlist.ts'

const JAVA_PACKAGE = 'org.apache.kafka.connect.file'
const POLL_INTERVAL_MS = 1000
const CHUNK_BYTES = 64 * 1024
const NEW_LINE = 10
const CARRIAGE_RETURN = 13

export const fileSource: Connector = sourceConnector({
  class: `${JAVA_PACKAGE}.FileStreamSourceConnector`,
  version: '1.0.0',
  config: {
    file: string('The file to read, including lines that are appended later.'),
    topic: string('The topic to write the lines to.'),
    'batch.size': int('The number of lines to read per batch.', { default: 2000 }),
  },
  validate: ({ file }) => validatePath('file', file),
  async *read({ config: { file, topic, 'batch.size': limit }, offsetOf, signal }) {
    const source = { filename: file }
    let position = Number(offsetOf(source)?.['position'] ?? 0)
    const handle = await waitForFile(file, signal)
    if (handle === null) return
    try {
      for (let rest = Buffer.alloc(0); !signal.aborted; ) {
        await checkPosition(handle, file, position)
        const { buffer, bytesRead } = await handle.read(
          Buffer.alloc(CHUNK_BYTES),
          0,
          CHUNK_BYTES,
          position + rest.length,
        )
        if (bytesRead === 0) {
          await pause(POLL_INTERVAL_MS, signal)
          continue
        }
        rest = Buffer.concat([rest, buffer.subarray(0, bytesRead)])
        const records = []
        for (let end = rest.indexOf(NEW_LINE); end >= 0; end = rest.indexOf(NEW_LINE)) {
          const line = rest.subarray(0, end).toString().replace(/\r$/, '')
          position += end + 1
          rest = rest.subarray(end + 1)
          records.push({ topic, value: line, valueSchema: { type: 'string' as const }, source, offset: { position } })
          if (records.length >= limit) yield records.splice(0)
        }
        if (records.length > 0) yield records
      }
    } finally {
      await handle.close()
    }
  },
})

/** A position always follows a line break, unless the file is no longer the one that it was taken from. */
async function checkPosition(handle: FileHandle, file: string, position: number): Promise<void> {
  if (position === 0) return
  const { buffer } = await handle.read(Buffer.alloc(1), 0, 1, position - 1)
  if (buffer[0] === NEW_LINE || buffer[0] === CARRIAGE_RETURN) return
  throw new ConfigError(
    `${file} was truncated or replaced: no line ends at byte ${position}. To read it from its start, stop the connector and reset its offsets`,
  )
}

/** Returns null if the task stops before the file exists. */
async function waitForFile(file: string, signal: AbortSignal): Promise<FileHandle | null> {
  while (!signal.aborted) {
    try {
      return await open(allowedPath(file))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
      await pause(POLL_INTERVAL_MS, signal)
    }
  }
  return null
}

export const fileSink: Connector = sinkConnector({
  class: `${JAVA_PACKAGE}.FileStreamSinkConnector`,
  version: '1.0.0',
  config: { file: string('The file to append record values to.') },
  validate: ({ file }) => validatePath('file', file),
  open: async ({ config: { file } }) => {
    const stream: WriteStream = createWriteStream(allowedPath(file), { flags: 'a' })
    // `write` gets each error, too. Without a listener, a full disk would crash the process.
    stream.on('error', () => {})
    await once(stream, 'open')
    return {
      write: (records) =>
        writeLines(stream, records.map(({ valueSchema, value }) => `${textOf(valueSchema, value)}\n`).join('')),
      close: () => new Promise((resolve) => stream.close(() => resolve())),
    }
  },
})

function writeLines(stream: WriteStream, lines: string): Promise<void> {
  return new Promise((resolve, reject) => {
    stream.write(lines, (error) => (error == null ? resolve() : reject(error)))
  })
}
