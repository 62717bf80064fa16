import { GROUP_TOPIC, SHARE_STATE_TOPIC, TRANSACTION_TOPIC } from '@ottla/base/system-topics'

/** Topics of coordinators. Clients may read them, but not write or delete their records. */
export const INTERNAL_TOPICS: ReadonlySet<string> = new Set([GROUP_TOPIC, TRANSACTION_TOPIC, SHARE_STATE_TOPIC])
