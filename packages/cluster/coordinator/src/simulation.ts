/** Exports for the simulator, which observes these classes and injects bugs to prove that its checkers detect them. */
export { ConsumerGroup } from './group/consumer/consumer-group.ts'
export { GroupState } from './group/group-state.ts'
export { ShardHosts } from './shard-hosts.ts'
export { TransactionShard } from './transaction/shard.ts'
export type { Transaction } from './transaction/transaction.ts'
