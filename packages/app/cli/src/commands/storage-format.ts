/** `ottla storage format`: does the same as `kafka-storage format` and prints the same messages. */

import { hostname } from 'node:os'
import { parseUuid } from '@ottla/base'
import { CliError } from '@ottla/host/process'
import { readMetaProperties } from '@ottla/log'
import type { BrokerConfig } from '@ottla/metadata'
import { METADATA_VERSION_FEATURE, metadataVersionNamed, metadataVersionOf, supportedFeatures } from '@ottla/protocol'
import { formatStorage, KRAFT_VERSIONS, type VoterSet } from '@ottla/raft'
import {
  controllerEndpoints,
  createBootstrapRecords,
  DEFAULT_RELEASE,
  directoriesOf,
  hasOtherControllers,
  NodeClock,
  NodeDisk,
  NodeRandom,
} from '@ottla/server'
import { parseKeyValues } from '../input/key-values.ts'
import { type BrokerSelection, readBrokerConfig } from '../machine/select-broker.ts'
import { createScramUserRecord } from './scram-users.ts'

export interface FormatOptions {
  readonly clusterId: string
  readonly standalone?: boolean
  readonly releaseVersion?: string
  readonly feature: readonly string[]
  readonly ignoreFormatted?: boolean
  /** The text of --initial-controllers. false with --no-initial-controllers. */
  readonly initialControllers?: string | boolean
  readonly addScram: readonly string[]
}

export type StorageFormatOptions = FormatOptions & BrokerSelection

export async function storageFormat(options: StorageFormatOptions): Promise<void> {
  await formatDirectories(await readBrokerConfig(options), options)
}

export async function formatDirectories(config: BrokerConfig, options: FormatOptions): Promise<void> {
  checkQuorum(config, options)
  const initialVoters =
    typeof options.initialControllers === 'string' ? parseInitialVoters(options.initialControllers, config) : null
  if (!/^[\w-]+$/.test(options.clusterId)) {
    throw new CliError(`invalid cluster id ${options.clusterId}. Generate one with \`ottla storage random-uuid\``)
  }
  const { release, levels } = featuresOf(options)
  const features = createBootstrapRecords(release, levels)
  if (features === null) throw new CliError(`unknown release version ${release}`)
  const users = await Promise.all(options.addScram.map(createScramUserRecord))
  const disk = new NodeDisk()
  const before = await findFormattedDirs(disk, config, options)
  if (before.size === directoriesOf(config).length) {
    process.stdout.write('All of the log directories are already formatted.\n')
    return
  }
  if (initialVoters !== null && before.size > 0 && !before.has(config.metadataLogDir)) {
    throw new CliError(
      `cannot format the directories: ${[...before].join(', ')} is formatted, so this node has lost its metadata and cannot be an initial voter. Use --no-initial-controllers`,
    )
  }
  for (const directory of directoriesOf(config)) {
    if (before.has(directory)) continue
    const what =
      directory === config.metadataLogDir ? metadataDirectory(options, initialVoters, config) : 'data directory'
    process.stdout.write(`Formatting ${what} ${directory} with metadata.version ${release}.\n`)
  }
  await formatStorage({
    disk,
    clock: new NodeClock(),
    random: new NodeRandom(),
    logDirs: config.logDirs,
    metadataLogDir: config.metadataLogDir,
    nodeId: config.nodeId,
    clusterId: options.clusterId,
    controllerEndpoints: options.standalone === true ? controllerEndpoints(config, hostname()) : null,
    ...(initialVoters === null ? {} : { initialVoters }),
    bootstrapRecords: [...features, ...users],
    ignoreFormatted: options.ignoreFormatted === true,
  })
}

function metadataDirectory(
  { standalone }: FormatOptions,
  initialVoters: VoterSet | null,
  { nodeId }: BrokerConfig,
): string {
  if (standalone === true || initialVoters?.some(({ id }) => id === nodeId) === true) {
    return 'dynamic metadata voter directory'
  }
  return initialVoters === null ? 'metadata directory' : 'dynamic metadata directory'
}

function checkQuorum(config: BrokerConfig, options: FormatOptions): void {
  const { initialControllers, standalone = false } = options
  const given = [
    ...(standalone ? ['--standalone'] : []),
    ...(typeof initialControllers === 'string' ? ['--initial-controllers'] : []),
    ...(initialControllers === false ? ['--no-initial-controllers'] : []),
  ]
  if (given.length > 1) throw new CliError(`use only one of ${given.join(' and ')}`)
  const isStatic = config.quorumVoters.length > 0
  if (isStatic && given.length > 0) {
    throw new CliError(`You cannot specify ${given[0]} when controller.quorum.voters is set.`)
  }
  if (standalone && !config.isController) throw new CliError('You can only use --standalone on a controller.')
  if (standalone && hasOtherControllers(config, hostname())) {
    throw new CliError(
      '--standalone would start a second cluster, because controller.quorum.bootstrap.servers names other controllers. To join their cluster, use --no-initial-controllers. For a new cluster, use --initial-controllers. After a lost majority, run `ottla storage recover-quorum` on a survivor',
    )
  }
  if (config.isController && !isStatic && given.length === 0) {
    throw new CliError(
      'Because controller.quorum.voters is not set on this controller, you must specify one of the following: --standalone, --initial-controllers, or --no-initial-controllers.',
    )
  }
}

/** Parses `id@host:port:directoryId,...`. Each controller gives its metadata directory the id that is named here. */
function parseInitialVoters(text: string, config: BrokerConfig): VoterSet {
  const name = config.controllerListenerNames[0]!
  const voters = text.split(',').map((entry) => {
    const match = /^(\d+)@(\[[^\]]+\]|[^:]+):(\d+):([\w-]+)$/.exec(entry.trim())
    const directoryId = match === null ? null : parseUuid(match[4]!)
    if (match === null || directoryId === null) {
      throw new CliError(
        `--initial-controllers ${entry}: expected ID@HOST:PORT:DIRECTORY_ID, with a directory id from \`ottla storage random-uuid\``,
      )
    }
    const endpoints = [{ name, host: match[2]!.replace(/^\[|\]$/g, ''), port: Number(match[3]) }]
    return { id: Number(match[1]), directoryId, endpoints, kraftVersions: KRAFT_VERSIONS }
  })
  if (new Set(voters.map(({ id }) => id)).size < voters.length) {
    throw new CliError('--initial-controllers contains a duplicate node id')
  }
  return voters.toSorted((a, b) => a.id - b.id)
}

/** Returns the full name of the release, and the feature levels that the user has chosen. */
function featuresOf(options: FormatOptions): { release: string; levels: Map<string, number> } {
  const levels = new Map<string, number>()
  for (const [name, text] of parseKeyValues('--feature', options.feature)) {
    const range = supportedFeatures.find((feature) => feature.name === name)
    if (range === undefined) {
      const known = [...new Set(supportedFeatures.map((feature) => feature.name))].join(', ')
      throw new CliError(`Unsupported feature: ${name}. Supported features are: ${known}`)
    }
    const level = Number(text)
    if (!/^\d+$/.test(text) || level > range.max || (level < range.min && level !== 0)) {
      throw new CliError(`No feature:${name} with feature level ${text}`)
    }
    levels.set(name, level)
  }
  return { release: releaseOf(options, levels), levels }
}

function releaseOf(options: FormatOptions, levels: Map<string, number>): string {
  const { releaseVersion, standalone, initialControllers } = options
  const isDynamic = standalone === true || (initialControllers !== undefined && initialControllers !== true)
  const requested = levels.get(METADATA_VERSION_FEATURE)
  if (requested !== undefined && releaseVersion !== undefined) {
    throw new CliError('--release-version and --feature metadata.version=... cannot be used together')
  }
  levels.delete(METADATA_VERSION_FEATURE)
  const kraft = levels.get('kraft.version')
  if (kraft !== undefined && kraft !== (isDynamic ? 1 : 0)) {
    throw new CliError(
      `kraft.version=${kraft} cannot be used with ${isDynamic ? 'a dynamic quorum' : 'controller.quorum.voters'}`,
    )
  }
  const version =
    requested === undefined ? metadataVersionNamed(releaseVersion ?? DEFAULT_RELEASE) : metadataVersionOf(requested)
  if (version === null) throw new CliError(`Unknown metadata.version ${releaseVersion ?? requested}`)
  return version.name
}

/** Returns the directories that are formatted already. Throws CliError if that is not allowed. */
async function findFormattedDirs(
  disk: NodeDisk,
  config: BrokerConfig,
  { clusterId, ignoreFormatted }: FormatOptions,
): Promise<Set<string>> {
  const formatted = new Set<string>()
  for (const directory of directoriesOf(config)) {
    const meta = await readMetaProperties(disk, directory)
    if (meta === null) continue
    if (ignoreFormatted !== true) {
      throw new CliError(
        `Log directory ${directory} is already formatted. Use --ignore-formatted to ignore this directory and format the others.`,
      )
    }
    if (meta.clusterId !== clusterId) {
      throw new CliError(`${directory} belongs to cluster ${meta.clusterId}, not to ${clusterId}`)
    }
    if (meta.nodeId !== config.nodeId) {
      throw new CliError(`${directory} belongs to node ${meta.nodeId}, not to ${config.nodeId}`)
    }
    formatted.add(directory)
  }
  return formatted
}
