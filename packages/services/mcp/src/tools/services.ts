/** The tools about the schema registry and Kafka Connect. */
import * as v from 'valibot'
import { CONTAINS_ARGUMENT, defineTool, integerArgument, type Tool, textArgument } from './tool.ts'

/** An error can quote a record, and a source offset can contain a record key. */
const HIDDEN_MESSAGE =
  '<MASKED>, because a topic of this connector has tagged fields. A person can see it in the console'

export const CONNECTOR_ARGUMENT: v.GenericSchema<string> = textArgument('The name of a connector')

export const serviceTools: readonly Tool[] = [
  defineTool(
    'list_schemas',
    "Lists the schema registry's subjects with their latest version numbers",
    { contains: CONTAINS_ARGUMENT },
    async ({ contains = '' }, { get }) => ({
      subjects: (await get('listSubjects', {})).subjects.filter(({ name }) => name.includes(contains)),
    }),
  ),
  defineTool(
    'get_schema',
    'Returns the Avro, Protobuf or JSON schema of a subject, its versions and its compatibility level',
    {
      subject: textArgument('For example orders-value'),
      version: v.optional(integerArgument('Default: the newest', 1, 2 ** 31 - 1)),
    },
    async ({ subject, version }, { get }) => {
      const { versions, ownLevel, defaultLevel } = await get('getSubject', { subject })
      const path = { subject, version: String(version ?? 'latest') }
      const schema = await get('getSchemaVersion', path)
      return { ...schema, versions, compatibility: ownLevel ?? defaultLevel }
    },
  ),
  defineTool(
    'list_connectors',
    'Lists Kafka Connect connectors with their status and lag',
    {},
    async (_, { get, hasTags }) => {
      const { connectors, errors } = await get('listConnectors', {})
      const shown = connectors.map(async (connector) =>
        connector.reason !== null && (await hasTags(connector.topics))
          ? { ...connector, reason: HIDDEN_MESSAGE }
          : connector,
      )
      return { connectors: await Promise.all(shown), ...(errors.length > 0 && { errors }) }
    },
  ),
  defineTool(
    'describe_connector',
    'Describes a connector: its tasks, their errors, and its position. The config is omitted because it can contain passwords',
    { connector: CONNECTOR_ARGUMENT },
    async (path, { get, hasTags }) => {
      const { connector, parts, positions } = await get('getConnector', path)
      if (!(await hasTags(connector.topics))) return { connector, tasks: parts, positions }
      return {
        connector: { ...connector, reason: connector.reason && HIDDEN_MESSAGE },
        tasks: parts.map((part) => ({ ...part, reason: part.reason && HIDDEN_MESSAGE, trace: null })),
        positions: positions && HIDDEN_MESSAGE,
      }
    },
  ),
]
