/** Exports for the simulator, which observes these classes and injects bugs to test its own checkers. */

export { BrokerPeers } from './cluster/broker-peers.ts'
export { FollowerRole } from './replication/follower-role.ts'
export { InSyncReplicas } from './replication/in-sync-replicas.ts'
export { LeaderRole } from './replication/leader-role.ts'
export { Partition } from './replication/partition.ts'
