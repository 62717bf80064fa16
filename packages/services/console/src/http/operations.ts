import type {
  ClusterPage,
  ConnectorList,
  ConnectorPage,
  GroupList,
  GroupPage,
  Overview,
  Settings,
  TopicList,
  TopicPage,
} from '../api-types.ts'
import type { FoundRecords, TopicSchema, WholeRecord, WrittenRecords } from '../record-types.ts'
import type { SchemaVersion, SubjectList, SubjectPage, TopicSubjects } from '../schema-types.ts'
import type { Catalog } from '../team-types.ts'

interface Operation<Result, PathParameter extends string = never> {
  readonly path: Readonly<Record<PathParameter, string>>
  readonly result: Result
}

/**
 * The routes that `Console.call` offers, by `operationId`. The compiler checks both the callers and the routes'
 * results.
 */
export interface Operations {
  getOverview: Operation<Promise<Overview>>
  getCluster: Operation<Promise<ClusterPage>>
  getCatalog: Operation<Promise<Catalog>>
  listTopics: Operation<Promise<TopicList>>
  createTopic: Operation<Promise<object>>
  getTopic: Operation<Promise<TopicPage>, 'topic'>
  getTopicSchema: Operation<Promise<TopicSchema>, 'topic'>
  getTopicSubjects: Operation<Promise<TopicSubjects>, 'topic'>
  getTopicSettings: Operation<Promise<Settings>, 'topic'>
  searchRecords: Operation<AsyncIterable<FoundRecords>, 'topic'>
  writeRecords: Operation<Promise<WrittenRecords>, 'topic'>
  getRecord: Operation<Promise<WholeRecord>, 'topic' | 'partition' | 'offset'>
  listGroups: Operation<Promise<GroupList>>
  getGroup: Operation<Promise<GroupPage>, 'group'>
  listSubjects: Operation<Promise<SubjectList>>
  getSubject: Operation<Promise<SubjectPage>, 'subject'>
  getSchemaVersion: Operation<Promise<SchemaVersion>, 'subject' | 'version'>
  listConnectors: Operation<Promise<ConnectorList>>
  getConnector: Operation<Promise<ConnectorPage>, 'connector'>
  controlConnector: Operation<Promise<object>, 'connector'>
}

export type OperationResult<Id extends keyof Operations> = Awaited<Operations[Id]['result']>
