import {
  AclOperation,
  BrokerRegistrationRequestType,
  CreateAclsRequestType,
  createCreateAclsRequest,
  createCreateAclsRequestAclCreation,
  ErrorCode,
  PatternType,
  PermissionType,
  ResourceType,
} from '@ottla/protocol'
import { expect, it } from 'vitest'
import { activated, registration } from '../host.test-support.ts'

it('rejects an ACL for a network while a node would ignore it', async () => {
  const host = await activated({ hasAuthorizer: true })
  const deny = async (network: string): Promise<number> => {
    const creation = createCreateAclsRequestAclCreation({
      resourceType: ResourceType.TOPIC,
      resourceName: 'orders',
      resourcePatternType: PatternType.LITERAL,
      principal: 'User:eve',
      host: network,
      operation: AclOperation.ALL,
      permissionType: PermissionType.DENY,
    })
    const request = createCreateAclsRequest({ creations: [creation] })
    return (await host.controller.send(CreateAclsRequestType, request)).results[0]!.errorCode
  }
  await host.join(1)
  expect(await deny('10.0.0.0/8')).toBe(ErrorCode.NONE)
  const old = registration(2)
  old.features.find(({ name }) => name === 'metadata.version')!.maxSupportedVersion = 30
  await host.controller.send(BrokerRegistrationRequestType, old)
  expect([await deny('11.0.0.0/8'), await deny('11.0.0.1')]).toEqual([ErrorCode.UNSUPPORTED_VERSION, ErrorCode.NONE])
})
