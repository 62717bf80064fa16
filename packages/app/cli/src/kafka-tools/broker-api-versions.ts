/** `kafka-broker-api-versions`. Compose files use it to check whether a broker is healthy. */
import type { Kafka } from '@ottla/client'
import { broker } from '@ottla/client/internal'
import { VERSION } from '@ottla/host/process'
import { type ApiInfo, ApiVersionsRequestType, apiInfo } from '@ottla/protocol'
import { CONNECTION_OPTIONS, printLine, type Tool, withCluster } from './tool.ts'

export const brokerApiVersions: Tool = {
  description: 'shows which requests each broker understands',
  flags: [],
  values: CONNECTION_OPTIONS,
  run: async (options) => await withCluster(options, printAll),
}

async function printAll(kafka: Kafka): Promise<void> {
  const { brokers } = await kafka.admin().cluster.describe()
  for (const { id, host, port, rack } of brokers) {
    const request = ApiVersionsRequestType.create({ clientSoftwareName: 'ottla', clientSoftwareVersion: VERSION })
    const { apiKeys } = await kafka.engine.call(ApiVersionsRequestType, request, broker(id))
    const offered = new Map(apiKeys.map((api) => [api.apiKey, api]))
    const keys = [...new Set([...clientApis().map(({ key }) => key), ...offered.keys()])].sort((a, b) => a - b)
    const lines = keys.map((key) => {
      const info = apiInfo(key)
      const range = offered.get(key)
      const name = `\t${info?.name ?? 'UNKNOWN'}(${key}): `
      if (range === undefined) return `${name}UNSUPPORTED`
      const { minVersion: min, maxVersion: max } = range
      const usable = info?.versions ? ` [usable: ${Math.min(max, info.broker?.max ?? info.versions.max)}]` : ''
      return `${name}${min === max ? min : `${min} to ${max}`}${usable}`
    })
    printLine(`${host}:${port} (id: ${id} rack: ${rack} isFenced: false) -> (\n${lines.join(',\n')}\n)`)
  }
}

/** The APIs that a broker offers to clients. */
function clientApis(): ApiInfo[] {
  const found: ApiInfo[] = []
  for (let key = 0, info = apiInfo(0); info !== null; info = apiInfo(++key)) {
    if (info.versions !== null && info.listeners.includes('broker')) found.push(info)
  }
  return found
}
