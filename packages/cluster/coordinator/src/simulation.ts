/** Only for the simulator. It watches these classes, and puts bugs into them to check that it finds them. */
export { ConsumerGroup } from './group/consumer/consumer-group.ts'
export { GroupState } from './group/group-state.ts'
export { ShardHosts } from './shard-hosts.ts'
export { TransactionShard } from './transaction/shard.ts'
export type { Transaction } from './transaction/transaction.ts'
