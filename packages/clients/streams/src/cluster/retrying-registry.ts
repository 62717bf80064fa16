import type { RegistryConnection } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { isTransientStatus } from '@ottla/http-client'

/**
 * Wraps the client's registry with retries for `callTimeoutMs`, so that a brief outage does not stop the application.
 */
export function retryingRegistry({ engine }: Kafka, isClosed: () => boolean): RegistryConnection | undefined {
  const { registry } = engine.options
  if (registry === undefined) return undefined
  return {
    ...registry,
    async request(method, path, body) {
      const deadline = engine.deadline(undefined)
      for (let attempt = 1; ; attempt++) {
        const response = registry.request(method, path, body)
        const status = await response.then((received) => received.status).catch(() => null)
        if (status !== null && !isTransientStatus(status)) return await response
        if (attempt === 1) {
          engine.world.logger.log('warn', 'the schema registry is not available', { url: registry.url })
        }
        if (isClosed() || engine.closed || !(await deadline.backOff())) return await response
      }
    },
  }
}
