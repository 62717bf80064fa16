/** Backs up and restores client quotas and group configs, and accounts for the settings that cannot be copied. */
import { forEachConcurrently } from '@ottla/base'
import { REMOTE_STORE_ID_CONFIG } from '@ottla/base/system-topics'
import { type Kafka, KafkaError, partial } from '@ottla/client'
import { BALANCER_MOVES_CONFIG, MIRROR_CONFIG_PREFIX, MIRROR_LINK_PREFIX } from '@ottla/protocol'
import type { ClusterSettings, Run } from './format.ts'
import type { Report } from './report.ts'
import { CONCURRENCY } from './work.ts'

export async function readSettings(kafka: Kafka, report: Report): Promise<ClusterSettings> {
  const read = <T>(subject: string, reading: Promise<T[]>): Promise<T[]> =>
    reading.catch((error: unknown) => {
      if (!(error instanceof KafkaError)) throw error
      if (error.code !== 'UNSUPPORTED_VERSION') report.problems.add(unreadableWarning(subject, error))
      else report.warn(`the backup has no ${subject}, because the cluster has no API to read them`)
      return []
    })
  return {
    quotas: await read('client quotas', kafka.admin().quotas.list()),
    groupConfigs: await read('group configs', readGroupConfigs(kafka, report)),
    users: await read('SCRAM user names', readUserNames(kafka)),
    uncopied: await read('dynamic broker configs', listUncopied(kafka)),
  }
}

/** A setting that the target rejects is reported, so that it cannot keep the restored topics read-only. */
export async function restoreSettings(
  kafka: Kafka,
  { number, settings }: Run,
  report: Report,
  options: { readonly validateOnly: boolean },
): Promise<void> {
  if (settings === undefined) return report.warn(`run ${number} has no client quotas, group configs or user names`)
  const admin = kafka.admin()
  const apply = (subject: string, change: Promise<void>): Promise<void> =>
    change.catch((error: unknown) => {
      if (!(error instanceof KafkaError) || !/^INVALID_|^UNSUPPORTED_VERSION$/.test(error.code)) throw error
      report.problems.add(`failed to restore ${subject}: ${error.message}`)
    })
  await forEachConcurrently(settings.groupConfigs, CONCURRENCY, async ({ groupId: name, configs }) => {
    for (const [key, value] of Object.entries(configs)) {
      const change = admin.configs.change({ type: 'group', name }, { set: { [key]: value } }, options)
      await apply(`${key}=${value} for group ${name}`, change)
    }
  })
  await forEachConcurrently(settings.quotas, CONCURRENCY, ({ entity, values }) =>
    apply(`the quota of ${JSON.stringify(entity)}`, admin.quotas.set(entity, values, options)),
  )
  const existingUsers = new Set(await readUserNames(kafka).catch(emptyIfUnsupported))
  const users = settings.users.filter((name) => !existingUsers.has(name))
  if (users.length > 0) {
    report.problems.add(
      `these SCRAM users are missing, because brokers never reveal credentials: ${users.join(', ')}. Create them with: ottla user create NAME --password-stdin`,
    )
  }
  const existingSettings = new Set(await listUncopied(kafka).catch(emptyIfUnsupported))
  const uncopied = settings.uncopied.filter((name) => !existingSettings.has(name))
  if (uncopied.length > 0) {
    report.warn(`these settings belong to the source deployment and are not restored: ${uncopied.join(', ')}`)
  }
}

function emptyIfUnsupported(error: unknown): string[] {
  if (error instanceof KafkaError && error.code === 'UNSUPPORTED_VERSION') return []
  throw error
}

function unreadableWarning(subject: string, { code }: KafkaError): string {
  return `${subject} could not be read (${code}). The backup user requires DESCRIBE and DESCRIBE_CONFIGS on the cluster and its groups. Add --no-settings to skip them`
}

async function readUserNames(kafka: Kafka): Promise<string[]> {
  return (await kafka.admin().users.list()).map(({ name }) => name)
}

async function readGroupConfigs(kafka: Kafka, report: Report): Promise<ClusterSettings['groupConfigs'][number][]> {
  const { configs, groups } = kafka.admin()
  const resources = await configs.resources()
  // Kafka 4.0 has group configs, but lists only client metrics as resources (KIP-1142).
  const names = resources.some(({ type }) => type === 'broker')
    ? resources.filter(({ type }) => type === 'group').map(({ name }) => name)
    : (await groups.list()).filter(({ type }) => /^(consumer|share)$/i.test(type)).map(({ groupId }) => groupId)
  const { succeeded, failed } = await partial(configs.describe(names.map((name) => ({ type: 'group', name }))))
  for (const [name, error] of failed) report.problems.add(unreadableWarning(`the configs of group ${name}`, error))
  return succeeded.map(({ name: groupId, entries }) => ({
    groupId,
    configs: Object.fromEntries(
      entries.flatMap(({ name, value, source }) => (source === 'group' && value !== null ? [[name, value]] : [])),
    ),
  }))
}

async function listUncopied(kafka: Kafka): Promise<string[]> {
  const [defaults] = await kafka.admin().configs.describe({ type: 'broker', name: '' })
  return defaults!.entries.flatMap(({ name }) => {
    if (name.startsWith(MIRROR_LINK_PREFIX)) return `mirror ${name.slice(MIRROR_LINK_PREFIX.length)}`
    const isState = name === BALANCER_MOVES_CONFIG || name === REMOTE_STORE_ID_CONFIG
    return name.startsWith(MIRROR_CONFIG_PREFIX) || isState ? [] : `broker config ${name}`
  })
}
