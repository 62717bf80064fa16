/** Derives the configuration of each of a machine's brokers from one file. Stored data depends on ids and paths. */
import { formatAddress } from '@ottla/base'
import { type BrokerConfig, ConfigError, type ListenerConfig } from '@ottla/metadata'
import { MACHINE_NAME_KEY } from '@ottla/protocol'
import { httpAddressOf, isWildcardAddress, machineLayoutOf, metricsPortOf, PORT_STEP_KEY } from '@ottla/server'

/** Machines whose `node.id` differs, and is below this, never derive the same id. */
const ID_STEP = 10_000
const MAX_PORT = 65_535
/** Without a hyphen, so that no release takes such a directory for a partition. */
export const BROKER_DIR_PREFIX = 'ottla.broker.'

/** A subdirectory is on the same disk, whereas a sibling of a mount point would not be. */
export function brokerDir(parent: string, id: number): string {
  return `${parent}/${BROKER_DIR_PREFIX}${id}`
}

/** The first broker keeps the id, roles, ports and directories of the file. Throws ConfigError. */
export function deriveBrokers(config: BrokerConfig): [BrokerConfig, ...BrokerConfig[]] {
  const { brokers, portStep } = machineLayoutOf(config)
  if (brokers === 1) return [config]
  if (!config.isBroker) throw new ConfigError('several brokers on a machine require broker in process.roles')
  if (config.nodeId >= ID_STEP) {
    throw new ConfigError(
      `several brokers on a machine require a node.id below ${ID_STEP}, because their ids are ${ID_STEP} apart`,
    )
  }
  if (config.listeners.some(({ name, port }) => port === 0 && config.controllerListenerNames.includes(name))) {
    throw new ConfigError('several brokers on a machine require a fixed port for the controller listener')
  }
  const name = config.properties.get(MACHINE_NAME_KEY) ?? `node-${config.nodeId}`
  const first = config.withOverrides(new Map([[MACHINE_NAME_KEY, name]]))
  const others = Array.from({ length: brokers - 1 }, (_, index) => deriveBroker(first, index + 1, portStep))
  refusePortCollisions([first, ...others])
  return [first, ...others]
}

/** Ignores the number of brokers, which may have been an option of the command. Throws ConfigError. */
export function brokerWithId(first: BrokerConfig, id: string): BrokerConfig {
  const index = /^\d{1,9}$/.test(id) ? (Number(id) - first.nodeId) / ID_STEP : -1
  if (index === 0) return first
  if (index > 0 && Number.isInteger(index)) return deriveBroker(first, index, machineLayoutOf(first).portStep)
  throw new ConfigError(
    `this machine has no broker ${id}: its ids are ${first.nodeId}, ${first.nodeId + ID_STEP} and so on`,
  )
}

function deriveBroker(first: BrokerConfig, index: number, portStep: number): BrokerConfig {
  const id = first.nodeId + index * ID_STEP
  const shifted = (listeners: readonly ListenerConfig[]): string =>
    listeners
      .filter(({ name }) => !first.controllerListenerNames.includes(name))
      .map(({ name, host, port }) => {
        const derived = port === 0 ? 0 : port + index * portStep
        if (derived <= MAX_PORT) return `${name}://${formatAddress({ host, port: derived })}`
        throw new ConfigError(`listener ${name} of broker ${id} would need port ${derived}: lower ${PORT_STEP_KEY}`)
      })
      .join()
  const own = new Map([
    ['process.roles', 'broker'],
    ['node.id', String(id)],
    ['broker.id', String(id)],
    ['listeners', shifted(first.listeners)],
    ['log.dirs', first.logDirs.map((dir) => brokerDir(dir, id)).join()],
    ['metadata.log.dir', brokerDir(first.metadataLogDir, id)],
    ['controller.quorum.auto.join.enable', 'false'],
  ])
  if (first.list('advertised.listeners').length > 0) own.set('advertised.listeners', shifted(first.advertisedListeners))
  const cordoned = first
    .list('cordoned.log.dirs')
    .map((dir) => (dir === '*' ? dir : brokerDir(first.resolveDir(dir), id)))
  if (cordoned.length > 0) own.set('cordoned.log.dirs', cordoned.join())
  // The first broker's console finds this port, and reads the broker's live statistics from it.
  if (httpAddressOf(first) !== null) own.set('ottla.http.address', '127.0.0.1:0')
  return first.withOverrides(own)
}

function refusePortCollisions(brokers: readonly [BrokerConfig, ...BrokerConfig[]]): void {
  const [first] = brokers
  const bound = brokers.flatMap(({ listeners, nodeId }) =>
    listeners.map(({ name, host, port }) => ({ host, port, user: `listener ${name} of broker ${nodeId}` })),
  )
  for (const address of [httpAddressOf(first), metricsPortOf(first)?.address]) {
    if (address != null) bound.push({ ...address, user: 'an HTTP server' })
  }
  const advertised = brokers.flatMap(({ advertisedListeners, nodeId }) =>
    advertisedListeners.map(({ host, port }) => ({ host, port, user: `an advertised listener of broker ${nodeId}` })),
  )
  for (const uses of [bound, advertised]) {
    for (const use of uses.filter(({ port }) => port !== 0)) {
      const other = uses.find(
        ({ user, host, port }) =>
          user !== use.user && port === use.port && (host === use.host || isWildcardAddress(host)),
      )
      if (other === undefined) continue
      throw new ConfigError(`${use.user} and ${other.user} would both use port ${use.port}: change ${PORT_STEP_KEY}`)
    }
  }
}
