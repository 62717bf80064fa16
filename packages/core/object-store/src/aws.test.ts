import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { devNull } from 'node:os'
import { expect, it, onTestFinished, vi } from 'vitest'
import { awsSigner } from './aws.ts'

it.each([
  [503, 'ServiceUnavailable', 'unavailable'],
  [400, 'IDPCommunicationError', 'unavailable'],
  [403, 'AccessDenied', 'refused'],
])('if STS responds with %i %s at startup, the credentials are %s', async (status, name, code) => {
  const body = `<ErrorResponse><Error><Code>${name}</Code><Message>no</Message></Error></ErrorResponse>`
  const server = createServer((_, response) => response.writeHead(status).end(body))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    server.close()
    vi.unstubAllEnvs()
  })
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const env = {
    AWS_ENDPOINT_URL_STS: url,
    AWS_ACCESS_KEY_ID: '',
    AWS_MAX_ATTEMPTS: '1',
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: devNull,
    AWS_SHARED_CREDENTIALS_FILE: devNull,
    AWS_ROLE_ARN: 'arn:aws:iam::1:role/r',
    AWS_WEB_IDENTITY_TOKEN_FILE: import.meta.filename,
  }
  for (const [variable, value] of Object.entries(env)) vi.stubEnv(variable, value)
  const request = { method: 'GET', url, region: 'us-east-1', service: 's3', headers: {} }
  await expect(awsSigner({})(request)).rejects.toMatchObject({ code })
})
