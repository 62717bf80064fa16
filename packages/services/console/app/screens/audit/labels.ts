import type { AuditEntry, AuditResult } from '../../../src/operation-types.ts'

export const RESULTS: Readonly<Record<AuditResult, readonly [shape: string, word: string]>> = {
  done: ['ok', 'Done'],
  checked: ['idle', 'Only checked'],
  failed: ['warn', 'Failed'],
  refused: ['bad', 'Refused'],
  login: ['idle', 'Logged in'],
  'login failed': ['bad', 'Login failed'],
  access: ['idle', 'First time'],
  export: ['ok', 'Done'],
  dropped: ['warn', 'Dropped'],
}

const ACTIONS: Readonly<Record<string, string>> = {
  '': 'Too many events',
  SaslAuthenticate: 'Log in',
  TLS: 'Log in with a certificate',
  HTTP: 'Log in over HTTP',
  Export: 'Export records',
  OffsetCommit: 'Set offsets',
  TxnOffsetCommit: 'Set offsets',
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
  CreateAcls: 'Add permissions',
  DeleteAcls: 'Remove permissions',
  DescribeAcls: 'Describe permissions',
  AlterConfigs: 'Change settings',
  IncrementalAlterConfigs: 'Change settings',
  AlterUserScramCredentials: 'Change users',
  AlterPartitionReassignments: 'Move partitions',
  CreatePartitions: 'Add partitions',
}

/** `CreateTopics` becomes `Create topics`. */
export function actionOf({ api }: AuditEntry): string {
  return ACTIONS[api] ?? api.replace(/(?<=[a-z])[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)
}

/** Empty for an unauthenticated request. */
export function userOf({ principal }: AuditEntry): string {
  return principal.replace(/^User:/, '')
}

export function keyOf({ broker, id }: AuditEntry): string {
  return `${broker}-${id}`
}
