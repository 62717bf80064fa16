import type { ClientEvents } from '@ottla/dispatch'

/** Events about clients, topics and groups. Every function is optional and must not throw. */
export interface BrokerEvents extends ClientEvents {
  topicCreated?(topic: { readonly name: string; readonly partitions: number; readonly automatic: boolean }): void
  topicDeleted?(name: string): void
  groupStable?(groupId: string, generation: number, members: number): void
}
