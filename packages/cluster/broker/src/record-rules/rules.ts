import type { RecordError } from '@ottla/log'
import type { BatchRecord } from '@ottla/protocol'

/** Checks one batch. */
export interface BatchCheck {
  /** Returns the reason why the topic refuses the record, or null. */
  readonly check: (record: Pick<BatchRecord, 'key' | 'value' | 'headers'>, batchIndex: number) => string | null
  /**
   * The work that another thread does after `check` has accepted all records, or null. Resolves to some of the bad
   * records, or to null if it takes too long. Rejects if the thread fails.
   */
  readonly rest: (() => Promise<readonly RecordError[] | null>) | null
}

/** The rules that a schema registry has in its topic. */
export interface RecordRules {
  /** Gets each record of the topic, in order. Throws an error if the record is damaged. */
  apply(key: string, value: string | null, timestamp: number): void
  /** null: the topic accepts every record. */
  checkOf(topic: string): BatchCheck | null
  /** The topics that have a check. */
  checkedTopics(): readonly string[]
  /** True if a change of the schemas of this topic can change its check. */
  hasRule(topic: string): boolean
}

export interface RecordRulesSource {
  /** The topic of the registry. */
  readonly topic: string
  /** Without this text in one of its records, the topic has no rules. Then the broker keeps nothing of it in memory. */
  readonly marker: string
  /** Returns rules that know nothing yet. */
  readonly open: () => Promise<RecordRules>
  /** The topic whose rule this record of the registry can change, or null. Its writer needs ALTER_CONFIGS for it. */
  readonly configuredBy: (key: Buffer, value: Buffer | null, hasRule: (topic: string) => boolean) => string | null
}
