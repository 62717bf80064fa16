/** The destination of a request. The engine finds the right broker for each attempt. */
export type Destination =
  | { readonly kind: 'any' }
  | { readonly kind: 'controller' }
  | { readonly kind: 'broker'; readonly id: number }
  | { readonly kind: 'leader'; readonly topic: string; readonly partition: number }
  | { readonly kind: 'coordinator'; readonly type: CoordinatorType; readonly key: string }

/** The values of `KeyType` in FindCoordinator. */
export const CoordinatorType = { group: 0, transaction: 1, share: 2 } as const
export type CoordinatorType = (typeof CoordinatorType)[keyof typeof CoordinatorType]

/** The least loaded broker, for requests that any broker can serve. */
export const anyBroker: Destination = { kind: 'any' }

/**
 * The controller, for changes of topics, configs and users. In a cluster with KRaft, the request goes to a broker,
 * which passes it on to the controller.
 */
export const controller: Destination = { kind: 'controller' }

export function broker(id: number): Destination {
  return { kind: 'broker', id }
}

export function leaderOf(topic: string, partition: number): Destination {
  return { kind: 'leader', topic, partition }
}

export function groupCoordinator(groupId: string): Destination {
  return { kind: 'coordinator', type: CoordinatorType.group, key: groupId }
}

export function transactionCoordinator(transactionalId: string): Destination {
  return { kind: 'coordinator', type: CoordinatorType.transaction, key: transactionalId }
}
