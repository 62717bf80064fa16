/** Debezium's transformation that sends the changes of several tables, such as shards, to one topic. */
import { boolean, string } from '../../config/key.ts'
import { noEffect } from '../../config/other-settings.ts'
import { type Config, readConfig } from '../../config/read.ts'
import { schemaName } from '../../connectors/debezium/names.ts'
import { type Data, NULL_DATA, type Schema } from '../../data/schema.ts'
import { requireFields } from '../../data/values.ts'
import { ConfigError, DataError } from '../../errors.ts'
import { createReplacer } from '../routers.ts'
import { oncePerSchema, type Transform, type TransformationType } from '../transformation.ts'
import { isEnvelope } from './envelope.ts'

const routerConfigDef = (field: string) => ({
  'topic.regex': string('A regular expression for the topics to reroute. It must match the entire name.'),
  'topic.replacement': string('The new topic name. `$1` refers to the first capture group.'),
  'key.enforce.uniqueness': boolean('Whether to add a key field that identifies the source table.', { default: true }),
  'key.field.name': string('The name of the added key field.', { default: field }),
  'key.field.regex': string(
    'A regular expression for the original topic name. If it does not match, the key field contains the full name.',
    {
      default: '',
    },
  ),
  'key.field.replacement': string('The value of the key field if `key.field.regex` matches.', { default: '' }),
  'schema.name.adjustment.mode': string('How to adjust schema names for Avro.', {
    default: 'none',
    oneOf: ['none', 'avro', 'avro_unicode'],
  }),
})

/** ToLogicalTopicRouter is the newer name of ByLogicalTableRouter. */
export const logicalTableRouters: readonly TransformationType[] = Object.entries({
  ByLogicalTableRouter: routerConfigDef('__dbz__physicalTableIdentifier'),
  ToLogicalTopicRouter: routerConfigDef('__dbz__sourceIdentifier'),
}).map(([name, config]) => ({
  class: `io.debezium.transforms.${name}`,
  config,
  otherSettings: [
    noEffect('The caches have no fixed size.', ['logical.destination.cache.size', 'logical.table.cache.size']),
  ],
  create: (props) => createRouter(readConfig(config, props)),
}))

function createRouter(config: Config<ReturnType<typeof routerConfigDef>>): Transform {
  const { 'key.field.name': field, 'key.enforce.uniqueness': isUnique } = config
  const regex = config['key.field.regex'].trim()
  const replacement = config['key.field.replacement']
  if (regex !== '' && replacement.trim() === '') throw new ConfigError('key.field.regex requires key.field.replacement')
  const topicOf = createReplacer(config['topic.regex'], config['topic.replacement'])
  const tableOf = regex === '' ? () => null : createReplacer(regex, replacement)
  const named = (schema: Schema, name: string): Schema => ({
    ...schema,
    name: schemaName(name, config['schema.name.adjustment.mode']),
  })
  const keySchema = oncePerSchema((schema, topic) => {
    const fields = [...schema.fields!, ...(isUnique ? [{ name: field, schema: { type: 'string' as const } }] : [])]
    return named({ ...schema, fields }, `${topic}.Key`)
  })
  const valueSchema = oncePerSchema((schema, topic) => {
    const fields = schema.fields!.map((field) =>
      field.name === 'before' || field.name === 'after'
        ? { ...field, schema: named(field.schema, `${topic}.Value`) }
        : field,
    )
    return named({ ...schema, fields }, `${topic}.Envelope`)
  })
  const keyOf = ({ schema, value }: Data, from: string, to: string): Data => {
    if (value === null) return NULL_DATA
    if (schema?.type !== 'struct') throw new DataError('ByLogicalTableRouter requires a struct key with a schema')
    const more = isUnique ? { [field]: tableOf(from) ?? from } : {}
    return { schema: keySchema(schema, to), value: { ...requireFields(value, 'the router'), ...more } }
  }
  return (record) => {
    const topic = topicOf(record.topic) ?? ''
    if (topic === '') return record
    const { value } = record
    return {
      ...record,
      topic,
      key: keyOf(record.key, record.topic, topic),
      value: isEnvelope(value) ? { ...value, schema: valueSchema(value.schema, topic) } : value,
    }
  }
}
