/** Kafka's FileStreamSink: a line for each record. */
import { once } from 'node:events'
import { createWriteStream, type WriteStream } from 'node:fs'
import { string } from '../../config/key.ts'
import { type Connector, sinkConnector } from '../../connector.ts'
import { textOf } from '../../converters/simple.ts'
import { allowedPath, validatePath } from '../../worker/allowlist.ts'

export const fileSink: Connector = sinkConnector({
  class: 'org.apache.kafka.connect.file.FileStreamSinkConnector',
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
