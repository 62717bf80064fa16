/** The tools that change something. They exist only if the user allows them, and none of them deletes data. */
import * as v from 'valibot'
import { checkTopic } from './records.ts'
import { CONNECTOR_ARGUMENT } from './services.ts'
import { defineTool, integerArgument, TOPIC_ARGUMENT, type Tool, textArgument } from './tool.ts'

export const writeTools: readonly Tool[] = [
  defineTool(
    'create_topic',
    "Creates a topic with the brokers' default configs",
    {
      topic: TOPIC_ARGUMENT,
      partitions: v.optional(integerArgument('Default: the broker setting', 1, 1000)),
      replicationFactor: v.optional(integerArgument('Default: the broker setting', 1, 32_767)),
    },
    async ({ topic, partitions, replicationFactor }, { console, signal, controlResources }) => {
      checkTopic(topic, await controlResources())
      await console.call('createTopic', {
        path: {},
        body: { name: topic, partitions, replicas: replicationFactor },
        signal,
      })
      return { created: topic }
    },
  ),
  defineTool(
    'produce_record',
    'Appends one record to an existing topic. If the topic uses a value schema, `value` must be JSON that conforms to it',
    {
      topic: TOPIC_ARGUMENT,
      key: v.optional(textArgument('The key as a string. If the topic uses a key schema, JSON that conforms to it')),
      value: textArgument('The value as a string'),
      message: v.optional(textArgument('The Protobuf message of the value. Default: the first of its schema')),
      headers: v.optional(v.record(v.string(), v.string())),
      withoutSchema: v.optional(v.pipe(v.boolean(), v.description('Set this if the cluster has no schema registry'))),
    },
    async (
      { topic, key, value, message, headers = {}, withoutSchema = false },
      { console, get, signal, controlResources },
    ) => {
      checkTopic(topic, await controlResources())
      // While the registry is down, a plain value would skip the contract and the encryption of the topic.
      const subjects = await get('getTopicSubjects', { topic }).catch((error: unknown) => {
        if (withoutSchema) return null
        throw new Error(`${(error as Error).message}. If the cluster has no registry, set withoutSchema`, {
          cause: error,
        })
      })
      const schemaId = subjects?.value?.id ?? null
      const stored = schemaId === null ? await get('getTopicSchema', { topic }) : null
      if (stored?.hasEncodedValues === true) throw new Error(`Cannot encode a value for ${topic}: ${stored.problem!}`)
      const body = {
        key,
        value,
        schemaId,
        message,
        headers: Object.entries(headers).map(([name, headerValue]) => ({ name, value: headerValue })),
      }
      const request = { path: { topic }, body, signal }
      const { partition, offset } = await console.call('writeRecords', request)
      return { topic, partition, offset, schemaId }
    },
  ),
  defineTool(
    'control_connector',
    'Pauses, resumes or restarts a connector',
    { connector: CONNECTOR_ARGUMENT, action: v.picklist(['pause', 'resume', 'restart']) },
    async ({ connector, action }, { console, signal }) => {
      await console.call('controlConnector', { path: { connector }, body: { do: action }, signal })
      return { connector, accepted: action }
    },
  ),
]
