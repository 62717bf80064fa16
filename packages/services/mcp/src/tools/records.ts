/** The tools that read records. None of them joins a group, commits an offset, or can unmask a field. */

import { isUtf8 } from 'node:buffer'
import { pushAll } from '@ottla/base/arrays'
import { type ControlResources, isControlTopic, topicPolicy } from '@ottla/base/system-topics'
import type { FoundRecords, Payload, RecordRow } from '@ottla/console'
import * as v from 'valibot'
import {
  defineTool,
  integerArgument,
  PARTITION_ARGUMENT,
  TOPIC_ARGUMENT,
  type Tool,
  type ToolCall,
  textArgument,
} from './tool.ts'

const OFFSET_ARGUMENT = v.pipe(
  v.union([v.pipe(v.string(), v.regex(/^\d{1,19}$/)), integerArgument('An offset', 0, Number.MAX_SAFE_INTEGER)]),
  v.description('An offset, as a string or a number'),
)

const SEARCH_ARGUMENTS = {
  topic: TOPIC_ARGUMENT,
  filter: v.optional(
    textArgument("A string that the record contains, or a condition such as: status = 'failed' and total > 100"),
  ),
  start: v.optional(
    v.pipe(
      v.picklist(['newest', 'oldest', 'offset', 'time', 'group']),
      v.description(
        '`newest` (the default) searches backward, and the other values search forward. The last three require `at`',
      ),
    ),
  ),
  at: v.optional(textArgument('An offset, a time in epoch milliseconds, or a group id, depending on `start`')),
  partition: v.optional(PARTITION_ARGUMENT),
  limit: v.optional(integerArgument('The maximum number of records. Default 10', 1, 50)),
  after: v.optional(textArgument('`next` of the previous result, to continue that search')),
}

export const recordTools: readonly Tool[] = [
  defineTool(
    'search_records',
    "Searches a topic's committed records, decoded with their schemas. Long values are truncated: use get_record for the rest. A search that reaches its deadline returns partial results and a `next` cursor",
    SEARCH_ARGUMENTS,
    search,
  ),
  defineTool(
    'get_record',
    'Returns one record with its key, value and headers, and the groups that have read it',
    { topic: TOPIC_ARGUMENT, partition: PARTITION_ARGUMENT, offset: OFFSET_ARGUMENT },
    async ({ topic, partition, offset }, { get, controlResources }) => {
      checkTopic(topic, await controlResources())
      const path = { topic, partition: String(partition), offset: String(offset) }
      const record = await get('getRecord', path)
      const headers = record.headers.map(({ name, value }) => ({ name, value: renderPayload(value) }))
      return { ...record, key: renderPayload(record.key), value: renderPayload(record.value), headers }
    },
  ),
  defineTool(
    'query_sql',
    "Runs one SELECT over the current contents of topics, in the ksqlDB dialect. It can query the SQL server's streams and tables, and any topic without declaring it first. Example: select region, count(*), sum(total) from orders group by region",
    {
      query: textArgument('One SELECT statement'),
      limit: v.optional(integerArgument('The maximum number of rows. Default 50', 1, 1000)),
    },
    async ({ query, limit = 50 }, { sql, signal, controlResources }) => {
      const control = await controlResources()
      return await sql(query, { limit, signal, checkTopic: (topic) => checkTopic(topic, control) })
    },
  ),
]

/** Keeps connector passwords, encryption keys and the audit log out of prompts, and agents out of the services. */
export function checkTopic(topic: string, control: ControlResources): void {
  if (!topicPolicy(topic).isSecret && !isControlTopic(topic, control)) return
  throw new Error(
    `${topic} is an internal topic, which can hold secrets. This server neither reads nor writes its records`,
  )
}

async function search(
  { topic, limit = 10, ...rest }: v.InferOutput<v.StrictObjectSchema<typeof SEARCH_ARGUMENTS, undefined>>,
  { console, signal, controlResources }: ToolCall,
): Promise<object> {
  checkTopic(topic, await controlResources())
  const given = Object.entries({ ...rest, limit, isolation: 'committed' })
  const query = Object.fromEntries(given.map(([name, value]) => [name, String(value)]))
  const request = { path: { topic }, query, signal }
  const records: RecordRow[] = []
  let last: FoundRecords | undefined
  try {
    for await (last of await console.call('searchRecords', request)) pushAll(records, last.records)
  } catch (error) {
    if (!signal.aborted) throw error
  }
  if (last === undefined) throw signal.reason
  const { searched, leftOut, undecoded, next } = last
  return { records, searched, partitionsLeftOut: leftOut, undecoded, next: next === '' ? null : next }
}

function renderPayload(payload: Payload | null): object | null {
  if (payload === null) return null
  const { size, decoded, problem, base64, isMasked } = payload
  const bytes = Buffer.from(base64, 'base64')
  const isCutOff = decoded === null && bytes.length < size
  // The cut may be inside a character, which has up to four bytes.
  const isText = (isCutOff ? [0, 1, 2, 3] : [0]).some((cut) => isUtf8(bytes.subarray(0, bytes.length - cut)))
  const content = decoded ?? (isText ? { text: bytes.toString() } : { base64 })
  return { size, ...content, ...(problem === null ? {} : { problem }), ...(isCutOff ? { isCutOff } : {}), isMasked }
}
