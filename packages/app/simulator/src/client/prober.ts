/** Sends single requests about one group and its transactional id, and records them in the history. */

import type { PeerConnection } from '@ottla/net'
import {
  createOffsetFetchRequest,
  createOffsetFetchRequestGroup,
  createOffsetFetchRequestTopics,
  ErrorCode,
  errorInfo,
  type MessageType,
  OffsetFetchRequestType,
  OffsetFetchResponseType,
} from '@ottla/protocol'
import type { History, PartitionRef } from '../history.ts'
import type { ProbeOp, ProbeStep } from '../probe-op.ts'
import { type Client, networkErrorName } from './client.ts'

const FIRST_FETCH_WITH_GROUPS = 8
const MAX_ATTEMPTS = 5

export interface Probe<Q, R> {
  readonly step: ProbeStep
  readonly number: number
  readonly types: { readonly request: MessageType<Q>; readonly response: MessageType<R> }
  /** The lowest version, and the highest one if it is not the broker's. */
  readonly versions: readonly [minVersion: number, most?: number]
  readonly request: Q
  /** The broker. The coordinator of the group by default. */
  readonly to?: () => Promise<PeerConnection>
  readonly errorOf: (response: R) => number
  /** Replaces `number` in the history. */
  readonly numberOf?: (response: R) => number
}

export class Prober {
  readonly client: Client
  readonly subject: string
  readonly #history: History

  constructor(client: Client, history: History, subject: string) {
    this.client = client
    this.subject = subject
    this.#history = history
  }

  /**
   * Resolves to the response, or to null if the request has failed. Repeats the request a few times after an error that
   * allows this. It never repeats a request without a response, because that request may still arrive.
   */
  async send<Q, R>(probe: Probe<Q, R>): Promise<R | null> {
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const response = await this.#sendOnce(probe)
      if (response === null) return null
      const errorCode = probe.errorOf(response)
      if (errorCode === ErrorCode.NONE) return response
      if (!errorInfo(errorCode).retriable || errorCode === ErrorCode.UNSTABLE_OFFSET_COMMIT) return null
      await this.client.pause(200)
    }
    return null
  }

  /** Reads the committed offset of the group. */
  async fetchOffset({ topic, topicId, partition }: PartitionRef, requireStable: boolean): Promise<void> {
    const topics = [createOffsetFetchRequestTopics({ name: topic, topicId, partitionIndexes: [partition] })]
    const groups = [createOffsetFetchRequestGroup({ groupId: this.subject, topics })]
    await this.send({
      step: requireStable ? 'fetch-stable-offset' : 'fetch-offset',
      number: -1,
      types: { request: OffsetFetchRequestType, response: OffsetFetchResponseType },
      versions: [FIRST_FETCH_WITH_GROUPS],
      request: createOffsetFetchRequest({ groups, requireStable }),
      errorOf: ({ groups: [group] }) => group!.errorCode || group!.topics[0]!.partitions[0]!.errorCode,
      numberOf: ({ groups: [group] }) => Number(group!.topics[0]?.partitions[0]?.committedOffset ?? -1),
    })
  }

  async #sendOnce<Q, R>(probe: Probe<Q, R>): Promise<R | null> {
    const { client, subject } = this
    const { step, number, types, versions, request } = probe
    const peer = await (probe.to?.() ?? client.coordinator(subject))
    const op = this.#history.begin<ProbeOp>(client.name, { kind: 'probe', step, subject, number })
    op.broker = peer.address.host
    try {
      const version = Math.min(
        client.versionFor(peer, types.request as MessageType<unknown>, versions[0]),
        versions[1] ?? Infinity,
      )
      const response = await peer.request(types.request, types.response, version, request)
      const errorCode = probe.errorOf(response)
      client.onErrorCode(errorCode)
      op.number = probe.numberOf?.(response) ?? number
      const { name, retriable } = errorInfo(errorCode)
      if (errorCode === ErrorCode.NONE) this.#history.end(op, 'ok')
      else this.#history.end(op, retriable ? 'unknown' : 'refused', name)
      return response
    } catch (error) {
      this.#history.end(op, 'unknown', networkErrorName(error))
      return null
    }
  }
}
