/**
 * Notices that a target has gone back in time. Each committed offset carries a receipt: what the target had confirmed
 * by then. A target that no longer confirms it was restored, or has lost commits in a failover.
 */
import type { CommittedOffset } from '@ottla/client'
import type { LogIdentity } from '@ottla/client/log-position'
import * as v from 'valibot'
import { type CopyTarget, PROGRESS_TABLE, type TargetEvidence } from '../connector.ts'

const metadataSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ target: v.string(), instance: v.record(v.string(), v.string()), offset: v.number() }),
)

/** `instance` is empty, and `offset` is 0, if the target cannot tell. */
interface Receipt {
  readonly target: string
  readonly instance: TargetEvidence['instance']
  readonly offset: number
}

type PartitionReceipt = readonly [partition: number, receipt: Receipt]

interface PendingWrite {
  readonly partition: number
  readonly endOffset: number
  /** Valid only if the write succeeds, because a transaction stores the progress together with the rows. */
  receipt: Receipt | null
  target?: CopyTarget
}

export class CopyReceipts {
  readonly #topic: string
  readonly #logOf: (partition: number) => LogIdentity
  /** By partition, for all tasks. An outdated receipt only asks for less. */
  readonly #committed = new Map<number, Receipt>()
  /** By partition: the receipts for this task's writes. */
  readonly #own = new Map<number, Receipt>()
  /** The target that was last found intact. */
  #verified: { readonly target: CopyTarget; readonly evidence: TargetEvidence } | null = null
  #pending: PendingWrite | null = null
  /** Whether the target has refused the offset of the last write. */
  #isRefused = false

  constructor(topic: string, logOf: (partition: number) => LogIdentity) {
    this.#topic = topic
    this.#logOf = logOf
  }

  /** For the task's status. null if a restore would be noticed. */
  get warning(): string | null {
    if (this.#verified === null) return null
    const { target, evidence } = this.#verified
    const problem = evidence.problem ?? (this.#isRefused ? `it could not write to ${PROGRESS_TABLE}` : null)
    return problem && `the sink would not notice a restore of ${target.name}, because ${problem}`
  }

  /** Offsets that a user, a resync or an earlier release has committed have no receipt. */
  load(offsets: readonly CommittedOffset[]): void {
    this.#committed.clear()
    for (const { partition, metadata } of offsets) {
      const { success, output } = v.safeParse(metadataSchema, metadata)
      if (success) this.#committed.set(partition, output)
    }
  }

  forget(): void {
    this.#own.clear()
  }

  /** Call before reading the target, because other tasks keep writing. */
  of({ name }: CopyTarget): readonly PartitionReceipt[] {
    return [...this.#committed, ...this.#own].filter(([, receipt]) => receipt.target === name)
  }

  async areConfirmed(target: CopyTarget, receipts: readonly PartitionReceipt[]): Promise<boolean> {
    const evidence = (await target.progress?.read(this.#logOf(0).topicId!)) ?? { instance: {} }
    const { instance, offsets, sequence = 0 } = evidence
    const isIntact = receipts.every(([partition, receipt]) => {
      const isReplaced = Object.entries(instance).some(([name, id]) => id !== (receipt.instance[name] ?? id))
      const stored = target.storedOffset?.(this.#topic, this.#logOf(partition)) ?? offsets?.get(partition) ?? sequence
      return !isReplaced && stored >= receipt.offset
    })
    if (!isIntact) return false
    // A target that has become usable may accept the next offset.
    if (this.#verified?.evidence.problem !== undefined) this.#isRefused = false
    this.#verified = { target, evidence }
    return true
  }

  /** `write` calls `advance` for each target, before it stores the records up to `endOffset`. */
  async track(partition: number, endOffset: number, write: () => void | Promise<void>): Promise<void> {
    const pending: PendingWrite = { partition, endOffset, receipt: null }
    this.#pending = pending
    try {
      await write()
    } finally {
      this.#pending = null
    }
    const { receipt, target } = pending
    if (receipt === null) return
    const sequence = (await target?.progress?.readSequence?.()) ?? 0
    this.#own.set(partition, { ...receipt, offset: Math.max(receipt.offset, sequence) })
  }

  /** Receipts never go back, and the target does not advance past a gap, so a write cannot hide a loss. */
  async advance(target: CopyTarget): Promise<void> {
    const pending = this.#pending
    if (pending === null) return
    const last = this.#receiptOf(pending.partition, target)
    const next = Math.max(last.offset, pending.endOffset)
    const isStored = await target.progress?.advance?.(this.#logOf(pending.partition), last.offset, next)
    pending.receipt = isStored === true ? { ...last, offset: next } : last
    pending.target = target
    this.#isRefused = isStored === false
  }

  /** For the commit of a partition's offset. */
  metadataOf(partition: number): string {
    const target = this.#verified?.target
    // A sink that buffers knows what it has stored only after its flush.
    if (target?.storedOffset !== undefined) {
      const last = this.#receiptOf(partition, target)
      const stored = target.storedOffset(this.#topic, this.#logOf(partition))
      this.#own.set(partition, { ...last, offset: Math.max(last.offset, stored) })
    }
    const receipt = this.#own.get(partition) ?? this.#committed.get(partition)
    return receipt === undefined ? '' : JSON.stringify(receipt)
  }

  #receiptOf(partition: number, { name }: CopyTarget): Receipt {
    const last = this.#own.get(partition) ?? this.#committed.get(partition)
    const receipt = last?.target === name ? last : { target: name, instance: {}, offset: 0 }
    if (this.#verified?.target.name !== name) return receipt
    const { instance, problem } = this.#verified.evidence
    // The earlier ids still reveal a restore once the target tells them again.
    const isPartial = problem !== undefined || Object.keys(instance).length === 0
    return { ...receipt, instance: { ...(isPartial && receipt.instance), ...instance } }
  }
}
