/** The settings of topics, groups and brokers, with their origin. */

import { isSecretName } from '@ottla/base'
import type { ConfigResource } from '@ottla/client'
import { validateInput } from '@ottla/http'
import type { Settings } from '../api-types.ts'
import { SettingsChange } from '../http/fields.ts'
import { decodeGroupSegment } from '../http/group-path.ts'
import { ApiError, type Call, type Preview, type Route } from '../http/route.ts'
import type { PlannedSetting } from '../plan-types.ts'
import { describeRetentionLoss, fetchTopicId } from './topic-plans.ts'
import { completeChange } from './topics.ts'

/** A broker that hangs must not keep the page waiting. */
const TIMEOUT_MS = 5000

export const settingRoutes: readonly Route[] = (['topic', 'group', 'broker'] as const).flatMap((type): Route[] => {
  const resourceOf = ({ path }: Call): ConfigResource => ({
    type,
    name: type === 'group' ? decodeGroupSegment(path[type]!) : path[type]!,
  })
  return [
    {
      method: 'GET',
      path: `/api/${type}s/{${type}}/settings`,
      permission: 'read',
      ...(type === 'topic' ? { operationId: 'getTopicSettings' as const } : {}),
      summary: `All settings of a ${type}, with their sources and descriptions`,
      responseType: 'Settings',
      run: async (call) => await fetchSettings(call, resourceOf(call)),
    },
    {
      method: 'PATCH',
      path: `/api/${type}s/{${type}}/settings`,
      permission: type === 'broker' ? 'administer' : 'write',
      summary: `Changes settings of a ${type}: \`set\` contains new values, \`reset\` names settings to restore to their defaults`,
      responseType: 'Settings',
      body: SettingsChange,
      plan: async (call) => await planSettings(call, resourceOf(call)),
      run: async (call) => {
        const { set, reset } = validateInput(SettingsChange, call.body)
        await call.kafka.admin().configs.change(resourceOf(call), { set, reset })
        // Values may be passwords, so the log has only names.
        const changes = [...Object.keys(set), ...reset].join(', ')
        call.watcher.invalidateConfigs()
        await completeChange(call, 'settings changed', { [type]: resourceOf(call).name, changes })
        return await fetchSettings(call, resourceOf(call))
      },
    },
  ]
})

/** Leaves out what would stay the same. `owner` is the origin of the settings that the resource has itself. */
export function changedSettings({ body }: Call, { entries }: Settings, owner: string): PlannedSetting[] {
  const { set, reset } = validateInput(SettingsChange, body)
  return [...Object.entries(set), ...reset.map((name) => [name, null] as const)].flatMap(([name, after]) => {
    const { value = '', origin, isSecret = isSecretName(name) } = entries.find((entry) => entry.name === name) ?? {}
    if (after === null ? origin !== owner : origin === owner && after === value) return []
    return { name, before: isSecret ? null : (value ?? ''), after: isSecret ? null : after, isReset: after === null }
  })
}

async function planSettings(call: Call, resource: ConfigResource): Promise<Preview> {
  const { type, name } = resource
  const current = await fetchSettings(call, resource)
  const settings = changedSettings(call, current, type === 'broker' ? 'dynamic-broker' : type)
  if (settings.length === 0) return { warnings: ['The settings would not change.'] }
  // The audit log lists each validation, and a confirmed change validates itself.
  if (call.query.has('preview')) {
    const change = validateInput(SettingsChange, call.body)
    await call.kafka
      .admin()
      .configs.change(
        resource,
        { set: change.set, reset: change.reset },
        { validateOnly: true, totalTimeoutMs: TIMEOUT_MS, signal: call.signal },
      )
  }
  const cleanupPolicy = current.entries.find((entry) => entry.name === 'cleanup.policy')?.value ?? null
  const loss = await describeRetentionLoss(call, settings, cleanupPolicy)
  const basis = [settings, type === 'topic' && (await fetchTopicId(call))]
  return { settings, basis, ...(loss !== null && { warnings: [loss], confirmation: name }) }
}

async function fetchSettings({ kafka, watcher, signal }: Call, resource: ConfigResource): Promise<Settings> {
  const isBroker = resource.type === 'broker'
  if (isBroker && !(await watcher.latest()).cluster.brokers.some(({ id }) => String(id) === resource.name)) {
    throw new ApiError(404, 'BROKER_NOT_AVAILABLE', `Broker ${resource.name} is not running in this cluster.`)
  }
  const options = { documentation: true, totalTimeoutMs: TIMEOUT_MS, signal }
  const [described] = await kafka.admin().configs.describe(resource, options)
  return {
    entries: described!.entries.map(({ name, value, source, isReadOnly, isSensitive, documentation }) => ({
      name,
      value,
      origin: source,
      isReadOnly,
      isSecret: isSensitive,
      explanation: documentation,
    })),
  }
}
