import { type App, type Context, checked, HttpError, jsonObject, readBody } from '@ottla/http'
import * as v from 'valibot'
import { type Credentials, type HttpLogin, type HttpUser, json, refuse } from './http-login.ts'

const PATH = '/api/session'
const MAX_BODY_BYTES = 10_000
const NOT_JSON = 'send JSON with `name` and `password`'

const LoginBody = jsonObject({ name: v.string(), password: v.string() })

/** POST logs in, GET returns the user, and DELETE logs out. */
export function addSessionRoutes<U extends HttpUser>(app: App, login: HttpLogin<U>): void {
  app.post(PATH, async (c) => {
    let given: Credentials
    try {
      given = await credentialsOf(c)
    } catch (error) {
      return refuse(400, 'INVALID_REQUEST', error instanceof HttpError ? error.message : NOT_JSON)
    }
    return await login.logIn(c.env.incoming, given)
  })
  app.all(PATH, async ({ req, env }) => {
    const user = await login.userOf(env.incoming)
    if (user instanceof Response) return user
    if (req.method === 'DELETE') return login.logOut(env.incoming)
    if (req.method === 'GET') return json(200, { user: user.principal })
    return refuse(405, 'WRONG_METHOD', 'use GET, POST or DELETE')
  })
}

/** Only pages of the same origin can send JSON. */
async function credentialsOf(c: Context): Promise<Credentials> {
  if (!/^application\/json\b/.test(c.req.header('content-type') ?? '')) throw new HttpError(400, NOT_JSON)
  return checked(LoginBody, JSON.parse((await readBody(c, MAX_BODY_BYTES)).toString()))
}
