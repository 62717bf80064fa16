/** Reads an `mm2.properties` as Apache Kafka does: one worker and three connectors for each pair of clusters. */

import { isSecretName } from '@ottla/base'
import { boolean, list } from '../config/key.ts'
import { checkOtherSettings } from '../config/other-settings.ts'
import { shortName } from '../config/plugin.ts'
import { type Props, readConfig, withPrefix } from '../config/read.ts'
import { misspelledSecuritySettings } from '../config/security-names.ts'
import type { Connector } from '../connector.ts'
import { mirrorCheckpoint } from '../connectors/mirror/checkpoint.ts'
import { mirrorHeartbeat } from '../connectors/mirror/heartbeat.ts'
import { otherMirrorSettings } from '../connectors/mirror/settings.ts'
import { mirrorSource } from '../connectors/mirror/source.ts'
import { ConfigError } from '../errors.ts'
import { commonConfig } from '../worker/connector-config.ts'

export const CONNECTORS: readonly Connector[] = [mirrorSource, mirrorHeartbeat, mirrorCheckpoint]

export interface Flow {
  /** `source->target` */
  readonly name: string
  /** False if it only writes heartbeats. */
  readonly isEnabled: boolean
  readonly worker: Props
  /** The settings of each of the three connectors, without `name` and `connector.class`. */
  readonly connectors: Props
}

const BYTE_ARRAY_CONVERTER = 'org.apache.kafka.connect.converters.ByteArrayConverter'
const CLIENT_SETTINGS = /^(producer|consumer|admin)\./
const CONNECTION_SETTINGS = /^(bootstrap\.servers$|security\.protocol$|sasl\.|ssl\.)/
const WORKER_SETTINGS = /^((offset|config|status)\.storage\.|(key|value|header)\.converter|task\.|worker\.)/
/** No REST API is needed, because the processes coordinate through their group and internal topics. */
const IGNORED_SETTINGS = /^(clusters$|dedicated\.mode\.enable\.internal\.rest$|listeners|rest\.|config\.providers)/
const CONNECTOR_SETTINGS = {
  ...commonConfig,
  ...Object.assign({}, ...CONNECTORS.map(({ config }) => config)),
} as Connector['config']

const filterProps = (props: Props, test: (name: string) => boolean): Props =>
  Object.fromEntries(Object.entries(props).filter(([name]) => test(name)))

function isConnectorSetting(name: string): boolean {
  if (CONNECTION_SETTINGS.test(name) || IGNORED_SETTINGS.test(name)) return false
  return (
    name in CONNECTOR_SETTINGS ||
    otherMirrorSettings.some(({ names }) => names.includes(name) && !CLIENT_SETTINGS.test(name))
  )
}

/** `targets` limits the flows to those that write to these clusters. Throws a ConfigError. */
export function parseFlows(file: Props, targets: readonly string[] = []): Flow[] {
  const misspelled = misspelledSecuritySettings(file).map(([, message]) => message)
  if (misspelled.length > 0) throw new ConfigError(misspelled.join('\n'))
  const clusters = clustersOf(file)
  const unknown = targets.find((name) => !clusters.includes(name))
  if (unknown !== undefined) {
    throw new ConfigError(`unknown cluster ${unknown}. The file defines ${clusters.join(', ')}`)
  }
  const flows = clusters.flatMap((source) =>
    clusters
      .filter((target) => target !== source && (targets.length === 0 || targets.includes(target)))
      .map((target) => buildFlow(file, source, target)),
  )
  const running = flows.filter(
    ({ isEnabled, connectors }) => isEnabled || isTrue(connectors, 'emit.heartbeats.enabled', true),
  )
  if (running.length === 0) {
    throw new ConfigError('no replication flow is enabled. Enable one, for example A->B.enabled=true')
  }
  return running
}

/** Returns warnings about unused top-level settings. */
export function unusedSettings(file: Props): string[] {
  const clusters = clustersOf(file)
  const prefixes = clusters.flatMap((a) => [`${a}.`, ...clusters.map((b) => `${a}->${b}.`)])
  const isUsed = (name: string): boolean =>
    prefixes.some((prefix) => name.startsWith(prefix)) ||
    [CONNECTION_SETTINGS, WORKER_SETTINGS, IGNORED_SETTINGS].some((pattern) => pattern.test(name)) ||
    isConnectorSetting(name)
  const { warnings } = checkOtherSettings(
    CONNECTOR_SETTINGS,
    [],
    filterProps(file, (name) => !isUsed(name)),
  )
  return Array.from(
    warnings.values(),
    (text) => `${text} Prefix cluster and flow settings with their cluster or flow name.`,
  )
}

function clustersOf(file: Props): readonly string[] {
  return [...new Set(readConfig({ clusters: list('The aliases of the clusters.') }, file).clusters)]
}

function isTrue(props: Props, name: string, defaultValue: boolean): boolean {
  return readConfig({ [name]: boolean('', { default: defaultValue }) }, props)[name]!
}

function buildFlow(file: Props, source: string, target: string): Flow {
  const name = `${source}->${target}`
  const clusterOf = (alias: string): Props => {
    const props = { ...filterProps(file, (key) => CONNECTION_SETTINGS.test(key)), ...withPrefix(file, `${alias}.`) }
    if ((props['bootstrap.servers'] ?? '') === '') throw new ConfigError(`${alias}.bootstrap.servers is missing`)
    return props
  }
  const sideOf = (side: string, alias: string): Props =>
    Object.fromEntries(
      Object.entries(clusterOf(alias)).map(([key, value]) => [
        `${side}.${CLIENT_SETTINGS.test(key) ? '' : 'cluster.'}${key}`,
        value,
      ]),
    )
  const own = withPrefix(file, `${name}.`)
  // `enabled` is read only from the flow's own settings, never inherited from the top level.
  const isEnabled = isTrue(own, 'enabled', false)
  return {
    name,
    isEnabled,
    worker: {
      'client.id': name,
      'group.id': `${source}-mm2`,
      'config.storage.topic': `mm2-configs.${source}.internal`,
      'offset.storage.topic': `mm2-offsets.${source}.internal`,
      'status.storage.topic': `mm2-status.${source}.internal`,
      'key.converter': BYTE_ARRAY_CONVERTER,
      'value.converter': BYTE_ARRAY_CONVERTER,
      'header.converter': BYTE_ARRAY_CONVERTER,
      ...clusterOf(target),
      ...filterProps(file, (key) => WORKER_SETTINGS.test(key)),
    },
    connectors: {
      ...filterProps(file, (key) => key !== 'name' && isConnectorSetting(key)),
      ...sideOf('source', source),
      ...sideOf('target', target),
      'source.cluster.alias': file['source.cluster.alias'] ?? source,
      'target.cluster.alias': file['target.cluster.alias'] ?? target,
      ...own,
      enabled: String(isEnabled),
    },
  }
}

export function propsOf(flow: Flow, connector: Connector): Props {
  return { ...flow.connectors, name: shortName(connector.class), 'connector.class': connector.class }
}

const isSecret = (name: string): boolean => /(^|\.)(sasl|ssl)\./.test(name) || isSecretName(name)
const TASK_ASSIGNMENT_PATTERN = /^task\.(index|assigned\.(partitions|groups))$/

/** The settings to store in the config topic. */
export function withoutSecrets(props: Props): Props {
  return filterProps(props, (name) => !isSecret(name))
}

/**
 * The settings with which a stored connector or task runs. The config topic is in the target cluster, so it contributes
 * only the task's assignment, which the task checks against the file's selection. Throws a ConfigError.
 */
export function localProps(flow: Flow, stored: Props): Props {
  const connector = CONNECTORS.find(({ class: type }) => type === stored['connector.class'])
  if (connector === undefined) throw new ConfigError('MirrorMaker runs only its own three connectors')
  return { ...propsOf(flow, connector), ...filterProps(stored, (name) => TASK_ASSIGNMENT_PATTERN.test(name)) }
}
