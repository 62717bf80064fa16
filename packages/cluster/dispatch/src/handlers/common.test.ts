import { ErrorCode } from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { offeredApis } from '../offered-apis.ts'
import { unsupportedApiVersions } from './018-api-versions.ts'
import { commonHandlers } from './index.ts'

describe('the APIs of every listener', () => {
  it.each(['broker', 'controller'] as const)('include ApiVersions and SASL, on a listener of a %s', (kind) => {
    expect(offeredApis(commonHandlers, kind).map(({ apiKey }) => apiKey)).toEqual([17, 18, 36])
  })

  it('include ApiVersions in any version. For an unknown one, the response lists only the versions of ApiVersions', () => {
    const { errorCode, apiKeys } = unsupportedApiVersions(offeredApis(commonHandlers, 'broker'))
    expect(errorCode).toBe(ErrorCode.UNSUPPORTED_VERSION)
    expect(apiKeys.map(({ apiKey, minVersion, maxVersion }) => [apiKey, minVersion, maxVersion])).toEqual([[18, 0, 5]])
  })
})
