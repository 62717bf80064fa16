import { Kafka, type KafkaOptions } from '@ottla/client'
import type { LazyService } from '@ottla/host'
import { type ConnectServerOptions, startConnect } from '@ottla/host'

/** Starts a worker of Kafka Connect with small topics on a free port. Close it before its broker. */
export async function startWorker(
  client: KafkaOptions,
  { props, login = null }: Partial<Pick<ConnectServerOptions, 'props' | 'login'>>,
): Promise<LazyService> {
  return await startConnect({
    host: '127.0.0.1',
    port: 0,
    connect: async () => new Kafka(client),
    connectors: [],
    props: { 'offset.storage.partitions': '1', 'status.storage.partitions': '1', ...props },
    login,
  })
}
