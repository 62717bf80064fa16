/** The API's route table. */
import type { Overview } from '../api-types.ts'
import type { Route } from '../http/route.ts'
import { guardRecords } from '../records/guard.ts'
import { accessRoutes } from './access.ts'
import { alertRoutes, prepareChecks } from './alerts.ts'
import { auditRoutes } from './audit.ts'
import { catalogRoutes } from './catalog.ts'
import { chartRoutes } from './charts.ts'
import { clientRoutes } from './clients.ts'
import { clusterRoutes } from './cluster.ts'
import { connectorRoutes } from './connectors.ts'
import { demoRoutes, hasDemo } from './demo.ts'
import { failureRoutes } from './failures.ts'
import { flowRoutes } from './flow.ts'
import { groupRoutes } from './groups.ts'
import { mirrorRoutes } from './mirrors.ts'
import { openApi } from './openapi.ts'
import { buildOverview } from './overview.ts'
import { quotaRoutes } from './quotas.ts'
import { moveRoutes } from './reassignments.ts'
import { protoUploadRoute, recordRoutes } from './records.ts'
import { schemaRoutes } from './schemas.ts'
import { settingRoutes } from './settings.ts'
import { sharedFilterRoutes } from './shared-filters.ts'
import { sqlRoutes } from './sql.ts'
import { topicRoutes } from './topics.ts'
import { topologyRoutes } from './topology.ts'
import { transactionRoutes } from './transactions.ts'
import { writeRoutes } from './write.ts'

export const routes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/overview',
    permission: 'read',
    operationId: 'getOverview',
    summary: 'Cluster health and current problems',
    responseType: 'Overview',
    run: async (call): Promise<Overview> => {
      const { watcher, bootstrap, command, user, displayName, access, demo } = call
      const isShown = await prepareChecks(call)
      const snapshot = await watcher.latest()
      const isDemoRunning = demo.isRunning || hasDemo(snapshot)
      return buildOverview(snapshot, watcher, { bootstrap, command, user, displayName, access, isDemoRunning }, isShown)
    },
  },
  {
    method: 'GET',
    path: '/api/openapi.json',
    permission: 'read',
    summary: 'This OpenAPI document',
    responseType: 'Description',
    run: () => openApi(routes),
  },
  ...flowRoutes,
  ...mirrorRoutes,
  ...demoRoutes,
  ...topicRoutes,
  ...groupRoutes,
  ...topologyRoutes,
  ...clusterRoutes,
  ...moveRoutes,
  ...clientRoutes,
  ...quotaRoutes,
  ...transactionRoutes,
  ...chartRoutes,
  ...alertRoutes,
  ...auditRoutes,
  ...accessRoutes,
  ...settingRoutes,
  ...connectorRoutes,
  ...schemaRoutes,
  ...sqlRoutes,
  ...recordRoutes.map(guardRecords),
  protoUploadRoute,
  ...failureRoutes.map(guardRecords),
  ...sharedFilterRoutes,
  ...catalogRoutes,
  ...writeRoutes,
]
