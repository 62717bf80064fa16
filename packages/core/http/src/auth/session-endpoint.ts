import * as v from 'valibot'
import type { Middleware } from '../app.ts'
import { parseJsonBody, readBody, requireJsonType } from '../body.ts'
import type { Exchange } from '../forward.ts'
import { HttpError } from '../http-error.ts'
import { jsonResponse } from '../respond.ts'
import { jsonObject, validateInput } from '../validate.ts'
import type { Authenticator } from './authenticator.ts'
import type { Credentials, User } from './credentials.ts'

const LoginBody = jsonObject({ name: v.string(), password: v.string() })

/** The endpoint for session cookies: POST logs in, GET returns the user, and DELETE logs out. */
export function sessionEndpoint<U extends User>(authenticator: Authenticator<U>): Middleware<U> {
  return async ({ req: { method }, env }) => {
    if (method === 'POST') {
      const { user, cookie } = await authenticator.openSession(env.incoming, await readCredentials(env))
      return jsonResponse(200, { user: user.principal }, { 'set-cookie': cookie })
    }
    const user = await authenticator.identify(env.incoming)
    if (method === 'GET') return jsonResponse(200, { user: user.principal })
    if (method !== 'DELETE') throw new HttpError(405, 'method not allowed: use GET, POST or DELETE', 'WRONG_METHOD')
    return jsonResponse(200, { user: null }, { 'set-cookie': authenticator.closeSession(env.incoming) })
  }
}

async function readCredentials(exchange: Exchange): Promise<Credentials> {
  try {
    requireJsonType(exchange)
    return validateInput(LoginBody, parseJsonBody(await readBody(exchange, { maxBytes: 10_000 })))
  } catch (error) {
    throw new HttpError(
      400,
      `the request body must be JSON with \`name\` and \`password\`: ${(error as Error).message}`,
    )
  }
}
