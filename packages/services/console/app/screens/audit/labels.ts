import type { AuditEntry, AuditResult } from '../../../src/operation-types.ts'

export const RESULT_BADGES: Readonly<Record<AuditResult, readonly [shape: string, word: string]>> = {
  done: ['ok', 'Succeeded'],
  checked: ['idle', 'Dry run'],
  failed: ['warn', 'Failed'],
  refused: ['bad', 'Denied'],
  login: ['idle', 'Logged in'],
  'login failed': ['bad', 'Login failed'],
  access: ['idle', 'First access'],
  export: ['ok', 'Succeeded'],
  dropped: ['warn', 'Dropped'],
}

const ACTION_LABELS: Readonly<Record<string, string>> = {
  '': 'Too many events',
  SaslAuthenticate: 'Log in',
  TLS: 'Log in with a certificate',
  HTTP: 'Log in over HTTP',
  Export: 'Export records',
  OffsetCommit: 'Commit offsets',
  TxnOffsetCommit: 'Commit offsets',
  OffsetDelete: 'Delete offsets',
  LeaveGroup: 'Remove a member',
  WriteTxnMarkers: 'Abort a transaction',
  'POST /subjects/:subject/versions': 'Register a schema',
  'DELETE /subjects/:subject': 'Delete a subject',
  'POST /connectors': 'Create a connector',
  'PUT /connectors/:connector/config': 'Configure a connector',
  'DELETE /connectors/:connector': 'Delete a connector',
  Produce: 'Write records',
  Fetch: 'Read records',
  Metadata: 'Describe topics',
  CreateAcls: 'Create ACLs',
  DeleteAcls: 'Delete ACLs',
  DescribeAcls: 'Describe ACLs',
  AlterConfigs: 'Change settings',
  IncrementalAlterConfigs: 'Change settings',
  AlterUserScramCredentials: 'Change users',
  AlterPartitionReassignments: 'Reassign partitions',
  CreatePartitions: 'Add partitions',
}

/** `CreateTopics` becomes `Create topics`. */
export function actionLabel({ api }: AuditEntry): string {
  return ACTION_LABELS[api] ?? api.replace(/(?<=[a-z])[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)
}

/** Empty for an unauthenticated request. */
export function userOf({ principal }: AuditEntry): string {
  return principal.replace(/^User:/, '')
}

export function keyOf({ broker, id }: AuditEntry): string {
  return `${broker}-${id}`
}
