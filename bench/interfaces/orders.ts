/** The input of the interface benchmark. It differs in every run, so that nothing can be tuned to it. */
import { randomInt } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'

export interface Order {
  readonly id: number
  readonly customer: string
  readonly region: string
  readonly total: number
  readonly items: number
  readonly note: string
}

export interface Input {
  readonly orders: readonly Order[]
  /** The same orders as JSON Lines, CSV and a JSON array. */
  readonly files: Readonly<Record<'jsonl' | 'csv' | 'json', string>>
  /** The `digestOf` the JSON Lines. */
  readonly digest: string
}

const REGIONS = ['north', 'south', 'east', 'west', 'overseas']
const WORDS = ['gift', 'wrap', 'leave', 'at', 'the', 'door', 'call', 'first', 'fragile,', 'café', '"urgent"', 'thanks']
const ORDERS_PER_CUSTOMER = 20

/** An order is about 140 bytes of JSON. */
export function generateInput(dir: string, count: number): Input {
  const pick = (values: readonly string[]): string => values[randomInt(values.length)]!
  const firstId = randomInt(1e9)
  const orders = Array.from({ length: count }, (_, index) => ({
    id: firstId + index,
    customer: `customer-${randomInt(Math.ceil(count / ORDERS_PER_CUSTOMER))}`,
    region: pick(REGIONS),
    total: randomInt(1, 100_000) / 100,
    items: randomInt(1, 20),
    note: Array.from({ length: randomInt(3, 12) }, () => pick(WORDS)).join(' '),
  }))
  const lines = orders.map((order) => JSON.stringify(order))
  const cells = orders.map(({ note, ...others }) => `${Object.values(others).join()},"${note.replaceAll('"', '""')}"`)
  const write = (extension: string, text: string): string => {
    const path = join(dir, `orders-${count}.${extension}`)
    writeFileSync(path, text)
    return path
  }
  const files = {
    jsonl: write('jsonl', `${lines.join('\n')}\n`),
    csv: write('csv', `${Object.keys(orders[0]!).join()}\n${cells.join('\n')}\n`),
    json: write('json', `[\n${lines.join(',\n')}\n]\n`),
  }
  return { orders, files, digest: digestOf(lines) }
}

/** Identifies a collection of texts, whatever their order, because partitions are read in any order. */
export function digestOf(texts: readonly string[]): string {
  return `${texts.length} ${texts.reduce((sum, text) => sum + crc32(text), 0)}`
}

export function linesOf(path: string): string[] {
  return readFileSync(path, 'utf8').split('\n').slice(0, -1)
}
