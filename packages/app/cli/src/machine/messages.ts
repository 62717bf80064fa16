/** The calls between the supervisor of a machine and its brokers. */
import type { MachineStatus } from '@ottla/host'
import type { RenderedFamilies } from '@ottla/server'

export interface BrokerSettings {
  /** They may hold secrets, so they are neither arguments nor files. */
  readonly properties: ReadonlyMap<string, string>
  readonly configPath: string
  readonly isFirst: boolean
  readonly formatIfEmpty: boolean
}

export interface StartedBroker {
  readonly clusterId: string
  readonly readyLine: string
  /** False if the controller has dropped the broker's machine from its registration. */
  readonly hasRegisteredMachine: boolean
}

export interface BrokerFunctions {
  readonly open: (settings: BrokerSettings) => Promise<StartedBroker>
  readonly notHealthy: () => string | null
  readonly notReady: () => string | null
  readonly metrics: () => Promise<RenderedFamilies>
  /** Resolves to the exit code after a controlled shutdown. */
  readonly close: (why: string) => Promise<number>
}

export interface SupervisorFunctions extends MachineStatus {
  /** Resolves when all brokers but the first have stopped. */
  readonly othersStopped: () => Promise<void>
}
