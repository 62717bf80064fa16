import type { RecordError } from '@ottla/log'
import type { BatchRecord } from '@ottla/protocol'

export interface BatchCheck {
  /** Returns the reason why the topic rejects the record, or null. */
  readonly check: (record: Pick<BatchRecord, 'key' | 'value' | 'headers'>, batchIndex: number) => string | null
  /**
   * The remaining checks, which run in a child process once `check` has accepted all records. Resolves to a sample of
   * the invalid records, or to null on timeout. Rejects if that process cannot start.
   */
  readonly rest: (() => Promise<readonly RecordError[] | null>) | null
}

/** The validation rules stored in the schema registry's topic. */
export interface RecordRules {
  /** Called for each record of the topic, in order. Throws if the record is malformed. */
  apply(key: string, value: string | null, timestamp: number): void
  /** null if the topic accepts every record. */
  checkOf(topic: string): BatchCheck | null
  /** The topics whose records are validated. */
  checkedTopics(): readonly string[]
  /** True if a schema change can affect the validation of this topic. */
  hasRule(topic: string): boolean
  /** True if a schema explicitly enables or disables the validation of this topic. */
  isConfigured(topic: string): boolean
  /** If these rules have skipped records that they now need, an empty rule set into which to replay the topic. */
  successor(): RecordRules | null
}

export interface RecordRulesSource {
  /** The topic of the registry. */
  readonly topic: string
  /** Rules exist only if a record contains this string. Otherwise the broker keeps no schemas in memory. */
  readonly marker: string
  /** Creates an empty rule set. */
  readonly open: () => Promise<RecordRules>
  /** The topic whose rule this record of the registry can change, or null. Its writer needs ALTER_CONFIGS for it. */
  readonly configuredBy: (key: Buffer, value: Buffer | null, hasRule: (topic: string) => boolean) => string | null
}
