/**
 * The parsed tables by message name. They are parsed on first use, because most programs only need the generated
 * codecs.
 */

import { tableTexts } from '../generated/tables.ts'
import { parseTable } from '../table/parse.ts'
import { isEmpty, type Message } from '../table/schema.ts'

let messages: ReadonlyMap<string, Message> | null = null

/** All messages that have at least one version. */
export function messageSchemas(): ReadonlyMap<string, Message> {
  messages ??= new Map(
    [...tableTexts]
      .flatMap(([path, text]) => parseTable(path, text).messages)
      .filter((message) => !isEmpty(message.versions))
      .map((message) => [message.name, message]),
  )
  return messages
}

export function messageSchema(name: string): Message | null {
  return messageSchemas().get(name) ?? null
}
