/** Tests the first requests of a connection: ApiVersions, and SASL on a listener without authentication. */
import { commonHandlers } from '@ottla/dispatch'
import {
  ApiKey,
  type ApiVersionsResponse,
  createApiVersionsRequest,
  createSaslAuthenticateRequest,
  createSaslHandshakeRequest,
  ErrorCode,
  type SaslAuthenticateResponse,
  type SaslHandshakeResponse,
} from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { BROKER_ID, CLUSTER_ID, TestNode } from '../handler.test-support.ts'

const apiVersionsHandler = commonHandlers.get(ApiKey.ApiVersions)!
const saslHandshakeHandler = commonHandlers.get(ApiKey.SaslHandshake)!
const saslAuthenticateHandler = commonHandlers.get(ApiKey.SaslAuthenticate)!

const SOFTWARE = { clientSoftwareName: 'test', clientSoftwareVersion: '1.0' }

async function code(node: TestNode, version: number, request: Parameters<typeof createApiVersionsRequest>[0]) {
  const response = await node.ask<object, ApiVersionsResponse>(
    apiVersionsHandler,
    createApiVersionsRequest({ ...SOFTWARE, ...request }),
    version,
  )
  return response.errorCode
}

describe('ApiVersions', () => {
  it('returns the finalized and supported features, including kraft.version', async () => {
    const node = await TestNode.start()
    for (const version of [3, 4, 5]) {
      const request = createApiVersionsRequest(SOFTWARE)
      const response = await node.ask<object, ApiVersionsResponse>(apiVersionsHandler, request, version)
      const levels = response.finalizedFeatures.map(({ name, maxVersionLevel }) => [name, maxVersionLevel] as const)
      expect(levels.toSorted(([a], [b]) => (a < b ? -1 : 1))).toEqual([
        ['eligible.leader.replicas.version', 1],
        ['group.version', 1],
        ['kraft.version', 1],
        ['metadata.version', 30],
        ['share.version', 1],
        ['streams.version', 1],
        ['transaction.version', 2],
      ])
    }
  })

  it('omits features with minimum level 0 before version 4, because older clients reject them', async () => {
    const node = await TestNode.start()
    const least = async (version: number): Promise<number> => {
      const request = createApiVersionsRequest(SOFTWARE)
      const response = await node.ask<object, ApiVersionsResponse>(apiVersionsHandler, request, version)
      expect(response.supportedFeatures.length).toBeGreaterThan(0)
      return Math.min(...response.supportedFeatures.map(({ minVersion }) => minVersion))
    }
    expect(await least(3)).toBeGreaterThan(0)
    expect(await least(4)).toBe(0)
  })

  it('rejects invalid software names and versions', async () => {
    const node = await TestNode.start()
    for (const text of ['', 'a b', '-a', 'a.', 'ä']) {
      expect(await code(node, 3, { clientSoftwareName: text })).toBe(ErrorCode.INVALID_REQUEST)
      expect(await code(node, 4, { clientSoftwareVersion: text })).toBe(ErrorCode.INVALID_REQUEST)
    }
    expect(await code(node, 2, { clientSoftwareName: '' })).toBe(0)
  })

  it('v5: a wrong cluster id or node id gives REBOOTSTRAP_REQUIRED, and one without the other is invalid', async () => {
    const node = await TestNode.start()
    expect(await code(node, 5, { clusterId: CLUSTER_ID, nodeId: BROKER_ID })).toBe(0)
    expect(await code(node, 5, { clusterId: 'another', nodeId: BROKER_ID })).toBe(ErrorCode.REBOOTSTRAP_REQUIRED)
    expect(await code(node, 5, { clusterId: CLUSTER_ID, nodeId: 99 })).toBe(ErrorCode.REBOOTSTRAP_REQUIRED)
    expect(await code(node, 5, { clusterId: CLUSTER_ID })).toBe(ErrorCode.INVALID_REQUEST)
    expect(await code(node, 5, { nodeId: BROKER_ID })).toBe(ErrorCode.INVALID_REQUEST)
  })
})

describe('SASL without authentication', () => {
  it('returns ILLEGAL_SASL_STATE in every version', async () => {
    const node = await TestNode.start()
    for (const version of [0, 1]) {
      const request = createSaslHandshakeRequest({ mechanism: 'PLAIN' })
      const response = await node.ask<object, SaslHandshakeResponse>(saslHandshakeHandler, request, version)
      expect(response).toMatchObject({ errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [] })
    }
    for (const version of [0, 1, 2]) {
      const request = createSaslAuthenticateRequest({ authBytes: Buffer.from('x') })
      const response = await node.ask<object, SaslAuthenticateResponse>(saslAuthenticateHandler, request, version)
      expect(response.errorCode).toBe(ErrorCode.ILLEGAL_SASL_STATE)
    }
  })
})
