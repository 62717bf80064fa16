import type { StoreBuilder } from '../state/store.ts'

export const REPARTITION_CONFIGS: Readonly<Record<string, string>> = {
  'cleanup.policy': 'delete',
  // The application deletes records after it has processed them.
  'retention.ms': '-1',
  'segment.bytes': '52428800',
  'message.timestamp.type': 'CreateTime',
}

export function changelogConfigs({ topicConfigs }: StoreBuilder): Record<string, string> {
  return { ...topicConfigs, 'message.timestamp.type': 'CreateTime' }
}
