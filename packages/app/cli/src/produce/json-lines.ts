import { inputError, lineRows, type Row, type Rows } from './row.ts'

export async function* ndjsonRows(chunks: AsyncIterable<string>): Rows {
  for await (const rows of lineRows(chunks, { skipsBlank: true })) yield Iterator.from(rows).map(parseLine)
}

function parseLine({ line, text }: Row): Row {
  try {
    return { line, text, parsed: JSON.parse(text) }
  } catch (error) {
    throw inputError(`invalid JSON: ${(error as Error).message}`, { line })
  }
}
