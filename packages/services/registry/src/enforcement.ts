import type { SchemaRules } from './rules.ts'

/**
 * The option `recordRules` of a node. With it, brokers check the records of a topic whose schema asks for that.
 * The code for the checks is loaded when the first schema does.
 */
export const schemaRules: {
  readonly topic: string
  readonly marker: string
  readonly open: () => Promise<Pick<SchemaRules, 'apply' | 'checkOf'>>
} = {
  topic: '_schemas',
  marker: '"ottla.enforce"',
  open: async () => new (await import('./rules.ts')).SchemaRules(),
}
