/** Plans and executes partition reassignments. */
export { cordonForDrain, fetchBalancerStatus } from './moves/balancer.ts'
export {
  type BrokerReport,
  type BrokerReports,
  brokerReportOf,
  brokerReportRequest,
  measureMove,
  reportedSize,
} from './moves/broker-report.ts'
export { hasHiddenTopics, requireAllTopicsVisible } from './moves/hidden-topics.ts'
export { LagTrend } from './moves/lag-trend.ts'
export { fetchLayout, planBrokerOf } from './moves/layout.ts'
export {
  addedReplicas,
  afterMoves,
  type ClusterLayout,
  clientTraffic,
  copiedBytes,
  directoryName,
  diskUsage,
  type Move,
  nameOf,
  type PlacedPartition,
  type Plan,
  type PlanGoals,
  type PlannedMove,
} from './moves/model.ts'
export { planInSteps, planMoves, requireFeasible } from './moves/plan.ts'
export { isAsPlanned, type MoveProgress, runMoves } from './moves/run.ts'
export { removeThrottle, setThrottle } from './moves/throttle.ts'
