/** A connector that somebody could create. */
import type { Props } from '../config/read.ts'

export interface Plan {
  readonly name: string
  readonly config: Props
  /** For people: what goes where. */
  readonly says: readonly string[]
  /** The topics that the connector writes. */
  readonly topics: readonly string[]
  /** For people: what to do when the connector is deleted. */
  readonly afterwards?: string
}

export interface Wishes {
  /** Tables to read. Empty: the only one. `*`: all. */
  readonly tables: readonly string[]
  /** Topics to bring to the address. Empty: the connector reads from the address. */
  readonly topics: readonly string[]
  /** Follow the log of the database, and not its tables. */
  readonly changes: boolean
}

/** A string that can be a part of the name of a topic. */
export function safeName(text: string): string {
  return text.replaceAll(/[^\w.-]+/g, '_')
}

export const TEXT = 'org.apache.kafka.connect.storage.StringConverter'

/** Values are plain JSON, with decimals as numbers. */
export const PLAIN_JSON: Props = {
  'value.converter': 'org.apache.kafka.connect.json.JsonConverter',
  'value.converter.schemas.enable': 'false',
  'value.converter.decimal.format': 'NUMERIC',
}
