import type { RecordRulesSource } from '@ottla/broker'

/** Schemas can ask the broker to check the records of their topic. The code for that is loaded when the first schema does. */
export const schemaRules: RecordRulesSource = {
  topic: '_schemas',
  marker: '"ottla.enforce"',
  open: async () => {
    const { SchemaRules } = await import('@ottla/registry/rules')
    return new SchemaRules()
  },
}
