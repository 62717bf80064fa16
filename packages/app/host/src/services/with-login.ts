/** The apps of the services behind their login. */
import { type App, createApp, respond } from '@ottla/http'
import type { Served } from '../http/server.ts'
import { rightsOf, type ServiceLogin } from '../login/service-login.ts'
import { audited } from './with-audit.ts'

const NO_RIGHTS = { principal: '', mayRead: false, mayChange: false, client: undefined }

/**
 * The registry decides by the permissions of the user, because only it knows which requests change something. A request
 * of another registry has `ticketHeader` in place of a password, and the registry checks that itself.
 */
export function registryWithLogin(registry: Served, login: ServiceLogin, errorCode: number, ticketHeader: string): App {
  return appOf(errorCode).all('*', async ({ req, env }) => {
    const user = req.raw.headers.has(ticketHeader) ? NO_RIGHTS : await login.userOf(env.incoming)
    if (user instanceof Response) return user
    const { mayRead, mayChange, client } = user
    const ofTopics = client === undefined ? {} : { ofTopics: (topics: readonly string[]) => rightsOf(client, topics) }
    const rights = { mayRead, mayChange, ...ofTopics }
    return await audited(registry, req.raw, { ...env, rights }, login.auditor(user, env.incoming))
  })
}

export function connectWithLogin(connect: Served, login: ServiceLogin): App {
  return appOf(500).all('*', async ({ req, env }) => {
    const user = await login.userOf(env.incoming)
    if (user instanceof Response) return user
    const isReading = req.method === 'GET'
    const refusing = { fetch: () => failure(403, 403, login.refusal(user, isReading ? 'READ' : 'WRITE')) }
    const isAllowed = isReading ? user.mayRead : user.mayChange
    return await audited(isAllowed ? connect : refusing, req.raw, env, login.auditor(user, env.incoming))
  })
}

/** `errorCode` is for a password that cannot be checked, for example because the cluster is down. */
function appOf(errorCode: number): App {
  return createApp().onError((error) => failure(500, errorCode, error.message))
}

function failure(status: number, code: number, message: string): Response {
  return respond(status, 'application/json', JSON.stringify({ error_code: code, message }))
}
