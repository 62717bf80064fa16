/** Roles, the base path and the read-only mode of a broker's built-in console. */
import type { Overview } from '@ottla/console'
import { expect, it } from 'vitest'
import { startProvider } from '../login/oidc/provider.test-support.ts'
import { ADMIN, ALICE, startBroker } from './users.test-support.ts'

const LONG = { timeout: 60_000 }

async function createTopic(url: string, headers: object): Promise<string> {
  const request = { method: 'POST', headers: { ...headers, 'content-type': 'application/json' }, body: '{"name":"a"}' }
  const response = await fetch(`${url}/api/topics`, request)
  return `${response.status} ${await response.text()}`
}

it("narrows a super user's token to the role of its groups", LONG, async () => {
  const provider = await startProvider()
  const { issuer, clientId } = provider.settings
  const { http } = await startBroker({
    'sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
    'sasl.oauthbearer.jwks.endpoint.url': `${issuer}/keys`,
    'sasl.oauthbearer.expected.issuer': issuer,
    'sasl.oauthbearer.expected.audience': clientId,
    'ottla.oauthbearer.deny.local.users': 'false',
    'ottla.console.oidc.issuer': issuer,
    'ottla.console.oidc.client.id': clientId,
    'ottla.console.oidc.public.url': 'https://tools.example/kafka',
    'ottla.console.oidc.role.viewer': 'developers',
    'ottla.console.oidc.role.editor': 'on-call',
  })
  const url = `http://127.0.0.1:${http!.port}/kafka`
  const bearerIn = async (...groups: string[]): Promise<object> => {
    provider.claims = { sub: 'admin', groups }
    const tokens = (await (await fetch(`${issuer}/token`)).json()) as { access_token: string }
    return { authorization: `Bearer ${tokens.access_token}` }
  }
  expect(await createTopic(url, await bearerIn())).toMatch(/^401/)
  expect(await createTopic(url, await bearerIn('developers'))).toMatch(/^403.*ROLE_REQUIRED/)
  expect(await createTopic(url, await bearerIn('developers', 'on-call'))).toMatch(/^200/)
  expect(await (await fetch(`${url}/api/login`)).json()).toMatchObject({
    singleSignOnUrl: 'https://tools.example/kafka/api/oidc/login',
  })
})

it('rejects the changes of a super user in read-only mode, and tells a user without ACLs', LONG, async () => {
  const { http } = await startBroker({ 'ottla.console.read.only': 'true' })
  const url = `http://127.0.0.1:${http!.port}`
  expect(await createTopic(url, ADMIN)).toMatch(/^403.*READ_ONLY/)
  const overviewOf = async (headers: Record<string, string>) =>
    (await (await fetch(`${url}/api/overview`, { headers })).json()) as Overview
  expect(await overviewOf(ADMIN)).toMatchObject({ isClusterDenied: false, access: { isReadOnly: true } })
  expect(await overviewOf(ALICE)).toMatchObject({ isClusterDenied: true })
})
