/** Only for the simulator. It watches these classes, and puts bugs into them to check that it finds them. */

export { BrokerPeers } from './cluster/broker-peers.ts'
export { FollowerRole } from './replication/follower-role.ts'
export { InSyncReplicas } from './replication/in-sync-replicas.ts'
export { LeaderRole } from './replication/leader-role.ts'
export { Partition } from './replication/partition.ts'
