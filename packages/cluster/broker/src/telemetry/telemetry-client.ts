import type { Uuid } from '@ottla/base'
import type { Call } from '../handler.ts'
import type { TelemetryClient } from './client-telemetry.ts'

export function telemetryClientOf(instanceId: Uuid, { connection, clientId }: Call): TelemetryClient {
  return {
    instanceId,
    properties: {
      client_instance_id: instanceId,
      client_id: clientId,
      client_software_name: connection.clientSoftwareName,
      client_software_version: connection.clientSoftwareVersion,
      client_source_address: connection.clientHost,
      client_source_port: String(connection.clientPort),
    },
  }
}
