/** The machine that a broker declares, and the rule that keeps the replicas of a partition on different machines. */

import type { UnknownTag } from './bytes/unknown-tags.ts'

/**
 * In a BrokerRegistration request, its record, and a broker of a DescribeCluster response: a byte whose lowest bit is
 * `allowsSharedReplicas`, and then the name. Apache Kafka ignores it.
 */
const MACHINE_TAG = 20_352

export const MACHINE_NAME_KEY = 'ottla.machine.name'
export const SHARED_REPLICAS_KEY = 'ottla.machine.allow.shared.replicas'
/** Ends every refusal. */
export const SHARED_REPLICAS_ADVICE: string = `To let replicas share a machine, set ${SHARED_REPLICAS_KEY}=true on its brokers`

/** The machine that a broker has declared. */
export interface Machine {
  /** The broker's `ottla.machine.name`. */
  readonly name: string
  /** True if the broker may hold a partition that another broker of the machine also holds. */
  readonly allowsSharedReplicas: boolean
}

/** A broker that declares no machine counts as alone on one. */
export interface OnMachine {
  readonly machine?: Machine | undefined
}

export function machineTags(machine: Machine | undefined): UnknownTag[] {
  if (machine === undefined) return []
  const data = Buffer.concat([Buffer.of(Number(machine.allowsSharedReplicas)), Buffer.from(machine.name)])
  return [{ tag: MACHINE_TAG, data }]
}

/** Has no property if the field is absent. */
export function decodeMachine(tags: readonly UnknownTag[] | null): { readonly machine?: Machine } {
  const data = tags?.find(({ tag }) => tag === MACHINE_TAG)?.data
  if (data === undefined || data.length < 2) return {}
  return { machine: { name: data.toString('utf8', 1), allowsSharedReplicas: (data[0]! & 1) === 1 } }
}

/** True if two different brokers must not hold the same partition. */
export function excludeEachOther(a: OnMachine, b: OnMachine): boolean {
  const name = exclusiveMachineOf(a)
  return name !== null && name === exclusiveMachineOf(b)
}

/** The number of replicas that these brokers can hold of one partition. */
export function maxReplicationFactor(brokers: Iterable<OnMachine>): number {
  return new Set(Array.from(brokers, (broker, index) => exclusiveMachineOf(broker) ?? index)).size
}

function exclusiveMachineOf({ machine }: OnMachine): string | null {
  return machine?.allowsSharedReplicas === false ? machine.name : null
}
