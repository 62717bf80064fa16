/** If a topic or group does not exist, the error names existing ones with similar names. */
import type { Kafka, KafkaError } from '@ottla/client'
import { CliError, errorText } from '@ottla/host/process'
import { distance } from 'fastest-levenshtein'
import { exitCodeOf } from '../exit-codes.ts'

/** Returns at most three names that differ from `wrong` by a few letters. The most similar one is first. */
export function similar(wrong: string, names: readonly string[]): string[] {
  const most = Math.max(2, Math.floor(wrong.length / 3))
  return names
    .map((name) => ({ name, far: distance(wrong.toLowerCase(), name.toLowerCase()) }))
    .filter(({ far, name }) => far <= most || (wrong.length > 2 && name.includes(wrong)))
    .sort((a, b) => a.far - b.far)
    .slice(0, 3)
    .map(({ name }) => name)
}

/** Runs `work`. If it fails because a topic does not exist, the error names similar topics. */
export async function suggestingTopics<T>(kafka: Kafka, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (error) {
    const { code, topic } = error as KafkaError
    if (code !== 'UNKNOWN_TOPIC_OR_PARTITION' || typeof topic !== 'string') throw error
    const topics = await kafka.admin().topics.list({ internal: true })
    if (topics.some(({ name }) => name === topic)) throw error
    throw missing(
      error,
      `there is no topic "${topic}"`,
      topic,
      topics.map(({ name }) => name),
      'topic ls',
    )
  }
}

/** Does the same for groups. */
export async function suggestingGroups<T>(kafka: Kafka, groupId: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (error) {
    if ((error as KafkaError).code !== 'GROUP_ID_NOT_FOUND') throw error
    const groups = await kafka.admin().groups.list()
    throw missing(
      error,
      `there is no group "${groupId}"`,
      groupId,
      groups.map((one) => one.groupId),
      'group ls',
    )
  }
}

/** Does the same for transactional ids. */
export async function suggestingTransactions<T>(kafka: Kafka, id: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (error) {
    if ((error as KafkaError).code !== 'TRANSACTIONAL_ID_NOT_FOUND') throw error
    const ids = (await kafka.admin().transactions.list()).map((one) => one.transactionalId)
    throw missing(error, `there is no transactional id "${id}"`, id, ids, 'txn ls')
  }
}

function missing(error: unknown, what: string, wrong: string, names: readonly string[], list: string): CliError {
  const close = similar(wrong, names)
  const advice = close.length > 0 ? `Did you mean ${close.join(' or ')}?` : `\`ottla ${list}\` lists all of them.`
  return new CliError(`${what}. ${advice}`, { cause: errorText(error), exitCode: exitCodeOf(error) })
}
